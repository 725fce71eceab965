package core

import (
	"fmt"
	"slices"
	"testing"

	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// replace replaces a stopped node with a new one. The remaining arguments are the running
// nodes that the new node's configuration lists.
func (c *rigs) replace(old, next uint64, up ...uint64) {
	c.t.Helper()
	address := fmt.Sprint("node-", next)
	cfg := c.cfg
	cfg.Join, cfg.Cluster = true, []step.Member{{ID: next, Address: address}}
	for _, id := range up {
		cfg.Cluster = append(cfg.Cluster, step.Member{ID: id, Address: fmt.Sprint("node-", id)})
	}
	c.boot(next, cfg)
	c.manage(up[0], step.Request{Kind: step.ReqReplace, Node: old, NewNode: next, Address: address})
}

// checkMinority partitions the given nodes from the others, starts those that are down, and
// checks that none of them becomes a leader.
func (c *rigs) checkMinority(nodes ...uint64) {
	c.t.Helper()
	c.cut = func(from, to uint64) bool { return slices.Contains(nodes, from) != slices.Contains(nodes, to) }
	for _, id := range nodes {
		if c.nodes[id] == nil {
			c.start(id)
		}
	}
	for range 30 {
		c.pass(100 * step.Millisecond)
		for _, id := range nodes {
			for g := range uint32(2) {
				if v := c.nodes[id].core.View(g); v.Leads {
					c.t.Fatalf("node %d leads group %d in term %d with members %v", id, g, v.Term, c.nodes[id].core.Voters(g))
				}
			}
		}
	}
}

// A restarted node remembers that another node was replaced. It cannot form a majority with
// the replaced node, and the remaining members continue without both.
func TestRestartKeepsTheMembers(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.kill(3)
	c.replace(3, 4, 1, 2)
	c.pass(10 * second)
	c.publish(1, "OK", "b")
	c.kill(1)
	c.checkMinority(1, 3)
	c.publish(2, "OK", "c")
	c.cut = nil
	c.pass(6 * second)
	c.kill(3) // Node 3 has learned that it was replaced.
	c.same()
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 10)), "a", "b", "c")
}

// A restarted node remembers a replacement, so it can form a majority with the new member
// alone, even if that member lags.
func TestRestartWithOneOfTheMembers(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.kill(3)
	c.replace(3, 4, 1, 2)
	c.pass(10 * second)
	c.cut = func(_, to uint64) bool { return to == 4 }
	c.publish(2, "OK", "b")
	c.kill(2)
	c.kill(1)
	c.cut = nil
	c.start(1)
	c.pass(3 * second)
	c.publish(1, "OK", "c")
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 10)), "a", "b", "c")
}

// A restarted node does not use an outdated membership, even if it was killed before it
// learned that the latest membership changes were committed.
func TestRestartSettlesTheMembers(t *testing.T) {
	c := newCluster(t, 5, step.Config{})
	c.publish(1, "OK", "a")
	c.kill(1)
	c.pass(2 * second)
	c.kill(4)
	c.replace(4, 6, 2, 3)
	c.pass(10 * second)
	c.kill(5)
	c.replace(5, 7, 2, 3)
	c.pass(10 * second)
	last, r := c.nodes[2].core.View(1).Last, c.start(1)
	for r.core.View(1).Last < last || !r.core.writer.Idle() || r.changes[0].Kind != step.FxSync {
		c.step()
	}
	c.kill(1)
	c.checkMinority(1, 4, 5)
}

// A node that is killed during a replacement continues the replacement after its restart.
func TestKilledDuringAReplacement(t *testing.T) {
	for id := uint64(1); id <= 2; id++ {
		c := newCluster(t, 3, step.Config{})
		c.publish(1, "OK", "a")
		c.kill(3)
		c.replace(3, 4, 1, 2)
		r := c.nodes[id]
		for written := false; !written; { // Run until the membership change is written but not synced.
			c.step()
			log := r.core.consensus.Replicas[1].Log
			e, err := log.Entry(log.Last())
			written = err == nil && e.Kind == replica.KindConf && r.core.writer.Idle() && len(r.changes) > 0 && r.changes[0].Kind == step.FxSync
		}
		c.kill(id)
		c.start(id)
		c.pass(10 * second)
		c.publish(id, "OK", "b")
		c.same()
	}
}

// A new node that receives nothing, for example because its address is wrong, is not
// promoted to voter. Promoting it could cost the cluster its majority.
func TestDeafNodeGetsNoVote(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	c.kill(3)
	c.cut = func(_, to uint64) bool { return to == 4 }
	c.replace(3, 4, 1, 2)
	c.pass(10 * second)
	c.publish(1, "OK", "b")
	c.kill(4)
	c.replace(4, 5, 1, 2)
	c.pass(10 * second)
	c.kill(2)
	c.pass(3 * second)
	c.publish(1, "OK", "c")
}
