package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// A leader whose disk hangs gives up its groups, and does not lead them again until the disk
// has responded for some seconds.
func TestLeaderWhoseDiskHangs(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	other := c.other(lead)
	hung := c.nodes[lead]
	hung.hung = true
	p := hung.dial()
	p.Publish("t", []byte("b")) // An idle disk would not reveal that it hangs.
	c.pass(800 * step.Millisecond)
	if now := c.leader(1); now == lead || now == 0 {
		t.Fatalf("after 800 ms group 1 is led by node %d, and the disk of node %d hangs", now, lead)
	}
	if h := hung.core.Stats().Health; !strings.Contains(h, "disk") {
		t.Errorf("health of the node whose disk hangs: %q", h)
	}
	if h := c.nodes[other].core.Stats().Health; h != "OK" {
		t.Errorf("health of another node: %q", h)
	}
	term := c.nodes[other].core.View(1).Term
	for i := range 10 {
		c.publish(other, "OK", fmt.Sprint(i))
		c.pass(second)
	}
	if v := c.nodes[other].core.View(1); v.Term != term || c.nodes[other].points[step.PointLeadMoved]+c.nodes[c.leader(1)].points[step.PointLeadMoved] > 1 {
		t.Errorf("group 1 is in term %d and was in %d: its leader offers it to the node whose disk hangs", v.Term, term)
	}
	hung.hung = false
	c.pass(9 * second)
	if h := hung.core.Stats().Health; h != "OK" || c.leader(1) != lead {
		t.Errorf("with its disk back node %d says %q, and node %d leads", lead, h, c.leader(1))
	}
	c.same()
}

// A hung disk is also detected when the node has nothing to write until the next journal
// file is created.
func TestDiskHangsWhileFileIsMade(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 16 << 10})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	r := c.nodes[lead]
	c.over = func() bool {
		r.changes = slices.DeleteFunc(r.changes, func(e step.Effect) bool { return e.Kind == step.FxCreate || e.Kind == step.FxRecycle })
		return false
	}
	p := r.dial()
	for range 20 {
		p.Publish("t", make([]byte, 1000))
	}
	c.pass(4 * second)
	if now := c.leader(1); now == lead {
		t.Error("it leads on, and nobody can publish")
	}
	c.publish(c.other(lead), "OK", strings.Repeat("b", 1000))
}

// A node whose disk hangs can still win an election, but cannot serve anything until the
// disk responds. It gives up the leadership again.
func TestDiskHangsWhileThereIsNoLeader(t *testing.T) {
	for _, since := range []int64{800 * step.Millisecond, 0} {
		c := newCluster(t, 3, step.Config{})
		c.publish(1, "OK", "a")
		for range 20 { // A different node may campaign first in each round.
			lead := c.leader(1)
			hung := c.nodes[c.other(lead)]
			hung.hung = true
			hung.dial().Publish("t", []byte("b"))
			c.pass(since)
			c.kill(lead)
			c.start(lead)
			c.pass(3 * second)
			if now := c.nodes[c.leader(1)]; now == hung {
				t.Error("it leads")
			}
			hung.hung = false
			c.pass(second)
		}
	}
}

// A single node whose disk hangs has no successor, so it reports the problem in its health
// status.
func TestNodeAloneWhoseDiskHangs(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a")
	r.hung = true
	r.dial().Publish("t", []byte("b"))
	r.pass(second)
	if h := r.request(step.Request{Kind: step.ReqStats}).Stats.Health; !strings.Contains(h, "disk") {
		t.Errorf("health: %q", h)
	}
	r.hung = false
	r.settle()
	if h := r.request(step.Request{Kind: step.ReqStats}).Stats.Health; h != "OK" {
		t.Errorf("health once the disk is back: %q", h)
	}
}

// A follower that lags by a few milliseconds counts as keeping up, however many entries it
// lacks. A follower that lacks entries applied long ago does not.
func TestDegradedIsAMatterOfTime(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "a")
	lead := c.leader(1)
	slow := c.other(lead)
	p := c.nodes[lead].dial()
	for range 40 {
		c.nodes[slow].hung = true
		for range 400 {
			p.Publish("t", []byte("x"))
		}
		c.pass(50 * step.Millisecond) // For two ticks, the follower lacks 400 entries.
		c.nodes[slow].hung = false
		c.pass(10 * step.Millisecond)
	}
	if c.nodes[lead].points[step.PointDegraded] > 0 {
		t.Errorf("degraded %d times by a follower that is 50 ms late", c.nodes[lead].points[step.PointDegraded])
	}
	c.nodes[slow].hung = true
	c.publish(lead, "OK", "one is enough")
	c.pass(3 * second)
	if s := c.nodes[lead].core.Stats().Groups[1].State; s != step.Degraded {
		t.Errorf("a follower lacks an entry for 3 s, and the group is %s", s)
	}
}

