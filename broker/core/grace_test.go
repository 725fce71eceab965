package core

import (
	"testing"

	"pestle/broker/step"
)

func TestGracePeriodLetsConsumersFinish(t *testing.T) {
	r := newRig(t, step.Config{})
	c, p := r.consumer("t", "ch", 2), r.dial()
	p.publish("t", "a", "b", "c")
	held := c.deliveries()
	r.step(step.Event{Kind: step.EvStop, N: 5000})
	c.Finish(held[0].ID)
	c.Ready(10)
	r.pass(4 * second)
	p.publish("t", "d")
	c.want()
	if health := r.request(step.Request{Kind: step.ReqStats}).Stats.Health; c.gone || health == "OK" {
		t.Fatalf("in the grace period, the consumer is disconnected (%t) or the health is %q", c.gone, health)
	}
	c.Finish(held[1].ID)
	if r.settle(); !r.stopped {
		t.Fatal("the node has not stopped although no message is in flight")
	}
	r.restart()
	r.consumer("t", "ch", 10).want("c/1", "d/1")
}

func TestGracePeriodEnds(t *testing.T) {
	for name, x := range map[string]struct {
		act  func(c *connection)
		wait int64
	}{
		"at its time limit":             {func(*connection) {}, 5 * second},
		"when the consumer disconnects": {(*connection).hangUp, 0},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, step.Config{})
			c := r.consumer("t", "ch", 1)
			r.dial().publish("t", "a")
			r.step(step.Event{Kind: step.EvStop, N: 5000})
			x.act(c)
			if r.pass(x.wait); !r.stopped {
				t.Fatal("the node has not stopped")
			}
			r.restart()
			r.consumer("t", "ch", 1).want("a/2")
		})
	}
}
