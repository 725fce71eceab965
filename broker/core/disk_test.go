package core

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/journal"
	"pestle/broker/step"
)

// Files follow one another, and go when nothing in them is needed.
func TestFilesComeAndGo(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	c := r.consumer("t", "ch", 100)
	p := r.dial()
	body := strings.Repeat("x", 100)
	for range 200 {
		p.Publish("t", []byte(body))
		r.settle()
		if n := len(finishAll(c)); n != 1 {
			t.Fatalf("%d delivered, want 1", n)
		}
		r.pass(ledgerDelay)
	}
	files := slices.Sorted(maps.Keys(r.disk))
	if files[0] < 5 || len(files) > 4 {
		t.Errorf("files on disk: %v", files)
	}
	r.restart()
	r.consumer("t", "ch", 100).want()
	r.dial().publish("t", "a")
	r.consumer("t", "two", 1)
	r.restart()
	if s := r.stats("t", "ch"); s.Depth != 1 || s.MessageCount != 201 {
		t.Errorf("after the oldest files are gone: %+v", s)
	}
}

// A file that nothing needs becomes the next one. What it held before is behind
// what is new in it: a power loss at any step must bring nothing of that back,
// nor lose what was acknowledged.
func TestFilesAreUsedAgain(t *testing.T) {
	const stories = 2000
	for stop := range stories {
		r := newRig(t, step.Config{FileSize: 4 << 10})
		c, p := r.consumer("t", "ch", 1), r.dial()
		acked, finished := 0, 0
		for n, sent := 0, 0; n < stop && r.core.writer.Current().Seq < 8; n++ {
			if r.work() {
				continue
			}
			acked += len(p.got())
			finished += len(finishAll(c))
			p.Publish("t", fmt.Appendf(nil, "%d %s", sent, strings.Repeat("x", 200)))
			sent++
		}
		if r.core.writer.Current().Seq == 8 {
			if r.points[step.PointFileRecycled] < 4 || len(r.disk) > 4 {
				t.Fatalf("%d files were used again, and there are %d", r.points[step.PointFileRecycled], len(r.disk))
			}
			return
		}
		r.powerLoss(func(size int) int { return size / 2 })
		r.start()
		next := -1
		for _, d := range r.consumer("t", "ch", 1000).deliveries() {
			var is int
			if _, err := fmt.Sscan(string(d.Body), &is); err != nil || next >= 0 && is != next || next < 0 && is > finished {
				t.Fatalf("stopped at %d: message %q comes when %d is to, of which %d are finished (%v)", stop, d.Body[:8], next, finished, err)
			}
			next = is + 1
		}
		if max(next, finished) < acked {
			t.Fatalf("stopped at %d: %d are acknowledged, and what is left ends at %d", stop, acked, next)
		}
	}
	t.Fatalf("the story does not end within %d steps", stories)
}

func TestEntryLargerThanAFile(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	p := r.dial()
	for i := range 5 {
		p.publish("t", fmt.Sprint(i)+strings.Repeat("x", 10_000))
	}
	r.restart()
	list := r.consumer("t", "ch", 100).deliveries()
	if len(list) != 5 || len(list[4].Body) != 10_001 || list[4].Body[0] != '4' {
		t.Errorf("%d messages came back", len(list))
	}
}

// A full disk refuses publishes, goes on delivering, and heals by itself.
func TestDiskFull(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 8 << 10})
	c := r.consumer("t", "ch", 1000)
	p := r.dial()
	p.publish("t", "a")
	r.noRoom = true
	acked := 1
	for p.Publish("t", []byte(strings.Repeat("x", 100))); ; p.Publish("t", []byte(strings.Repeat("x", 100))) {
		r.settle()
		if got := p.got(); got[0] != "OK" {
			if want := "E_PUB_FAILED the journal is full and its next file cannot be made: no space left on device"; got[0] != want {
				t.Errorf("refused with %q, want %q", got[0], want)
			}
			break
		}
		acked++
		if acked > 100 {
			t.Fatal("publishes are not refused")
		}
	}
	if h := r.request(step.Request{Kind: step.ReqStats}).Stats.Health; !strings.Contains(h, "no space left") {
		t.Errorf("health is %q", h)
	}
	if reply := r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{[]byte(strings.Repeat("x", 100))}}); reply.Code != "EXITING" {
		t.Errorf("over HTTP: %+v", reply)
	}
	second := r.consumer("t", "ch", 0) // subscribing to what exists needs no room
	if second.gone {
		t.Error("a consumer is refused")
	}
	if n := len(finishAll(c)); n != acked {
		t.Errorf("%d delivered, %d acknowledged", n, acked)
	}
	r.pass(2000 * step.Millisecond) // there is room for the ledger
	if s := r.stats("t", "ch"); s.FinishedBelow != int64(acked) {
		t.Errorf("finished below %d, want %d", s.FinishedBelow, acked)
	}
	r.noRoom = false
	r.pass(1000 * step.Millisecond)
	p = r.dial()
	p.publish("t", "again")
	c.want("again/1")
	if h := r.request(step.Request{Kind: step.ReqStats}).Stats.Health; h != "OK" {
		t.Errorf("health is %q", h)
	}
	if !r.logged("publishes are accepted again") {
		t.Errorf("logs: %q", r.logs)
	}
	r.restart()
	r.consumer("t", "ch", 10).want("again/1") // the ledger does not know of the delivery yet
}

