package core

import (
	"testing"

	"pestle/broker/step"
)

func TestStoppingLeaderTransfersAlthoughItsFirstChoiceFails(t *testing.T) {
	drain := func(c *rigs, node uint64) { c.must(1, step.Request{Kind: step.ReqDrain, Node: node}) }
	for name, prepare := range map[string]func(*rigs){
		"the others are drained": func(c *rigs) { drain(c, 2); drain(c, 3) },
		"the successor is stopping too": func(c *rigs) {
			c.nodes[2].hung = true
			c.nodes[2].step(step.Event{Kind: step.EvStop})
		},
		"the only successor was silent": func(c *rigs) {
			drain(c, 2)
			c.isolate(3)
			c.pass(second)
			c.cut = nil
		},
	} {
		c := newCluster(t, 3, step.Config{})
		prepare(c)
		r := c.nodes[1]
		r.step(step.Event{Kind: step.EvStop})
		if c.pass(3 * second); !r.stopped || r.core.View(0).Leads {
			t.Errorf("%s: the node has not stopped, or has stopped as the leader", name)
		}
	}
}
