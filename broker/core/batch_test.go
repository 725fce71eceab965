package core

import (
	"fmt"
	"strings"
	"testing"

	"pestle/broker/internal/storage"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// together passes the pending commands of several clients to the broker in one batch.
func (r *rig) together(clients ...*connection) {
	r.fx.Reset()
	for _, c := range clients {
		r.core.Take(r.now, step.Event{Kind: step.EvData, Conn: c.id, Data: c.TakeOutput()}, &r.fx)
	}
	r.core.Settle(r.now, &r.fx)
	r.collect()
}

// Publishes that arrive together share one entry, one write and one sync, and each gets its
// own response.
func TestWhatArrivesTogetherIsOneEntry(t *testing.T) {
	r := newRig(t, step.Config{})
	a, b := r.dial(), r.dial()
	a.publish("t", "first")
	before, writes := r.core.View(1).Last, r.points[step.PointJournalWrite]
	a.Publish("t", []byte("a1"))
	a.Publish("t", []byte("a2"))
	b.MultiPublish("t", [][]byte{[]byte("b1"), []byte("b2")})
	r.together(a, b)
	a.want("OK")
	a.want("OK")
	b.want("OK")
	if n := r.core.View(1).Last - before; n != 1 {
		t.Errorf("%d entries, want 1", n)
	}
	if n := r.points[step.PointJournalWrite] - writes; n != 1 {
		t.Errorf("%d writes, want 1", n)
	}
	wantBodies(t, finishAll(r.consumer("t", "ch", 10)), "first", "a1", "a2", "b1", "b2")
}

// Publishes share an entry only if they have the same partition and deferral and fit within
// the size limit.
func TestWhatDoesNotShareAnEntry(t *testing.T) {
	for name, test := range map[string]struct {
		say     func(*connection)
		entries uint64
	}{
		"another deferral": {func(c *connection) { c.DeferredPublish("t", 1000, []byte("b")) }, 2},
		"another topic":    {func(c *connection) { c.Publish("u", []byte("b")) }, 2},
		"too much":         {func(c *connection) { c.Publish("t", make([]byte, 64<<10/gatheredShare)) }, 2},
		"as much":          {func(c *connection) { c.Publish("t", make([]byte, 64<<10/gatheredShare-64)) }, 1},
	} {
		r := newRig(t, step.Config{})
		c := r.dial()
		c.publish("t", "first")
		c.publish("u", "first")
		before := r.core.View(1).Last
		c.Publish("t", []byte("a"))
		test.say(c)
		r.together(c)
		c.want("OK")
		c.want("OK")
		if n := r.core.View(1).Last - before; n != test.entries {
			t.Errorf("%s: %d entries, want %d", name, n, test.entries)
		}
	}
}

// Publishes that share an entry each keep their own deadline, and a refused publish is not
// stored.
func TestEachPublishHasItsOwnDeadline(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	at := c.other(lead)
	r := c.nodes[at]
	c.kill(lead)
	c.cut = func(_, _ uint64) bool { return true }
	for r.core.consensus.Replicas[1].Serving != 0 {
		c.pass(25 * step.Millisecond) // Wait until the node knows that there is no leader.
	}
	early, late, last := r.dial(), r.dial(), r.dial()
	early.MultiPublish("t", [][]byte{[]byte("early-1"), []byte("early-2")})
	c.settle()
	r.core.consensus.Replicas[1].Quorum.Waited = -1000 // Keep the group from becoming read-only.
	c.pass(2 * second)
	late.Publish("t", []byte("late"))
	last.Publish("t", []byte("last"))
	c.settle()
	if n := r.core.consensus.Replicas[1].Proposed.Len(); n != 1 {
		t.Fatalf("%d entries wait, want 1", n)
	}
	c.pass(3500 * step.Millisecond)
	if got := fmt.Sprint(early.got()); !strings.HasPrefix(got, "[E_MPUB_FAILED READ_ONLY_DEGRADED") {
		t.Errorf("the first one is answered %s", got)
	}
	late.want()
	c.cut = nil
	c.pass(1200 * step.Millisecond)
	late.want("OK")
	last.want("OK")
	c.start(lead)
	c.pass(4 * second)
	c.same()
	wantBodies(t, c.finishAll(c.consumer(c.leader(1), 10)), "first", "late", "last")
}

// When a log entry that batches several publishes is refused, each publish gets the error
// code for its own command.
func TestARefusedEntryRefusesEach(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 16 << 10})
	r.noRoom = true
	a, b := r.dial(), r.dial()
	a.publish("t", "first")
	for r.core.consensus.Admits(1, 600, false) == storage.Admitted {
		a.publish("t", strings.Repeat("x", 300))
	}
	a.Publish("t", make([]byte, 300))
	b.MultiPublish("t", [][]byte{make([]byte, 300)})
	r.together(a, b)
	r.settle()
	for c, code := range map[*connection]nsq.Code{a: nsq.CodePubFailed, b: nsq.CodeMpubFailed} {
		if got := fmt.Sprint(c.got()); !strings.HasPrefix(got, "["+string(code)+" the journal is full") {
			t.Errorf("%s: %s", code, got)
		}
	}
}

