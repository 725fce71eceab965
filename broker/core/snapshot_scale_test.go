package core

import (
	"fmt"
	"slices"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
)

// Partitions with few messages share the round trips and syncs of a snapshot.
func TestSnapshotOfManyTopicsTakesFewRoundTrips(t *testing.T) {
	const topics = 300
	l := newLagging(t, step.Config{FileSize: 1 << 20}, 1000)
	p := l.nodes[l.lead].dial()
	for i := range topics {
		p.Publish(fmt.Sprint("t", i), []byte("m"))
	}
	l.pass(second)
	trips := 0
	l.carry = func(_ uint64, told []step.Effect) []step.Effect {
		for _, e := range told {
			if slices.Contains(itemKinds(e.Data), cluster.Fetch) {
				trips++
			}
		}
		return told
	}
	r := l.start(l.away)
	l.pass(2 * second)
	l.same()
	if syncs := r.points[step.PointJournalSync]; trips == 0 || trips > 5 || syncs > topics/10 {
		t.Errorf("%d topics took %d round trips and %d syncs", topics, trips, syncs)
	}
}

// A node catches up even if the only node that it can reach has lost both copies of an index
// page. As leader, it later gets those messages from a node that has them.
func TestSnapshotPassesOverALostPage(t *testing.T) {
	c := newCluster(t, 3, paged())
	leader := c.leader(1)
	away := c.other(leader)
	intact := c.other(leader, away)
	c.kill(away)
	c.pass(3 * second)
	want := publishBacklog(c.nodes[leader], func() { c.pass(ledgerDelay) }, 600)
	flip(c.nodes[leader], pageOf(c.nodes[leader], 200), 0, 1)
	c.kill(intact)
	r := c.start(away)
	if c.pass(150 * second); r.core.View(1).Applied != c.nodes[leader].core.View(1).Applied {
		t.Fatalf("the node has applied %d entries of %d", r.core.View(1).Applied, c.nodes[leader].core.View(1).Applied)
	}
	c.kill(away)
	c.start(away)
	c.start(intact)
	c.pass(second)
	c.kill(leader)
	c.pass(3 * second)
	c.ask(away, step.Request{Kind: step.ReqTransfer, Group: step.AllGroups, Node: away})
	if c.pass(200 * step.Millisecond); c.leader(1) != away {
		t.Fatal("the node does not lead")
	}
	consumer, got := c.consumer(away, 7), []string{}
	for i := 0; i < 400 && len(got) < len(want); i++ {
		got = append(got, c.finishAll(consumer)...)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%d of %d messages were delivered, or their order is wrong", len(got), len(want))
	}
}