// Who finishes one message now and then frees a full disk too: what is written down of it
// must not use up the room that is left before the oldest file can go.
func TestSlowConsumerFreesAFullDisk(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 32 << 10})
	c, p := r.consumer("t", "ch", 0), r.dial()
	stored := 0
	for ; !p.gone; stored++ {
		r.noRoom = stored > 300
		p.Publish("t", []byte(strings.Repeat("x", 100)))
		r.settle()
	}
	c.Ready(1)
	for range stored {
		finishAll(c)
		r.pass(2 * ledgerDelay)
	}
	r.dial().publish("t", "again")
}

// Once there is room again, what was finished meanwhile is written down with the next change:
// who sees new messages counts on it.
func TestFinishesOfAFullDiskAreWrittenWithTheNext(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 8 << 10})
	c, p := r.consumer("t", "ch", 0), r.dial()
	for r.noRoom = true; !p.gone; r.settle() {
		p.Publish("t", []byte(strings.Repeat("x", 100)))
	}
	r.noRoom = false
	r.pass(500 * step.Millisecond) // half of the time until the file is tried again
	c.Ready(1)
	finished := int64(0)
	for ; !r.logged("publishes are accepted again"); finished++ {
		finishAll(c)
		r.pass(2 * ledgerDelay)
	}
	r.dial().publish("t", "again")
	finishAll(c)
	r.pass(2 * ledgerDelay)
	if s := r.stats("t", "ch"); s.FinishedBelow < finished {
		t.Errorf("finished below %d, want %d at least", s.FinishedBelow, finished)
	}
}

// When it is the disks of the followers that are full, they keep room for what frees
// messages all the same, and heal by it.
func TestDisksOfFollowersFull(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 32 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	cl := c.consumer(lead, 0)
	body := strings.Repeat("x", 1000)
	for range 60 {
		c.publish(lead, "OK", body)
	}
	for id, r := range c.nodes {
		r.noRoom = id != lead
	}
	acked, p := 61, c.nodes[lead].dial()
	for ; ; acked++ {
		p.Publish("t", []byte(body))
		c.pass(100 * step.Millisecond)
		if got := p.got(); len(got) != 1 || got[0] != "OK" {
			if want := "E_PUB_FAILED the journals of other nodes are full, and without them there is no majority"; len(got) != 1 || got[0] != want {
				t.Errorf("refused with %q, want %q", got, want)
			}
			break
		}
	}
	cl.Ready(1000)
	if n := len(c.finishAll(cl)); n != acked {
		t.Errorf("%d delivered, %d acknowledged", n, acked)
	}
	c.pass(3 * second)
	c.publish(lead, "OK", "again")
}

// It may take them long to find out, while much is published.
func TestDisksOfFollowersFullUnderLoad(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 32 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	cl, p := c.consumer(lead, 0), c.nodes[lead].dial()
	for n := range 120 {
		for id, r := range c.nodes {
			r.noRoom, r.slow = n > 60 && id != lead, n > 60 && id != lead
		}
		p.Publish("t", []byte(strings.Repeat("x", 1000)))
		c.pass(20 * step.Millisecond)
	}
	for _, r := range c.nodes {
		r.slow = false
	}
	c.pass(second)
	cl.Ready(1000)
	c.finishAll(cl)
	c.pass(5 * second)
	c.publish(lead, "OK", "again")
}

// One that has declined publishes takes them when another node is lost: without it nothing more
// could be committed.
func TestFollowerWithAFullDiskIsNeeded(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 32 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	cl, full := c.consumer(lead, 0), c.other(lead)
	for n := 0; c.nodes[full].core.View(1).Applied == c.nodes[lead].core.View(1).Applied; n++ {
		c.nodes[full].noRoom = n > 60
		c.publish(lead, "OK", strings.Repeat("x", 1000))
	}
	c.kill(c.other(lead, full))
	cl.Ready(1000)
	c.finishAll(cl)
	c.pass(3 * second)
	c.publish(lead, "OK", "again")
}