// A node that is quarantined (excluded from Raft) responds to all waiting publishes at
// once. Those that it had forwarded get an unknown outcome, and the others are refused.
func TestQuarantineAnswersWhoWaits(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	at := c.other(c.leader(0), c.leader(1))
	r := c.nodes[at]
	c.isolate(at)
	handed, waiting := r.dial(), r.dial()
	handed.Publish("t", []byte("handed"))
	waiting.Publish("new", []byte("waits for its topic"))
	c.settle()
	r.fx.Reset()
	r.core.consensus.EnterQuarantine("a test wants it", &r.fx)
	r.core.Settle(r.now, &r.fx)
	r.collect()
	for cl, want := range map[*connection]string{handed: "QUORUM_LOST", waiting: "READ_ONLY_DEGRADED"} {
		if got := cl.got(); len(got) != 1 || !strings.HasPrefix(got[0], "E_PUB_FAILED "+want) {
			t.Errorf("%q, want %s", got, want)
		}
	}
}

// A publish that waits for its topic to be created keeps its body, whatever the client
// sends next.
func TestAPublishThatWaitsKeepsItsBody(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	at := c.other(c.leader(0))
	p := c.nodes[at].dial()
	p.Publish("t", make([]byte, 1000)) // Grow the input buffer, so that later commands reuse it.
	c.pass(second)
	p.Publish("new", []byte("waits"))
	c.nodes[at].talk()
	p.Publish("t", []byte(strings.Repeat("x", 100)))
	c.pass(second)
	p.want("OK")
	p.want("OK")
	p.want("OK")
	reply := c.nodes[at].request(step.Request{Kind: step.ReqRead, Topic: "new", Count: 1})
	if len(reply.Read) != 1 || string(reply.Read[0].Body) != "waits" {
		t.Errorf("stored is %+v", reply.Read)
	}
}

// A cached message body does not alias the frame in which it arrived, so it does not keep
// the frame in memory.
func TestABodyKeepsNothingElseInMemory(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	var frames []step.Effect
	c.carry = func(_ uint64, told []step.Effect) []step.Effect {
		frames = append(frames, told...)
		return told
	}
	c.publish(c.leader(1), "OK", "second")
	c.pass(second)
	for _, f := range frames {
		clear(f.Data)
	}
	for id, r := range c.nodes {
		if m, _ := r.core.Groups[0].Partitions[0].Messages.At(1); string(m.Body) != "second" {
			t.Errorf("node %d has %q in memory", id, m.Body)
		}
	}
}

// Publishes that arrive during a sync share the next sync. They do not wait for a slow disk
// on the leader, because the other nodes form a majority.
func TestPublishesGatherForTheNextSync(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	lead := c.nodes[c.leader(1)]
	other := c.nodes[c.other(c.leader(1))]
	has := func() uint64 { return other.core.View(1).Last }
	before := has()
	p := lead.dial()
	publish := func() {
		p.Publish("t", []byte("m"))
		c.settle()
	}
	lead.hung = true
	publish()
	publish()
	publish()
	if n := has() - before; n != 1 {
		t.Errorf("while the sync runs another node has %d entries, want the one that began it", n)
	}
	lead.hung = false
	c.settle()
	if n := has() - before; n != 2 {
		t.Errorf("behind the sync another node has %d entries, want one more", n)
	}
	lead.hung = true
	publish()
	publish()
	c.pass(step.Millisecond)
	if n := has() - before; n != 4 {
		t.Errorf("while a disk is slow another node has %d entries, want all 4", n)
	}
	lead.hung = false
	c.pass(second)
	c.same()
}

// The bytes of a publish count as unanswered until it gets a response, whether success or
// failure.
func TestUnansweredPublishesAreCounted(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	r := c.nodes[lead]
	for id := range c.nodes {
		if id != lead {
			c.kill(id)
		}
	}
	p := r.dial()
	for range 10 {
		p.Publish("t", make([]byte, 1000))
		p.Publish("new", make([]byte, 1000))
	}
	c.settle()
	if got := r.core.Unanswered(); got != 20*(1000+344) {
		t.Errorf("%d bytes are unanswered, want the 20 bodies and 344 bytes for each publish", got)
	}
	c.pass(10 * second)
	if got := r.core.Unanswered(); got != 0 {
		t.Errorf("%d bytes wait for ever", got)
	}
}
