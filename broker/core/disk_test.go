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
	"pestle/internal/testsize"
)

// The journal rotates to new files, and drops old files once no message in them is needed.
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

// An unneeded journal file is recycled as the next one, so its old content follows the new
// data. A power loss at any step must neither revive the old content nor lose an
// acknowledged message.
func TestFilesAreUsedAgain(t *testing.T) {
	const stories = 2000
	for stop := 0; stop < stories; stop += testsize.Choose(7, 1) {
		r := newRig(t, step.Config{FileSize: 4 << 10, Thresholds: step.Thresholds{LedgerMaxChanges: 32}}) // No time passes.
		c, p := r.consumer("t", "ch", 1), r.dial()
		acked, finished := 0, 0
		for n, sent := 0, 0; n < stop && r.core.writer.Current().Seq < 9; n++ {
			if r.work() {
				continue
			}
			acked += len(p.got())
			finished += len(finishAll(c))
			p.Publish("t", fmt.Appendf(nil, "%d %s", sent, strings.Repeat("x", 200)))
			sent++
		}
		if r.core.writer.Current().Seq == 9 { // a file is not recycled when the checkpoint has outgrown it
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

// With a full disk, the node refuses publishes but keeps delivering. It recovers
// automatically when space is available.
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
	if reply := r.request(step.Request{Kind: step.ReqPublish, Topic: "t", Bodies: [][]byte{[]byte(strings.Repeat("x", 100))}}); reply.Code != "DISK_FULL" {
		t.Errorf("over HTTP: %+v", reply)
	}
	second := r.consumer("t", "ch", 0) // Subscribing to an existing channel needs no disk space.
	if second.gone {
		t.Error("a consumer is refused")
	}
	if n := len(finishAll(c)); n != acked {
		t.Errorf("%d delivered, %d acknowledged", n, acked)
	}
	r.pass(2000 * step.Millisecond) // The log entry that records the finished messages still fits on the disk.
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
	r.consumer("t", "ch", 10).want("again/1") // The earlier delivery had not been recorded in the log yet.
}

// A consumer that finishes only one message at a time can still free a full disk. The log
// entries that record its finishes must not use up the remaining space before the oldest
// file can be removed.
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

// Finishes that could not be recorded while the disk was full are included in the first
// delivery progress entry after space is available again. A consumer that sees new messages
// relies on this.
func TestFinishesOfAFullDiskAreWrittenWithTheNext(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 8 << 10})
	c, p := r.consumer("t", "ch", 0), r.dial()
	for r.noRoom = true; !p.gone; r.settle() {
		p.Publish("t", []byte(strings.Repeat("x", 100)))
	}
	r.noRoom = false
	r.pass(500 * step.Millisecond) // Half of the interval between attempts to create the next journal file.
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

// Followers with full disks still keep room for the entries that free messages, and recover
// through them.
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

// Followers with full disks also recover if they detect the problem late, under a heavy
// publish load.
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

// A forwarded publish that waits for the followers' next files does not stay at the leader
// once they exist, although the leader creates no file of its own.
func TestForwardedPublishWaitsForFilesOfFollowers(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 32 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	for id, r := range c.nodes {
		r.slow = id != lead
	}
	held := func() bool { return strings.Contains(c.nodes[lead].core.consensus.Leftover(), "1 forwarded") }
	p := c.nodes[c.other(lead)].dial()
	c.until("the leader holds a publish", func() bool {
		p.Publish("t", []byte(strings.Repeat("x", 1000)))
		return held()
	})
	for _, r := range c.nodes {
		r.slow = false
	}
	if c.pass(second); held() {
		t.Error("the leader still holds the publish")
	}
}

// A follower that has declined publishes for lack of space accepts them when another node
// fails, because nothing could be committed without it.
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

// A leader with a full disk transfers leadership as long as a majority has space, so no
// publish is refused.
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

// A follower with a full disk recovers automatically once its messages are finished,
// whether or not the other nodes still have the entries that it declined.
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

// Publishes that wait for the next journal file are refused if the file cannot be created.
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
	if !strings.Contains(r.exited, "cannot create the first journal file: no space left on device") {
		t.Errorf("exit %q", r.exited)
	}
}

// Bodies that are not in memory are read from the journal and delivered in order. Later
// messages wait for them.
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

// A message with a long deferral is evicted from memory while it waits, and is delivered
// intact.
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
	if r.core.writer.Cache.Size != 0 || part.Messages.Count() != 0 || len(r.core.delivery.Channel(1, 1).Items) != 0 {
		t.Errorf("kept: %d bytes, %d messages, %d items", r.core.writer.Cache.Size, part.Messages.Count(), len(r.core.delivery.Channel(1, 1).Items))
	}
	if ch := part.Channels[0]; ch.Attempts.Len() != 0 || ch.Due.Len() != 0 || len(ch.Finished.Spans()) != 1 {
		t.Errorf("kept of the channel: %+v", ch)
	}
}

