package core

import (
	"testing"

	"pestle/broker/step"
)

// The leader of a data group misses the metadata entry that removes it. It must still learn
// of it, because only it can hand that group to another node.
func TestRemovedLeaderMissesItsRemoval(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.until("node 2 leads only the data group, and node 1 is about to check the membership", func() bool {
		return c.nodes[1].core.View(0).Leads && c.nodes[2].core.View(1).Leads && c.nodes[1].core.Ticks%20 >= 14 && c.nodes[1].core.Ticks%20 < 16
	})
	c.cut = func(_, to uint64) bool { return to == 2 }
	c.ask(1, removeRequest(2))
	c.pass(200 * step.Millisecond) // shorter than an election timeout
	c.cut = nil
	c.change(1, removeRequest(2))
	c.publish(1, "OK", "a")
}
