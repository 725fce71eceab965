package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/footprint"
)

// paged returns a configuration in which a few hundred messages already form an on-disk
// backlog, with one index page in memory.
func paged() step.Config { return step.Config{FileSize: 16 << 10, CacheBytes: 1, LogBytes: 4 << 10} }

// publishBacklog publishes count numbered messages of 100 bytes to topic t, ten at a time,
// and returns their bodies.
func publishBacklog(r *rig, settle func(), count int) (bodies []string) {
	p := r.dial()
	for len(bodies) < count {
		var some [][]byte
		for range 10 {
			bodies = append(bodies, fmt.Sprintf("%-100d", len(bodies)))
			some = append(some, []byte(bodies[len(bodies)-1]))
		}
		p.MultiPublish("t", some)
		settle()
		p.want("OK")
	}
	return bodies
}

// drained finishes messages until no more arrive, and returns their bodies.
func drained(c *connection) (bodies []string) {
	for some := finishAll(c); len(some) > 0; some = finishAll(c) {
		bodies = append(bodies, some...)
	}
	return bodies
}

// pageOf returns the on-disk index page of a message whose index entry is not in memory.
func pageOf(r *rig, offset uint64) *index.Page {
	r.t.Helper()
	m, _ := r.core.Group(1).Partitions[0].Messages.At(offset)
	if m.Unread == nil {
		r.t.Fatalf("message %d is in memory: nothing is tested", offset)
	}
	return m.Unread
}

// flip flips one bit in the given copies of an index page. A second call undoes it.
func flip(r *rig, p *index.Page, copies ...int) {
	for _, i := range copies {
		r.peek(p.At[i], p.Size)[p.Size/2] ^= 1
	}
}

func TestABacklogCostsNeitherMemoryNorTimeAtAStart(t *testing.T) {
	const more = 30_000
	r := newRig(t, step.Config{FileSize: 128 << 10, CacheBytes: 1, LogBytes: 1})
	publishBacklog(r, r.settle, 5000)
	before, _ := footprint.Of(r.core, "pestle/broker")
	publishBacklog(r, r.settle, more)
	if after, _ := footprint.Of(r.core, "pestle/broker"); after-before > more {
		t.Errorf("%d messages more take %d bytes", more, after-before)
	}
	files := r.files()
	err := NewRecovery(r.cfg).Load(files, func(file uint64, size int64) ([]byte, error) {
		if size > headStart && file < files[len(files)-recentFiles].Number {
			t.Errorf("a start reads %d bytes of file %d", size, file)
		}
		return r.content(file, size)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// A backlog is delivered in order when the requeued messages and the next new messages are
// in different index pages and only one page fits in memory.
func TestABacklogComesInOrderWithOnePageInMemory(t *testing.T) {
	r := newRig(t, paged())
	c := r.consumer("t", "ch", 0)
	r.consumer("t", "slow", 0)
	want := publishBacklog(r, r.settle, 1000)
	c.Ready(400)
	if n := len(c.deliveries()); n != 400 {
		t.Fatalf("%d messages are in flight", n)
	}
	c.hangUp()
	wantBodies(t, drained(r.consumer("t", "ch", 7)), want...)
	pageOf(r, 0) // Assert that message 0, which the other channel still needs, is indexed only on disk.
	r.restart()
	wantBodies(t, drained(r.consumer("t", "slow", 7)), want...)
}

func TestTheLogIsReadAcrossPages(t *testing.T) {
	r := newRig(t, paged())
	want := publishBacklog(r, r.settle, 1000)
	for from := 0; from < len(want); from += 50 {
		var got []string
		for _, m := range r.request(step.Request{Kind: step.ReqRead, Topic: "t", Offset: uint64(from), Count: 50}).Read {
			got = append(got, string(m.Body))
		}
		wantBodies(t, got, want[from:from+50]...)
	}
}

func TestADamagedPageHasASecondCopy(t *testing.T) {
	r := newRig(t, paged())
	want := publishBacklog(r, r.settle, 1000)
	flip(r, pageOf(r, 200), 0)
	r.restart()
	wantBodies(t, drained(r.consumer("t", "ch", 7)), want...)
	if !r.logged("using its second copy") {
		t.Errorf("nobody is told: %q", r.logs)
	}
}

// When both copies of an index page are unreadable, the message bodies are still intact, so
// the node neither skips nor overwrites them.
func TestALostPageKeepsItsMessages(t *testing.T) {
	r := newRig(t, paged())
	want := publishBacklog(r, r.settle, 600)
	page := pageOf(r, 200)
	flip(r, page, 0, 1)
	c := r.consumer("t", "ch", 7)
	got := drained(c)
	passThrough(r, 40)
	if got = append(got, drained(c)...); len(got) > 200 || !r.logged("pestle broker salvage") {
		t.Fatalf("%d messages came; logs: %q", len(got), r.logs)
	}
	if reply := r.request(step.Request{Kind: step.ReqRead, Topic: "t", Offset: 200}); reply.Code == "" {
		t.Errorf("who reads the log there gets %+v", reply)
	}
	flip(r, page, 1)
	r.pass(readRetry)
	wantBodies(t, append(got, drained(c)...), want...)
}

// passThrough fills the given number of journal files with messages that are finished
// immediately.
func passThrough(r *rig, files uint64) {
	p, c := r.dial(), r.consumer("other", "ch", 10)
	for end := r.core.writer.Current().Seq + files; r.core.writer.Current().Seq < end; r.pass(ledgerDelay) {
		p.publish("other", strings.Repeat("x", 4000))
		drained(c)
	}
}

func TestABacklogMovesAndLeavesMemoryAgain(t *testing.T) {
	r := newRig(t, paged())
	want := publishBacklog(r, r.settle, 400)
	passThrough(r, 30)
	if p := pageOf(r, 10); p.At[0].File < 10 || r.disk[1] != nil {
		t.Errorf("message 10 is listed in file %d, and there are %d files", p.At[0].File, len(r.disk))
	}
	checkLive(t, r)
	r.restart()
	wantBodies(t, drained(r.consumer("t", "ch", 7)), want...)
}

func TestAnEmptiedBacklogFreesItsFilesUnread(t *testing.T) {
	r := newRig(t, paged())
	r.consumer("t", "ch", 0).hangUp()
	publishBacklog(r, r.settle, 5000)
	r.request(step.Request{Kind: step.ReqEmpty, Topic: "t", Channel: "ch"})
	r.pass(second)
	if n := r.points[step.PointPageRead]; len(r.disk) > 3 || n > 0 || r.core.writer.Needed != 0 {
		t.Errorf("%d files are left for %d bytes, and %d pages were read", len(r.disk), r.core.writer.Needed, n)
	}
}

func TestALeaderGetsTheMessagesOfALostPageFromOthers(t *testing.T) {
	c := newCluster(t, 3, paged())
	leader := c.leader(1)
	r := c.nodes[leader]
	want := publishBacklog(r, func() { c.pass(ledgerDelay) }, 1000)
	flip(r, pageOf(r, 200), 0, 1)
	consumer, got := c.consumer(leader, 7), []string{}
	for range 3 {
		got = append(got, c.finishAll(consumer)...)
	}
	wantBodies(t, got, want...)
	checkLive(t, r)
}

func TestABacklogIsCopiedFromPagesToPages(t *testing.T) {
	c := newCluster(t, 3, paged())
	leader := c.leader(1)
	away := c.other(leader)
	c.kill(away)
	c.pass(3 * second)
	publishBacklog(c.nodes[leader], func() { c.pass(ledgerDelay) }, 1500)
	lost := pageOf(c.nodes[leader], 200)
	flip(c.nodes[leader], lost, 0, 1) // Corrupt both copies of the leader's index page. The third node still has the messages.
	r := c.start(away)
	c.pass(10 * second)
	flip(c.nodes[leader], lost, 0, 1)
	c.same()
	pageOf(r, 200)
	checkLive(t, r)
	c.kill(away)
	c.start(away)
	c.pass(second)
	c.same()
}

func TestTinyMessagesLeaveMemoryToo(t *testing.T) {
	r := newRig(t, paged())
	for p := r.dial(); r.core.writer.Current().Seq < 8; p.want("OK") {
		p.MultiPublish("t", slices.Repeat([][]byte{{'x'}}, 100))
	}
	pageOf(r, 0)
	r.restart()
}

// Each journal file starts with an index of the messages in the previous file. A file that
// is larger than the configured size must not hold more messages than that index has room
// for.
func TestTheListingOfAFullFileFits(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 256 << 10, CacheBytes: 1})
	r.cfg.FileSize = 16 << 10
	r.restart()
	for p := r.dial(); r.core.writer.Current().Seq < 8; r.pass(20 * second) {
		p.publish("t", strings.Repeat("y", 200))
	}
	r.restart()
}

func TestCopiesOfAPageShareNoBlockOfTheDisk(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 128 << 10, CacheBytes: 1})
	for p := r.dial(); r.core.writer.Current().Seq < 10; {
		p.publish("t", strings.Repeat("x", 10_000))
	}
	if p := pageOf(r, 0); p.At[1].Offset-p.At[0].Offset-p.Size < 4096 {
		t.Errorf("%d bytes stand at %v", p.Size, p.At)
	}
}