// A full file ends with an empty batch. It proves that the last records were synced, so
// that damage to them is reported as corruption and not taken for a torn write.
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
	r.evictBodies()
	r.badRead = func(_ uint64, _ int64, data []byte) bool {
		if string(data) == "b" {
			data[0] = 'B'
		}
		return false
	}
	c := r.consumer("t", "ch", 10)
	wantBodies(t, finishAll(c), "a", "c")
	if !r.logged("will not be delivered message_id=0000100000000001") {
		t.Errorf("logs: %q", r.logs)
	}
	r.pass(100 * second)
	c.want()
	if s := r.stats("t", "ch"); s.Depth != 1 || s.InFlight != 0 || s.FinishedBelow != 1 {
		t.Errorf("it does not stay counted: %+v", s)
	}
}

// No message overtakes an unreadable one, whether it was already queued for the same
// connection or is published later. (Found by seed 32 of the swarm scenario.)
func TestFailedReadIsTriedAgain(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b")
	r.restart()
	r.evictBodies()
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
	if !r.logged("retrying in one second") || !r.logged("input/output error") {
		t.Errorf("logs: %q", r.logs)
	}
}

// A message that is permanently unreadable is eventually skipped, so that it does not block
// the channel forever.
func TestUnreadableBodyIsGivenUp(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b", "c")
	r.restart()
	r.evictBodies()
	r.badRead = func(_ uint64, _ int64, data []byte) bool { return string(data) == "b" }
	c := r.consumer("t", "ch", 10)
	wantBodies(t, finishAll(c), "a")
	r.pass(600 * second) // A temporary disk failure may last this long.
	c.want()
	r.pass(310 * second)
	wantBodies(t, finishAll(c), "c")
}

// A message that no node of the cluster can read is eventually skipped, but not while a
// node that may have it is down.
func TestBodyThatNobodyHasIsGivenUp(t *testing.T) {
	testsize.Large(t)
	c := newCluster(t, 3, step.Config{})
	publish := func(bodies ...string) {
		c.publish(1, "OK", bodies...)
		for _, r := range c.nodes {
			r.evictBodies()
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
	c.start(away) // Recovery reads the body into the node's cache.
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

// No message is lost if a consumer disconnects while its bodies are being read from disk.
func TestDisconnectDuringRead(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b")
	r.restart()
	r.evictBodies()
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

// Messages that are being read from disk when the consumer lowers RDY are not sent.
func TestReadyFallsDuringRead(t *testing.T) {
	r := newRig(t, step.Config{})
	r.dial().publish("t", "a", "b", "c")
	r.restart()
	r.evictBodies()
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
	r.evictBodies()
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

// If any byte of acknowledged data is corrupted, the node must not start as if nothing had
// happened.
func TestRotIsARefusalToStart(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	c := r.consumer("t", "ch", 1)
	r.dial().publish("t", "a", "b")
	finishAll(c)
	r.pass(second) // An idle node writes an empty batch, which proves that the last real batch was complete.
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

// Corruption of the last message is also detected after a much later power loss, because
// the empty batch that proves the message was synced is durable by then.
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
	if err := r.tryStart(); err == nil || !strings.Contains(err.Error(), "the oldest files are missing") {
		t.Errorf("got %v", err)
	}
}

// A power loss may leave any prefix of the last batch. Recovery truncates the torn batch,
// logs one line, and keeps all acknowledged messages.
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
		r.work() // Perform the write, but not the sync.
		r.powerLoss(func(int) int { return keep })
		r.start()
		if keep >= journal.BatchHeaderSize && keep < size-8 && !r.logged("unfinished write") {
			t.Errorf("%d of %d bytes: no line says what was cut off: %q", keep, size, r.logs)
		}
		got := fmt.Sprint(r.consumer("t", "ch", 10).got())
		if got != "[acknowledged/1]" && keep < size-4 { // The last bytes are zero padding, so losing them changes nothing.
			t.Fatalf("%d of %d bytes: got %s", keep, size, got)
		}
		r.restart()
		r.evictBodies()
	}
	if size < 100 {
		t.Fatalf("the batch had %d bytes", size)
	}
}

// After FileSize is raised, a follower's old, smaller file has less room than the follower
// must keep free. It creates the next file at once, because its leader waits for that.
// (Found by seed 10100382 of the everything scenario.)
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

// With Memory durability, a follower may go through a whole file without a sync. It must still create the next
// one, because the leader admits no publish while its followers are nearly out of room.
func TestFollowersWithoutSyncsCreateTheirNextFiles(t *testing.T) {
	c := newCluster(t, 3, step.Config{FileSize: 32 << 10, Durability: step.Memory})
	c.publish(1, "OK", "first")
	for range 100 {
		c.publish(c.leader(1), "OK", strings.Repeat("x", 1000))
	}
}