// A node that resumes after a pause receives the frames sent in the meantime. It ignores an
// old leadership transfer, because another node has long been the leader.
func TestAnOldRequestToLeadIsIgnored(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	asked := c.other(lead)
	sleeper := c.nodes[asked]
	var old []step.Effect
	c.carry = func(_ uint64, told []step.Effect) []step.Effect {
		return slices.DeleteFunc(told, func(e step.Effect) bool {
			if e.Node == asked {
				old = append(old, e)
			}
			return e.Node == asked
		})
	}
	sleeper.stopped = true
	c.nodes[lead].core.consensus.Replicas[1].Group.Transfer(asked)
	c.pass(2 * second)
	if c.nodes[lead].points[step.PointTimeoutNow] == 0 || c.leader(1) != lead {
		t.Fatal("nobody was asked to lead, or another one does: nothing is tested")
	}
	term := c.nodes[lead].core.View(1).Term
	sleeper.stopped, c.carry = false, nil
	for _, e := range old {
		sleeper.step(step.Event{Kind: step.EvTold, Data: e.Data})
	}
	c.pass(second)
	if now := c.nodes[lead].core.View(1); now.Term != term || !now.Leads {
		t.Errorf("node %d led in term %d, and its group goes on in term %d", lead, term, now.Term)
	}
	c.same()
}

// A stopping node ignores a leadership transfer. Otherwise it would be elected just as it
// exits, leaving the group without a leader. (Found by seed 26101037 of the everything
// scenario.)
func TestStoppingNodeIgnoresLeadershipTransfer(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	c.pass(10 * second)
	asked, lead := c.leader(0), c.nodes[c.leader(1)] // The transfer's target leads group 0 and must hand that over first, which delays its stop.
	term, before := lead.core.View(1).Term, lead.points[step.PointTimeoutNow]
	c.nodes[asked].step(step.Event{Kind: step.EvStop})
	lead.core.consensus.Replicas[1].Group.Transfer(asked)
	c.pass(2 * second)
	if lead == c.nodes[asked] || lead.points[step.PointTimeoutNow] == before {
		t.Fatal("nobody else was asked to lead: nothing is tested")
	}
	if now := lead.core.View(1); now.Term != term || !now.Leads {
		t.Errorf("the group had a leader in term %d, and goes on in term %d", term, now.Term)
	}
}

// A node that is asked to stop during its own election completes the election and then
// transfers leadership.
func TestACandidateThatStopsLeavesALeader(t *testing.T) {
	for name, moment := range map[string]func(replica.Status) bool{
		"it asks for votes": func(s replica.Status) bool { return s.Elects },
		"it has won":        func(s replica.Status) bool { return s.Leader },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, 3, step.Config{})
			c.publish(1, "OK", "first")
			c.pass(10 * second)
			lead, idle := c.leader(1), c.other(c.leader(0), c.leader(1))
			r := c.nodes[idle]
			c.carry = func(_ uint64, told []step.Effect) []step.Effect {
				if r.core.Stopping == step.Serving && moment(r.core.consensus.Replicas[1].Group.Status()) {
					r.step(step.Event{Kind: step.EvStop})
				}
				return told
			}
			c.cut = func(_, to uint64) bool { return to == idle && r.stopped }
			c.nodes[lead].core.consensus.Replicas[1].Group.Transfer(idle)
			c.pass(replica.ElectionTicks / 2 * r.core.Config.Tick)
			if !r.stopped {
				t.Fatal("the node has not stopped")
			}
			if !c.nodes[lead].core.View(1).Leads && !c.nodes[c.other(lead, idle)].core.View(1).Leads {
				t.Error("the group has to wait for an election")
			}
		})
	}
}

// A large sync may take as long as the earlier ones suggest, but not forever.
func TestLargeSyncIsNoHangAtFirst(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 16 << 20})
	p := r.dial()
	p.publish("t", "a")
	r.pass(second)
	hangsAfter := func(size int, wait int64) bool {
		r.hung = true
		p.Publish("t", make([]byte, size))
		r.pass(wait)
		hangs := strings.Contains(r.request(step.Request{Kind: step.ReqStats}).Stats.Health, "disk")
		r.hung = false
		r.pass(second)
		return hangs
	}
	hangsAfter(20<<10, 100*step.Millisecond)
	if hangsAfter(200<<10, second) {
		t.Error("a sync at the disk's usual throughput counts as hung")
	}
	if !hangsAfter(10, second) {
		t.Error("a small sync that takes as long does not count as hung")
	}
	if !hangsAfter(200<<10, 4*second) {
		t.Error("a large sync that takes far longer does not count as hung")
	}
}