// A node can store a message twice: first for a snapshot that it then abandons, and again
// from the Raft log, in the next journal file. Recovery must use the second copy, because
// the first is in no on-disk index.
func TestAPublishCountsBeforeAnEarlierCopy(t *testing.T) {
	r := newRig(t, paged())
	r.dial().publish("t", "first")
	body := []byte("second")
	stale := state.Copy{Message: index.Message{Offset: 1, Size: 6, Sum: journal.Sum(body)}, Content: body}
	r.core.writer.Put(journal.Record{Group: 1, Kind: state.RecordMessages, Payload: state.AppendCopies(nil, 1, []state.Copy{stale})})
	passThrough(r, 1)
	r.dial().publish("t", "second")
	r.restart()
	r.restart() // After this restart, the node knows that the publish is committed.
	want := append([]string{"first", "second"}, publishBacklog(r, r.settle, 1000)...)
	r.restart()
	wantBodies(t, drained(r.consumer("t", "ch", 7)), want...)
}

func TestTheLeadGoesAndReturnsWhileAPageIsRead(t *testing.T) {
	c := newCluster(t, 3, paged())
	leader := c.leader(1)
	r := c.nodes[leader]
	want := publishBacklog(r, func() { c.pass(ledgerDelay) }, 600)
	c.consumer(leader, 0).Ready(7)
	r.talk()
	slow := r.reads
	r.reads, c.cut = nil, func(from, to uint64) bool { return from == leader || to == leader }
	c.pass(5 * second) // The node disconnects the consumer.
	if len(slow) != 1 || r.core.View(1).Leads {
		t.Fatalf("%d reads are under way, and the node leads: %t", len(slow), r.core.View(1).Leads)
	}
	r.reads, c.cut = slow, nil
	c.pass(10 * second)
	wantBodies(t, c.finishAll(c.consumer(leader, 7)), want...)
}
