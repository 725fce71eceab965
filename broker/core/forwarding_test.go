package core

import (
	"slices"
	"testing"

	"pestle/broker/step"
)

// The tests in this file check the flow control of publishes that a follower forwards.

const forwardingWindow = 128 << 10

// newForwardingCluster returns three nodes whose limits have about the proportions of the defaults.
func newForwardingCluster(t *testing.T) (c *rigs, lead, follower uint64) {
	c, lead = newStreamingCluster(t, step.Config{FileSize: 4 << 20, LogBytes: 2 * forwardingWindow, Thresholds: step.Thresholds{
		AppendBytes: forwardingWindow / 4, MaxUnanswered: forwardingWindow, CatchUpBytes: 8 * forwardingWindow,
		MaxGathered: streamedSize, ResendBytes: streamedSize,
	}})
	return c, lead, c.other(lead)
}

func wantConfirmed(t *testing.T, producer *connection, publishes int) {
	t.Helper()
	if got := producer.got(); !slices.Equal(got, slices.Repeat([]string{"OK"}, publishes)) {
		t.Errorf("%d publishes got %d responses: %q", publishes, len(got), slices.Compact(got))
	}
}

// The two other nodes commit without the follower. A snapshot would hide the outcome of its publishes.
func TestAFollowerIsNotOutrunByItsOwnPublishes(t *testing.T) {
	c, lead, follower := newForwardingCluster(t)
	c.cut = func(from, to uint64) bool { return from == lead && to == follower }
	producer := c.stream(follower, streamed(120))
	c.cut = nil
	c.pass(2 * second)
	wantConfirmed(t, producer, 120)
	c.same()
}

// A burst is far larger than the room for followers that lag. Only a follower that stays behind needs a snapshot.
func TestALeaderKeepsABurstOnlyWhileItIsInTransit(t *testing.T) {
	for delay, needsSnapshot := range map[int64]bool{50 * step.Millisecond: false, 300 * step.Millisecond: true} {
		c, lead := newStreamingCluster(t, step.Config{FileSize: 4 << 20, LogBytes: 1, Thresholds: step.Thresholds{CatchUpBytes: 1, MaxGathered: streamedSize}})
		follower := c.other(lead)
		c.cut = func(from, to uint64) bool { return from == lead && to == follower }
		wantConfirmed(t, c.stream(lead, streamed(60)), 60)
		c.pass(delay)
		c.cut = nil
		c.pass(2 * second)
		if got := c.nodes[follower].points[step.PointSnapshotInstalled] > 0; got != needsSnapshot {
			t.Errorf("a follower that is %d ms behind needs a snapshot: %t", delay/step.Millisecond, got)
		}
	}
}

func TestEachNodeHasOneWindowOfUncommittedPublishes(t *testing.T) {
	c, lead, follower := newForwardingCluster(t)
	group := c.nodes[lead].core.consensus.Replica(1).Group
	for _, node := range c.runningIDs() { // Fast commits open the windows fully.
		wantConfirmed(t, c.stream(node, streamed(60)), 60)
	}
	c.cut = func(from, _ uint64) bool { return from == lead }
	var producers []*connection
	for _, node := range []uint64{follower, lead, c.other(lead, follower)} {
		producers = append(producers, c.stream(node, streamed(30)))
		if windows := group.Uncommitted() / forwardingWindow; windows != len(producers) {
			t.Errorf("the publishes of %d nodes take %d windows", len(producers), windows)
		}
	}
	c.cut = nil
	c.pass(2 * second)
	for _, producer := range producers {
		wantConfirmed(t, producer, 30)
	}
}

func TestABusyFollowerForwardsEachPublishOnce(t *testing.T) {
	c, _, follower := newForwardingCluster(t)
	node := c.nodes[follower]
	load := newSteadyLoad(c, []int{streamedSize})
	load.producer = node.dial()
	load.run(10)
	before := node.points[step.PointForwardedAgain]
	load.run(60)
	if again := node.points[step.PointForwardedAgain] - before; again > 0 {
		t.Errorf("%d of 60 publishes were sent again, although no frame was lost", again)
	}
	load.stop()
}

// The leader keeps a forwarded publish that has overtaken an earlier one, so neither waits for a resend.
func TestForwardsThatOvertakeEachOtherNeedNoResend(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	from := c.other(c.leader(1))
	var late []step.Effect
	c.carry = func(sender uint64, told []step.Effect) []step.Effect {
		if sender != from {
			return told
		}
		late = append(late, told...)
		return nil
	}
	p := c.nodes[from].dial()
	for _, body := range []string{"a", "b", "c"} {
		p.Publish("t", []byte(body))
		c.settle()
	}
	slices.Reverse(late)
	c.carry = func(sender uint64, told []step.Effect) []step.Effect {
		if sender == from {
			told, late = append(late, told...), nil
		}
		return told
	}
	c.pass(100 * step.Millisecond)
	if n := answers(p, "OK"); n != 3 {
		t.Errorf("%d of 3 publishes are acknowledged", n)
	}
	if got := c.finishAll(c.consumer(from, 10)); !slices.Equal(got, []string{"first", "a", "b", "c"}) {
		t.Errorf("the messages are %q", got)
	}
}
