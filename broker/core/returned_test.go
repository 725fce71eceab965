package core

import (
	"testing"

	"pestle/broker/state"
)

func TestReturningNodeRoutesByTheCurrentCount(t *testing.T) {
	key := "k"
	for state.RouteKey([]byte(key), 4) < 2 {
		key += "k"
	}
	for name, x := range map[string]struct{ leave, comeBack func(*rigs) }{
		"restart": {func(c *rigs) { c.fillFiles(); c.kill(3) }, func(c *rigs) { c.start(3) }},
		"pause":   {func(c *rigs) { delete(c.nodes, 3) }, func(c *rigs) { c.nodes[3], c.disks[3].now = c.disks[3], c.now }},
	} {
		c := newWideCluster(t, 2)
		x.leave(c)
		c.pass(3 * second)
		c.must(1, growTo(4))
		x.comeBack(c)
		if got := c.store(3, keyed(key), "m").Partition; got != state.RouteKey([]byte(key), 4) {
			t.Errorf("after a %s, the key goes to partition %d", name, got)
		}
	}
}