// A leader whose disk is full hands over while a majority has room: nobody is refused.
func TestLeaderWithAFullDiskHandsOver(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 32 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	c.consumer(lead, 0)
	c.nodes[lead].noRoom = true
	for range 60 {
		c.publish(c.other(lead), "OK", strings.Repeat("x", 1000))
	}
}

// A follower with a full disk comes back by itself when what it holds is finished, whether the
// others still have the entries that it could not take or not.
func TestFollowerWithAFullDiskComesBack(t *testing.T) {
	for _, late := range []int64{0, 15 * second} {
		c := newCluster(t, 3, step.Config{FileSize: 32 << 10, LogBytes: 8 << 10})
		c.publish(1, "OK", "first")
		lead := c.leader(1)
		cl, full, body := c.consumer(lead, 0), c.other(lead), strings.Repeat("x", 1000)
		for n := range 160 {
			c.nodes[full].noRoom = n > 60
			c.publish(lead, "OK", body)
		}
		c.pass(late)
		cl.Ready(1000)
		for range 20 {
			c.finishAll(cl)
			c.publish(lead, "OK", body)
		}
		c.pass(20 * second)
		c.same()
	}
}

// What waits for the next file is refused when it cannot be made.
func TestDiskFullRefusesWhatWaits(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 8 << 10})
	p := r.dial()
	p.publish("t", "a")
	r.noRoom = true
	var sent int
	for sent = range 200 {
		p.Publish("t", []byte(strings.Repeat("x", 100)))
	}
	r.settle()
	got := p.got()
	last := got[len(got)-1]
	if !strings.HasPrefix(last, "E_PUB_FAILED") || len(got) > sent {
		t.Fatalf("%d answers, the last %q", len(got), last)
	}
	r.noRoom = false
	r.pass(second)
	if n := len(r.consumer("t", "ch", 1000).deliveries()); n != len(got) {
		t.Errorf("%d are stored, want the first and the %d acknowledged since", n, len(got)-1)
	}
}

func TestFirstFileCannotBeMade(t *testing.T) {
	r := &rig{t: t, noRoom: true, clients: map[step.ConnID]*connection{}, disk: map[uint64]*diskFile{}, replies: map[step.RequestID]*step.Reply{}}
	r.start()
	if !strings.Contains(r.exited, "the first journal file cannot be made: no space left on device") {
		t.Errorf("exit %q", r.exited)
	}
}

// Bodies that are not in memory are read back, in order, and others wait for
// them.
func TestBodiesAreReadBack(t *testing.T) {
	r := newRig(t, step.Config{CacheBytes: 300})
	p := r.dial()
	var want []string
	for i := range 20 {
		body := fmt.Sprint(i, strings.Repeat("x", 100))
		p.publish("t", body)
		want = append(want, body+"/1")
	}
	r.consumer("t", "ch", 100).want(want...)
	if r.core.writer.Cache.Size > 300 {
		t.Errorf("%d bytes are in memory, the limit is 300", r.core.writer.Cache.Size)
	}
}

// What is deferred for long takes no memory meanwhile, and comes whole.
func TestLongDeferralsLeaveMemory(t *testing.T) {
	r := newRig(t, step.Config{})
	p := r.dial()
	p.DeferredPublish("t", 5000, []byte("soon"))
	p.DeferredPublish("t", 20_000, []byte("later"))
	r.settle()
	if got := r.core.writer.Cache.Size; got != int64(len("soon")) {
		t.Errorf("%d bytes are in memory, want those of %q", got, "soon")
	}
	c := r.consumer("t", "ch", 100)
	r.pass(30 * second)
	c.want("soon/1", "later/1")
}

func TestMemoryIsGivenBack(t *testing.T) {
	r := newRig(t, step.Config{})
	c := r.consumer("t", "ch", 1000)
	p := r.dial()
	for range 500 {
		p.Publish("t", []byte("0123456789"))
	}
	r.settle()
	list := c.deliveries()
	for _, n := range list[:50] {
		c.Requeue(n.ID, 0)
	}
	for _, n := range list[50:] {
		c.Finish(n.ID)
	}
	r.pass(second)
	finishAll(c)
	r.pass(second)
	part := r.core.Groups[0].Partitions[0]
	if r.core.writer.Cache.Size != 0 || part.Messages.Count() != 0 || len(r.core.delivery.Channels[1].Items) != 0 {
		t.Errorf("kept: %d bytes, %d messages, %d items", r.core.writer.Cache.Size, part.Messages.Count(), len(r.core.delivery.Channels[1].Items))
	}
	if ch := part.Channels[0]; len(ch.Attempts) != 0 || len(ch.Due) != 0 || len(ch.Finished.Spans()) != 1 {
		t.Errorf("kept of the channel: %+v", ch)
	}
}

