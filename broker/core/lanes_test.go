package core

import (
	"strings"
	"testing"

	"pestle/broker/step"
)

// heldMoves is a cluster whose leader has a backlog of dead letters and cannot read them. The first move
// has reserved its whole window, and the claim for the next one waits in a lane.
type heldMoves struct {
	policyRig
	id     uint64
	leader *rig
	bodies []string
	reads  []step.Effect
}

func newHeldMoves(t *testing.T) *heldMoves {
	c := &heldMoves{policyRig: newPolicyRig(t, 3, step.Config{FileSize: 4 << 20}, `{"max_attempts": 1}`)}
	for _, body := range messageBodies(4) {
		c.bodies = append(c.bodies, body+strings.Repeat(".", 64<<10))
	}
	c.send(c.bodies...)
	c.pass(10 * second) // The window forgets the publishes.
	c.id = c.lead()
	c.leader = c.nodes[c.id]
	cl := c.consumer(c.id, int64(len(c.bodies)))
	c.leader.evictBodies()
	c.over = func() bool {
		c.reads = append(c.reads, c.leader.reads...)
		c.leader.reads = nil
		return false
	}
	for _, n := range cl.deliveries() {
		cl.Requeue(n.ID, 0)
	}
	c.until("a move has started and a claim waits", func() bool { return len(c.reads) > 0 && c.inLanes() > 0 })
	return c
}

func (c *heldMoves) inLanes() (n int) {
	for _, s := range c.leader.core.consensus.Replicas {
		n += s.Proposed.InLanes()
	}
	return n
}

// finishReads completes the reads, and checks that the moves leave nothing in the lanes or the window.
func (c *heldMoves) finishReads() {
	c.t.Helper()
	c.over = nil
	c.leader.reads = append(c.leader.reads, c.reads...)
	c.pass(2 * second)
	if left := c.leader.core.consensus.Leftover(); left != "" {
		c.t.Error(left)
	}
}

func TestDeadLettersReleaseTheirWindow(t *testing.T) {
	c := newHeldMoves(t)
	c.finishReads()
	c.wantStored("t.dead", c.bodies...)
	c.check()
}

func TestInterruptedDeadLettersLeaveNoClaim(t *testing.T) {
	for _, x := range []struct {
		name      string
		interrupt func(*heldMoves)
		moved     bool
	}{
		{"the leadership moves", func(c *heldMoves) {
			c.leader.core.consensus.Replica(c.groupOf("t")).Group.Transfer(c.other(c.id))
			c.until("another node leads", func() bool { return !c.leader.core.View(c.groupOf("t")).Leads })
		}, true},
		{"the leader is cut off", func(c *heldMoves) {
			c.cut = func(from, to uint64) bool { return from == c.id || to == c.id }
			c.until("the leader steps down", func() bool { return !c.leader.core.View(c.groupOf("t")).Leads })
			c.cut = nil
		}, true},
		{"the channel is deleted", func(c *heldMoves) { c.must(c.id, step.Request{Kind: step.ReqDelete, Topic: "t", Channel: "ch"}) }, false},
		{"the topic is deleted", func(c *heldMoves) { c.must(c.id, step.Request{Kind: step.ReqDelete, Topic: "t"}) }, false},
		{"the channel is emptied", func(c *heldMoves) { c.must(c.id, step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"}) }, false},
	} {
		t.Run(x.name, func(t *testing.T) {
			c := newHeldMoves(t)
			x.interrupt(c)
			c.settle()
			if c.inLanes() > 0 {
				t.Error("the claim still waits")
			}
			c.finishReads()
			if x.moved {
				c.wantStored("t.dead", c.bodies...)
			} else {
				c.wantStored("t.dead")
			}
			c.check()
		})
	}
}

func TestWaitingClaimDoesNotHoldUpAStop(t *testing.T) {
	c := newHeldMoves(t)
	c.leader.step(step.Event{Kind: step.EvStop})
	c.pass(second)
	if !c.leader.stopped {
		t.Error("the node has not stopped")
	}
	if c.inLanes() > 0 {
		t.Error("the claim still waits")
	}
	c.kill(c.id)
	c.pass(2 * second)
	c.wantStored("t.dead", c.bodies...)
}

func TestPublishThatTimesOutInItsLaneIsNeverStored(t *testing.T) {
	c := newPolicyRig(t, 1, step.Config{FileSize: 4 << 20}, `{}`)
	r := c.nodes[1]
	proposed := &r.core.consensus.Replica(c.groupOf("t")).Proposed
	r.hung = true
	large := make([]byte, 512<<10)
	r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{large}})
	r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{large}})
	waiting := r.lastReq
	c.pass(100 * step.Millisecond)
	if proposed.InLanes() != 1 {
		t.Fatalf("%d publishes wait behind the full window, want 1", proposed.InLanes())
	}
	c.until("the publish times out", func() bool { return r.replies[waiting] != nil })
	if code := r.replies[waiting].Code; code == "" || code == "QUORUM_LOST" {
		t.Errorf("the reply has the code %q, want a definite refusal", code)
	}
	if proposed.InLanes() != 0 {
		t.Error("the publish is still in its lane")
	}
	r.hung = false
	c.pass(second)
	if got := storedIn(r); got != 1 {
		t.Errorf("%d messages are stored, want only the first", got)
	}
}
