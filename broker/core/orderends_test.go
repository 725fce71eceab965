package core

import (
	"fmt"
	"testing"

	"pestle/broker/step"
)

// A channel stops being ordered while it is emptied. At some distances between the two requests, both
// entries are applied in one step.
func TestAllConsumersAreServedAfterOrderEndsDuringAnEmptying(t *testing.T) {
	for distance := range 10 {
		c := newCluster(t, 1, step.Config{})
		c.createChannel("t", "ch")
		c.must(1, settingPolicy(`{"ordered": true}`))
		r := c.nodes[1]
		a, b := r.consumer("t", "ch", 1), r.consumer("t", "ch", 1)
		c.pass(2 * second)
		c.must(1, publishing(0, "old"))
		a.deliveries()
		b.deliveries()
		send := func(q step.Request) {
			r.lastReq++
			q.ID = r.lastReq
			r.step(step.Event{Kind: step.EvRequest, Request: &q})
		}

		send(settingPolicy(`{"max_attempts": 0}`))
		for i := range distance {
			send(step.Request{Kind: step.ReqCreateTopic, Topic: fmt.Sprint("other", i)})
			r.work()
		}
		send(step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
		c.pass(second)
		c.must(1, publishing(0, "1", "2", "3"))

		if x, y := len(a.deliveries()), len(b.deliveries()); x != 1 || y != 1 {
			t.Errorf("distance %d: the consumers got %d and %d messages, want one each", distance, x, y)
		}
	}
}
