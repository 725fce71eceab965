package core

import (
	"slices"
	"strings"
	"testing"

	"pestle/broker/step"
)

// fillAllDisks returns a cluster in which no node can create a file, and the leader of the topic t. Only the leader
// has the last publish, for which the others have no room.
func fillAllDisks(t *testing.T) (c *rigs, lead uint64) {
	c = newCluster(t, 3, step.Config{FileSize: 64 << 10})
	c.publish(1, "OK", "first")
	lead = c.leader(1)
	c.consumer(lead, 0)
	body := strings.Repeat("x", 1000)
	for w := c.nodes[lead].core.writer; len(w.Files) < 3 || 8*w.At < 3*w.Current().Size; {
		c.publish(lead, "OK", body)
	}
	for id, r := range c.nodes {
		r.noRoom = id != lead
	}
	p := c.nodes[lead].dial()
	p.Publish("t", []byte(strings.Repeat("y", 52<<10)))
	c.pass(100 * step.Millisecond)
	c.nodes[lead].noRoom = true
	if v := c.nodes[lead].core.View(1); v.Last == v.Applied {
		t.Fatalf("the leader has no uncommitted entry: %+v; the publish got %q", v, p.got())
	}
	return c, lead
}

// The entry that empties a channel does not wait forever behind publishes that no follower can store.
func TestLeaderResignsIfNoMajorityHasRoomForItsLog(t *testing.T) {
	c, lead := fillAllDisks(t)
	c.pass(4 * second)
	if !c.nodes[lead].logged("resigning") {
		t.Error("the leader has not resigned")
	}
	c.must(c.leader(1), step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	c.pass(10 * second)
	for id := range uint64(3) {
		c.publish(id+1, "OK", "again")
	}
}

// A leader that resigns loses only publishes that were never acknowledged.
func TestResigningKeepsTheAcknowledgedMessages(t *testing.T) {
	c, lead := fillAllDisks(t)
	acked := c.nodes[lead].stats("t", "ch").Depth
	c.pass(4 * second)
	bodies := c.finishAll(c.consumer(c.leader(1), 1000))
	if int64(len(bodies)) != acked || !slices.Contains(bodies, "first") {
		t.Errorf("%d of the %d acknowledged messages are delivered", len(bodies), acked)
	}
}

// Requests that free nothing can spend the whole reserve. The node then uses what is left on the disk.
func TestSpentReserveIsExtended(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 16 << 10})
	p := r.dial()
	r.consumer("t", "ch", 0)
	for len(r.core.writer.Files) < 3 {
		p.publish("t", strings.Repeat("x", 1000))
	}
	r.noRoom = true
	for r.core.consensus.Unfinished() == 0 {
		r.request(step.Request{Kind: step.ReqPause, Topic: "t", Channel: "ch"})
	}
	r.request(step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	r.pass(2 * second)
	if r.core.writer.Needed == 0 {
		t.Fatal("the channel was emptied without any room")
	}
	r.hasScraps = true
	r.pass(2 * second)
	r.request(step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	r.pass(2 * second)
	p.publish("t", "again")
	r.restart()
	if depth := r.stats("t", "ch").Depth; depth != 1 {
		t.Errorf("after a restart the depth is %d, want 1", depth)
	}
}

// A follower that lacks committed messages cannot apply the first entry of a new leader. A request at that
// follower must still reach the leader, because it frees those messages.
func TestFullFollowerForwardsToANewLeader(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 32 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	full := c.other(lead)
	c.consumer(lead, 0)
	for n := range 160 {
		c.nodes[full].noRoom = n > 60
		c.publish(lead, "OK", strings.Repeat("x", 1000))
	}
	c.kill(lead)
	c.start(lead)
	c.pass(5 * second)
	c.ask(full, step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	c.until("the follower has freed its disk", func() bool { return !c.nodes[full].core.IsDiskFull() })
}

// Every file of a follower repeats its uncommitted entries until a snapshot replaces them. A large message of that
// snapshot must get a file that has room for both.
func TestSnapshotMessageFitsBesideRepeatedEntries(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 16 << 10, LogBytes: 1 << 10})
	c.publish(1, "OK", "first")
	deposed := c.leader(1)
	c.cut = func(from, to uint64) bool { return from == deposed || to == deposed }
	c.nodes[deposed].dial().Publish("t", []byte(strings.Repeat("x", 12<<10)))
	c.pass(100 * step.Millisecond)
	c.kill(deposed)
	c.cut = nil
	c.pass(3 * second)
	for range 20 {
		c.publish(c.leader(1), "OK", strings.Repeat("y", 7900))
	}
	c.pass(2 * second)
	r := c.start(deposed)
	c.over = func() bool { return r.points[step.PointFileRotated] > 100 }
	c.pass(5 * second)
	if c.over() || r.points[step.PointSnapshotInstalled] == 0 {
		t.Fatalf("the follower has begun %d files, and installed %d snapshots", r.points[step.PointFileRotated], r.points[step.PointSnapshotInstalled])
	}
	c.same()
}