// The last records of a file are covered by a mark, like those before them by
// the next batch.
func TestFullFileEndsWithAMark(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	for range 50 {
		r.dial().publish("t", strings.Repeat("x", 100))
	}
	var reader journal.Reader
	files := slices.Sorted(maps.Keys(r.disk))
	if len(files) < 4 {
		t.Fatalf("files: %v", files)
	}
	for _, seq := range files[:len(files)-2] {
		batches, err := reader.Feed(seq, r.disk[seq].cached)
		if err != nil {
			t.Fatal(err)
		}
		if n := len(batches[len(batches)-1].Records); n != 0 {
			t.Errorf("file %d ends with a batch of %d records", seq, n)
		}
	}
}

func TestDamagedBodyIsNotDelivered(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b", "c")
	r.restart()
	r.forget()
	r.badRead = func(_ uint64, _ int64, data []byte) bool {
		if string(data) == "b" {
			data[0] = 'B'
		}
		return false
	}
	c := r.consumer("t", "ch", 10)
	wantBodies(t, finishAll(c), "a", "c")
	if !r.logged("message 0000100000000001 is damaged at offset") {
		t.Errorf("logs: %q", r.logs)
	}
	r.pass(100 * second)
	c.want()
	if s := r.stats("t", "ch"); s.Depth != 1 || s.InFlight != 0 || s.FinishedBelow != 1 {
		t.Errorf("it does not stay counted: %+v", s)
	}
}

// Nothing overtakes a message that cannot be read: neither what was to follow
// on the same connection nor what is published meanwhile. (Found by seed 32 of
// the swarm scenario.)
func TestFailedReadIsTriedAgain(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b")
	r.restart()
	r.forget()
	fails := 2
	r.badRead = func(_ uint64, _ int64, data []byte) bool {
		if string(data) != "a" {
			return false
		}
		fails--
		return fails >= 0
	}
	c := r.consumer("t", "ch", 10)
	c.want()
	r.dial().publish("t", "c")
	r.pass(readRetry)
	c.want()
	r.pass(readRetry)
	c.want("a/1", "b/1", "c/1")
	if !r.logged("input/output error; trying again in 1 s") {
		t.Errorf("logs: %q", r.logs)
	}
}

// A place on the disk that can never be read again does not hold back the rest for ever.
func TestUnreadableBodyIsGivenUp(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b", "c")
	r.restart()
	r.forget()
	r.badRead = func(_ uint64, _ int64, data []byte) bool { return string(data) == "b" }
	c := r.consumer("t", "ch", 10)
	wantBodies(t, finishAll(c), "a")
	r.pass(600 * second) // as long as a disk fails that recovers
	c.want()
	r.pass(310 * second)
	wantBodies(t, finishAll(c), "c")
}

// Nor does a message that no node of a cluster can read. One that is away may have it.
func TestBodyThatNobodyHasIsGivenUp(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	publish := func(bodies ...string) {
		c.publish(1, "OK", bodies...)
		for _, r := range c.nodes {
			r.forget()
		}
	}
	for _, r := range c.nodes {
		r.badRead = func(_ uint64, _ int64, data []byte) bool { return string(data) == "b" }
	}
	lead := c.leader(0)
	away := c.other(lead)
	publish("a", "b", "c")
	cl := c.consumer(c.leader(1), 10)
	if c.leader(1) == away {
		away = c.other(lead, away)
	}
	wantBodies(t, c.finishAll(cl), "a")
	c.kill(away)
	c.pass(1000 * second)
	wantBodies(t, c.finishAll(cl))
	c.start(away) // with what it reads at its start in memory
	c.pass(2 * second)
	wantBodies(t, c.finishAll(cl), "b", "c")
	cl.Ready(0)
	publish("b", "d")
	cl.Ready(10)
	c.pass(800 * second)
	wantBodies(t, c.finishAll(cl))
	c.pass(130 * second)
	wantBodies(t, c.finishAll(cl), "d")
}

// A connection that goes while its bodies are being read loses nothing.
func TestDisconnectDuringRead(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b")
	r.restart()
	r.forget()
	c := r.dial()
	c.Subscribe("t", "ch")
	c.Ready(2)
	for len(r.reads) < 2 {
		r.work()
	}
	c.hangUp()
	r.settle()
	r.consumer("t", "ch", 2).want("a/1", "b/1")
}

