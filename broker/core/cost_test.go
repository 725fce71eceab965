package core

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/step"
)

// cost counts the resources that publishes use in a fault-free cluster of three nodes.
type cost struct {
	messages, bytes int // Frames sent between nodes, and their total size.
	syncs           int // Syncs on all disks together.
	hops            int // Sequential network hops until the last response. Two hops are one round trip.
}

// publishes publishes count messages of 100 bytes at one node, all at once, and returns
// their cost. No time passes, so the cost includes no heartbeats.
func (c *rigs) publishes(at uint64, count int) (x cost) {
	for _, r := range c.nodes {
		x.syncs -= r.points[step.PointJournalSync]
	}
	p := c.nodes[at].dial()
	for range count {
		p.Publish("t", make([]byte, 100))
	}
	for {
		var told []step.Effect
		for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
			r := c.nodes[id]
			for r.work() {
			}
			told, r.outbox = append(told, r.outbox...), nil
		}
		if len(told) == 0 {
			break
		}
		if len(p.notices) <= count { // The first response is for IDENTIFY, not for a publish.
			x.hops++
		}
		for _, e := range told {
			x.messages++
			x.bytes += len(e.Data)
			c.nodes[e.Node].step(step.Event{Kind: step.EvTold, Data: e.Data})
		}
	}
	for _, r := range c.nodes {
		x.syncs += r.points[step.PointJournalSync]
	}
	if got := strings.Join(p.got(), " "); got != strings.TrimSpace(strings.Repeat("OK ", count)) {
		c.t.Errorf("%d publishes at node %d: %s", count, at, got)
	}
	return x
}

// This test fails if a change makes publishes more expensive. Run go test -v to print the
// costs.
func TestCostOfAPublish(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	for _, test := range []struct {
		where string
		at    uint64
		count int
		want  cost
	}{
		{"at the leader", lead, 1, cost{4, 514, 3, 2}},
		{"at the leader", lead, 64, cost{4, 14124, 3, 2}},
		{"at a follower", c.other(lead), 1, cost{7, 834, 3, 4}},
		{"at a follower", c.other(lead), 64, cost{9, 21423, 3, 4}}, // Two links have sent enough to ask for a receipt.
	} {
		got := c.publishes(test.at, test.count)
		t.Logf("%2d %s: %d messages, %d bytes, %d syncs, %d round trips", test.count, test.where, got.messages, got.bytes, got.syncs, got.hops/2)
		if got != test.want {
			t.Errorf("%d %s: %+v, want %+v", test.count, test.where, got, test.want)
		}
	}
}

// The node at which a client waits for a publish learns of the commit immediately. Other
// followers learn of it on the next tick.
func TestWhoHearsOfACommit(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	from := c.other(lead)
	for _, at := range []uint64{lead, from} {
		c.pass(100 * step.Millisecond)
		before := c.nodes[lead].core.View(1).Applied
		p := c.nodes[at].dial()
		p.Publish("t", []byte("m"))
		c.settle()
		p.want("OK")
		for id, r := range c.nodes {
			if heard := r.core.View(1).Applied > before; heard != (id == at || id == lead) {
				t.Errorf("published at node %d of which %d leads: node %d has heard of the commit: %t", at, lead, id, heard)
			}
		}
		c.pass(25 * step.Millisecond)
		c.same()
	}
}
