package core

import (
	"testing"

	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// A restarted node's last log entry may be overwritten by an entry whose timestamp is ahead
// of the node's clock. If the node then becomes leader, its clock must not be earlier than
// that timestamp. Otherwise the timestamps of its delivery progress entries would go
// backwards.
func TestClockIsNotBehindTheLog(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a", "b")
	old := c.leader(1)
	x := c.other(old)
	y := c.other(old, x)
	cl := c.consumer(old, 1)
	c.kill(x)
	c.pass(50 * second) // Less than the message timeout.
	c.now.Wall -= 50 * second
	c.start(x)
	c.pass(second)

	c.cut = func(from, to uint64) bool { return from == old }
	last := c.nodes[old].core.View(1).Last
	cl.Finish(cl.deliveries()[0].ID)
	c.pass(ledgerDelay)                  // The entry with the channel's progress reaches no follower.
	c.cut = func(from, to uint64) bool { // The next leader's first entry is lost too.
		return from == old || from == x && c.nodes[x].core.consensus.Replicas[1].Group.Status().Leader
	}
	c.elect(x)
	if a, b := c.nodes[old].core.View(1).Last, c.nodes[x].core.View(1).Last; a != last+1 || b != last+1 {
		t.Fatalf("the last entries are %d and %d, want %d twice", a, b, last+1)
	}
	c.kill(x)
	c.pass(second) // Wait until the old leader steps down.
	c.cut = nil
	c.start(x)
	c.elect(old)
	c.pass(c.cfg.WithDefaults().Tick) // Node x learns the commit index, but not yet the leader's clock.
	if c.nodes[x].core.View(1).Applied != last+2 {
		t.Fatalf("node %d has applied %d entries, want %d", x, c.nodes[x].core.View(1).Applied, last+2)
	}
	c.kill(old)
	c.elect(x)
	wantBodies(t, c.finishAll(c.consumer(x, 10)), "b")
	for _, id := range []uint64{x, y} {
		if why := c.nodes[id].core.Quarantined(); why != "" {
			t.Errorf("node %d: %s", id, why)
		}
	}
}

// A group's clock keeps running while the group has no leader. An old entry that commits
// when the majority returns must not set the clock back, or deferred messages would be late
// by the length of the outage.
func TestClockGoesOnWhileNobodyLeads(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	before := c.nodes[lead].core.consensus.Replicas[1].Clock
	x := c.other(lead)
	c.kill(x)
	c.kill(c.other(lead))
	c.publish(lead, "", "b")
	c.pass(60 * second)
	c.start(x)
	c.elect(lead)
	if late := before.At(c.now) - c.nodes[lead].core.consensus.Replicas[1].Clock.At(c.now); late != 0 {
		t.Errorf("the log time of the leader is %d ms late", late/step.Millisecond)
	}
}

// elect makes a node campaign in group 1 until it wins. Time passes only if the first
// attempts fail.
func (c *rigs) elect(id uint64) {
	c.t.Helper()
	r := c.nodes[id]
	for n := 0; !r.core.consensus.Replicas[1].Group.Status().Leader; n++ {
		if n > 100 {
			c.t.Fatalf("node %d is not elected", id)
		}
		if n > 4 {
			c.pass(c.cfg.WithDefaults().Tick)
		}
		r.core.consensus.Replicas[1].Group.Campaign()
		r.step(step.Event{Kind: step.EvTimer})
		c.settle()
	}
}

// A node without peers or connections notices that the wall clock was set forward, so that
// after a crash it does not count the jump as downtime.
func TestIdleNodeNoticesAClockJump(t *testing.T) {
	r := newRig(t, step.Config{})
	p := r.dial()
	p.DeferredPublish("t", 3_000_000, []byte("late"))
	p.want("OK")
	p.hangUp()
	r.pass(10 * second)
	r.now.Wall += 3600 * second
	r.pass(12 * second)
	r.restart()
	r.consumer("t", "ch", 1).want()
}

// A restarted node may have the first entry of the current term, which has no timestamp. It must
// still replace its own clock with the leader's, or it would deliver that leader's deferred messages
// early.
func TestRestartedNodeTakesTheClockOfATermThatItHasSeenBegin(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	old := c.leader(1)
	next := c.other(old)
	clockOf := func(id uint64) *replica.Clock { return &c.nodes[id].core.consensus.Replicas[1].Clock }
	transfer := func(from, to uint64) {
		c.nodes[from].request(step.Request{Kind: step.ReqTransfer, Group: 1, Node: to})
		c.settle()
	}
	c.pass(second)
	transfer(old, next)
	clockOf(next).Log -= 100 * step.Millisecond // as after a slow heartbeat
	c.kill(old)
	c.start(old)
	c.nodes[next].dial().Publish("t", []byte("b"))
	c.settle() // No time passes, so there is no heartbeat.
	want := clockOf(next).At(c.now)
	transfer(next, old)
	if ahead := clockOf(old).At(c.now) - want; c.leader(1) != old || ahead > 0 {
		t.Errorf("node %d leads, and the clock of node %d is %d ms ahead", c.leader(1), old, ahead/step.Millisecond)
	}
}