// What is being read when RDY falls is not sent any more.
func TestReadyFallsDuringRead(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b", "c")
	r.restart()
	r.forget()
	c := r.dial()
	c.Subscribe("t", "ch")
	c.Ready(3)
	for len(r.reads) < 3 {
		r.work()
	}
	c.Ready(1)
	c.want("a/1")
	r.consumer("t", "ch", 2).want("b/1", "c/1")
}

func TestCloseDuringRead(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b")
	r.restart()
	r.forget()
	c := r.dial()
	c.Subscribe("t", "ch")
	c.Ready(2)
	for len(r.reads) < 2 {
		r.work()
	}
	c.StartClose()
	c.want("CLOSE_WAIT")
	r.consumer("t", "ch", 2).want("a/1", "b/1")
	c.want()
}

// Every byte of what was acknowledged may rot, and a node must not start from
// it as if nothing had been.
func TestRotIsARefusalToStart(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	c := r.consumer("t", "ch", 1)
	r.dial().publish("t", "a", "b")
	finishAll(c)
	r.pass(second) // the idle mark protects the last batch
	r.kill()
	w := r.core.writer
	end := w.At
	if len(r.disk) != 1 {
		t.Fatalf("the journal does not end with a mark in its first file")
	}
	pristine := bytes.Clone(r.disk[1].cached)
	for at := int64(0); at < end-journal.MarkSize; at++ {
		r.disk[1].cached = bytes.Clone(pristine)
		r.disk[1].cached[at] ^= 0x40
		err := r.tryStart()
		if err == nil {
			t.Fatalf("the node starts with byte %d of the journal flipped", at)
		}
		if !strings.Contains(err.Error(), "journal file 1") || !strings.Contains(err.Error(), "restore the data directory") && at >= 24 {
			t.Fatalf("byte %d: the error does not say where and what to do: %v", at, err)
		}
	}
}

// A loss of power may come long after the last message: what protects that one is
// durable by then.
func TestRotIsARefusalToStartAfterALossOfPower(t *testing.T) {
	r := newRig(t, step.Config{})
	r.consumer("t", "ch", 0).hangUp()
	r.dial().publish("t", "acknowledged")
	r.pass(2 * second)
	r.powerLoss(func(int) int { return 0 })
	journal := r.disk[1].cached
	journal[bytes.LastIndex(journal, []byte("acknowledged"))] ^= 1
	if err := r.tryStart(); err == nil {
		t.Error("the node starts without its last message, and takes it for an unfinished write")
	}
}

func TestOldestFilesMissing(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 2 << 10})
	for range 40 {
		r.dial().publish("t", strings.Repeat("x", 100))
	}
	r.consumer("t", "ch", 0)
	r.kill()
	delete(r.disk, 1)
	if err := r.tryStart(); err == nil || !strings.Contains(err.Error(), "the oldest ones are missing") {
		t.Errorf("got %v", err)
	}
}

// A power loss while the last batch is written leaves any part of it; then
// it is cut off with one line, and whatever was acknowledged stays.
func TestTornTailAtEveryByte(t *testing.T) {
	size := 1
	for keep := 0; keep < size; keep++ {
		r := newRig(t, step.Config{})
		p := r.dial()
		p.publish("t", "acknowledged")
		p.Publish("t", []byte("torn"))
		for len(r.changes) < 2 {
			r.work()
		}
		size = len(r.changes[0].Data)
		r.work() // the write, and no sync
		r.powerLoss(func(int) int { return keep })
		r.start()
		if keep >= journal.BatchHeaderSize && keep < size-8 && !r.logged("unfinished write") {
			t.Errorf("%d of %d bytes: no line says what was cut off: %q", keep, size, r.logs)
		}
		got := fmt.Sprint(r.consumer("t", "ch", 10).got())
		if got != "[acknowledged/1]" && keep < size-4 { // the last bytes are padding, zeros before and after
			t.Fatalf("%d of %d bytes: got %s", keep, size, got)
		}
		r.restart()
		r.forget()
	}
	if size < 100 {
		t.Fatalf("the batch had %d bytes", size)
	}
}

// Followers whose files were made before files became larger have less room in them than they
// are to leave free: they make the next ones at once, for their leader waits for that (seed
// 10100382 of everything).
func TestSmallFilesFromBeforeStopNobody(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 64 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	for id, r := range c.disks {
		if id != lead {
			c.kill(id)
			r.cfg.FileSize = 1 << 20
			c.start(id)
			c.pass(second)
		}
	}
	c.publish(lead, "OK", "again")
}
