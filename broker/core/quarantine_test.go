package core

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A node that has lost acknowledged entries must not elect a leader that also lacks them,
// even after it restarts and no running node knows of the loss.
func TestQuarantineOutlastsRestart(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	lacks := c.other(lead)
	loses := c.other(lead, lacks)
	disk, old := c.disks[loses].disk, map[uint64][]byte{}
	for seq, f := range disk {
		old[seq] = bytes.Clone(f.cached)
	}
	c.cut = func(from, to uint64) bool { return from == lacks || to == lacks }
	c.publish(lead, "OK", "b")
	c.kill(loses)
	for seq, f := range disk {
		f.cached = old[seq]
	}
	c.start(loses)
	c.pass(second)
	c.kill(lead)
	c.kill(loses)
	c.start(loses)
	c.cut = nil
	c.pass(5 * second)
	if c.nodes[loses].core.Quarantined() == "" {
		t.Error("the node takes part again")
	}
	c.start(lead)
	c.pass(5 * second)
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 10)), "a", "b")
}

// A new node does not announce its instance number until the number is durable. Otherwise
// a power loss would change it, and the cluster could not bootstrap.
func TestNodeIsMetWhenItsInstanceIsDurable(t *testing.T) {
	c := &rigs{t: t, nodes: map[uint64]*rig{}, disks: map[uint64]*rig{}, now: step.Time{Mono: 1e9, Wall: 1_700_000_000e9}}
	for id := uint64(1); id <= 3; id++ {
		c.cfg.Cluster = append(c.cfg.Cluster, step.Member{ID: id, Address: fmt.Sprintf("node-%d", id)})
	}
	c.boot(1, c.cfg)
	c.boot(2, c.cfg)
	r := c.add(3, c.cfg)
	if err := r.tryStart(); err != nil {
		t.Fatal(err)
	}
	for !r.core.Ready() {
		r.work()
	}
	r.hung = true
	c.pass(second)
	r.powerLoss(func(int) int { return 0 })
	r.hung = false
	c.start(3)
	c.pass(2 * second)
	c.publish(3, "OK", "a")
}

// A node that is replaced while it runs receives no more frames. It must not report itself
// as healthy.
func TestNodeKnowsThatItIsReplaced(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	cfg := c.cfg
	cfg.Join = true
	cfg.Cluster = append(slices.Clone(cfg.Cluster), step.Member{ID: 4, Address: "node-4"})
	c.boot(4, cfg)
	c.cut = func(from, _ uint64) bool { // Drop node 3's last frames, or a peer would reply that node 3 was removed.
		return from == 3 && !slices.ContainsFunc(c.nodes[3].core.consensus.Replicas, func(s *consensus.Replica) bool { return s.Log.Conf.Has(3) })
	}
	c.manage(1, step.Request{Kind: step.ReqReplace, Node: 3, NewNode: 4, Address: "node-4"})
	c.pass(10 * second)
	if why := c.nodes[3].core.Quarantined(); !strings.HasPrefix(why, "node 3 was replaced or removed") {
		t.Errorf("the node that was replaced says %q", why)
	}
	c.publish(4, "OK", "b")
}

// A replaced node durably records that it is excluded from Raft. This also works after a
// long pause, when the journal's idle timer fires at the same moment.
func TestNodeThatStoodStillKnowsThatItIsReplaced(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	cfg := c.cfg
	cfg.Join = true
	cfg.Cluster = append(slices.Clone(cfg.Cluster), step.Member{ID: 4, Address: "node-4"})
	c.boot(4, cfg)
	r := c.nodes[3]
	c.cut = func(_, to uint64) bool { return to == 3 && r.core.consensus.Retired(3) }
	c.nodes[1].request(step.Request{Kind: step.ReqReplace, Node: 3, NewNode: 4, Address: "node-4"})
	for n := 0; !r.core.consensus.Retired(3); n++ {
		if c.pass(step.Millisecond); n > 10_000 {
			t.Fatal("the node is never replaced")
		}
	}
	if why := r.core.Quarantined(); why != "" {
		t.Fatalf("it knows already: %s", why)
	}
	r.elapse(100 * step.Millisecond)
	r.step(step.Event{Kind: step.EvTimer})
	r.settle()
	r.restart()
	if why := r.core.Quarantined(); !strings.HasPrefix(why, "node 3 was replaced or removed") {
		t.Errorf("the node that was replaced says %q", why)
	}
}

// A node can be up to date in the metadata group but lag in a data group. It must not
// notify a node that joined the data group later that it is no longer needed. That node may
// be the only one that has the group's messages.
func TestLaggingNodeRetiresNoMember(t *testing.T) {
	l := newLagging(t, step.Config{}, 100)
	cfg := l.cfg
	cfg.Join, cfg.Cluster = true, slices.Clone(cfg.Cluster)
	replace := func(old, id uint64) {
		at := fmt.Sprint("node-", id)
		cfg.Cluster = append(cfg.Cluster, step.Member{ID: id, Address: at})
		l.boot(id, cfg)
		// A request would be refused while a node is down, but an older release proposes this entry.
		e := state.MembersChange{Verb: state.MemberReplace, Node: old, NewNode: id, Address: at}
		l.nodes[l.leader(0)].core.consensus.Propose(proposal.Proposal{Kind: state.KindMembers, Payload: e.Encode(), Essential: true})
		l.pass(10 * second)
	}
	third := l.other(l.lead, l.away)
	replace(third, 4)
	l.kill(third)
	l.dropFrames(cluster.Messages)
	replace(4, 5) // Node 5 receives only the metadata.
	l.start(l.away)
	l.pass(2 * second)
	l.nodes[l.leader(0)].core.consensus.Replicas[0].Group.Transfer(l.away) // An election can have this result.
	l.pass(3 * second)
	if !l.nodes[4].core.consensus.Replicas[1].Log.Conf.Has(4) || l.nodes[l.away].core.consensus.Replicas[0].Log.Conf.Has(4) {
		t.Fatal("node 4 is not on its way out: nothing is tested")
	}
	l.kill(l.lead) // Node 4 now asks the lagging node for its vote.
	l.pass(2 * second)
	l.start(l.lead)
	l.pass(2 * second)
	if why := l.nodes[4].core.Quarantined(); why != "" {
		t.Errorf("node 4 is needed, and says %q", why)
	}
	l.carry = nil
	l.pass(10 * second)
	if why := l.nodes[4].core.Quarantined(); !strings.Contains(why, "was replaced or removed") {
		t.Errorf("node 4 is not needed any more, and says %q", why)
	}
}
