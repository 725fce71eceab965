package core

import (
	"bytes"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

// Copies of unexported constants of package storage.
const (
	moveFiles = 4
	indexCost = 64
)

// traffic publishes and consumes messages on a separate topic until the journal has started
// the given number of new files.
func (r *rig) traffic(files uint64) {
	r.t.Helper()
	c, p := r.consumer("traffic", "ch", 100), r.dial()
	for until := r.core.writer.Current().Seq + files; r.core.writer.Current().Seq < until; {
		p.publish("traffic", strings.Repeat("x", 100))
		finishAll(c)
	}
	c.hangUp()
	p.hangUp()
	r.pass(second)
}

// bodies drains a channel and returns the bodies in delivery order.
func (r *rig) bodies(topic, channel string) (list []string) {
	r.t.Helper()
	c := r.consumer(topic, channel, 1)
	for {
		got := finishAll(c)
		if len(got) == 0 {
			c.hangUp()
			r.pass(second)
			return list
		}
		list = append(list, got...)
	}
}

// A few unconsumed messages do not keep old journal files alive. Compaction moves them
// forward repeatedly, and they can be consumed at any time, even after a restart.
func TestNeededMessagesMove(t *testing.T) {
	for name, slow := range map[string]bool{"a slow channel": true, "a topic without channels": false} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, step.Config{FileSize: 4 << 10})
			if slow {
				r.consumer("kept", "slow", 0).hangUp()
			}
			want := []string{"first", strings.Repeat("second", 20), "third"}
			r.dial().publish("kept", want...)
			for round := range 6 {
				r.traffic(5)
				if files := slices.Sorted(maps.Keys(r.disk)); files[0] == 1 || len(files) > moveFiles+2 {
					t.Fatalf("round %d: files on disk: %v", round, files)
				}
				switch round % 3 {
				case 1:
					r.restart()
				case 2:
					r.powerLoss(func(int) int { return 0 })
					r.start()
				}
			}
			if r.points[step.PointBodyMoved] < 9 {
				t.Errorf("%d times a message was moved: nothing was tested", r.points[step.PointBodyMoved])
			}
			c := r.consumer("kept", "slow", 1)
			wantBodies(t, finishAll(c), want[0])
			c.hangUp()
			r.pass(second)
			r.restart()
			r.restart() // The journal records that the message is finished.
			if got, left := r.core.writer.Needed, int64(len(want[1])+len(want[2])+2*indexCost); got != left {
				t.Errorf("%d bytes count as needed, want %d", got, left)
			}
			if got := r.bodies("kept", "slow"); !slices.Equal(got, want[1:]) {
				t.Errorf("there are %q", got)
			}
			late := state.Copy{Content: []byte(want[0])} // Simulate a copy that compaction was writing when the message was finished.
			late.Size, late.Sum = uint32(len(want[0])), journal.Sum(late.Content)
			r.core.writer.Put(journal.Record{Group: 1, Kind: state.RecordMessages, Payload: state.AppendCopies(nil, 1, []state.Copy{late})})
			r.dial().publish("traffic", "x")
			r.restart()
			if got := r.bodies("kept", "slow"); len(got) > 0 || r.core.writer.Needed != 1+indexCost {
				t.Errorf("when all is finished there are %q, and %d bytes count as needed", got, r.core.writer.Needed)
			}
		})
	}
}

// Compaction scans for the messages to move once per journal file, not once per batch of
// moves.
func TestManyMessagesMove(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 20, Thresholds: step.Thresholds{MoveMost: 128}})
	r.consumer("kept", "slow", 0).hangUp()
	p := r.dial()
	const messages = 60_000
	for range messages / 5000 {
		p.MultiPublish("kept", slices.Repeat([][]byte{[]byte("x")}, 5000))
		r.settle()
	}
	c := r.consumer("traffic", "ch", 100)
	var before, after runtime.MemStats
	for r.points[step.PointBodyMoved] == 0 { // The first round lists all messages.
		runtime.ReadMemStats(&before)
		p.publish("traffic", strings.Repeat("x", 50_000))
		finishAll(c)
	}
	runtime.ReadMemStats(&after)
	if got := r.points[step.PointBodyMoved]; got != messages {
		t.Fatalf("%d messages were moved", got)
	}
	// It is about 1,100 bytes with one scan, and 39,000 with a scan for each round.
	if each := (after.TotalAlloc - before.TotalAlloc) / messages; each > 5000 {
		t.Errorf("to move a message takes %d bytes", each)
	}
}

// Compaction moves the remaining messages even if traffic stops in the middle.
func TestMovesGoOnWithoutTraffic(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 16 << 10})
	r.consumer("kept", "slow", 0).hangUp()
	p := r.dial()
	const messages = 192 // several rounds of compaction
	p.MultiPublish("kept", slices.Repeat([][]byte{[]byte("kept")}, messages))
	c := r.consumer("traffic", "ch", 100)
	for r.points[step.PointBodyMoved] == 0 {
		p.publish("traffic", strings.Repeat("x", 1000))
		finishAll(c)
	}
	r.pass(second)
	if got := r.points[step.PointBodyMoved]; got != messages {
		t.Errorf("%d of %d messages were moved", got, messages)
	}
}

// A deferred message keeps its deferral when compaction moves it.
func TestDeferredMessageMoves(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	c := r.consumer("kept", "ch", 0)
	c.DeferredPublish("kept", 600_000, []byte("late"))
	r.settle()
	r.traffic(8)
	r.restart()
	r.traffic(8)
	if r.points[step.PointBodyMoved] < 2 {
		t.Fatal("it was not moved: nothing was tested")
	}
	if got := r.bodies("kept", "ch"); len(got) > 0 {
		t.Errorf("it comes early: %q", got)
	}
	r.pass(600 * second)
	if got := r.bodies("kept", "ch"); !slices.Equal(got, []string{"late"}) {
		t.Errorf("there are %q", got)
	}
}

// Compaction does not move a large backlog.
func TestBacklogIsNotMoved(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	r.consumer("t", "slow", 0).hangUp()
	p := r.dial()
	for range 200 {
		p.publish("t", strings.Repeat("x", 100))
	}
	r.pass(second)
	if n := len(r.disk); n <= moveFiles+2 || r.points[step.PointBodyMoved] > 0 {
		t.Errorf("%d files, %d messages moved", n, r.points[step.PointBodyMoved])
	}
}

// A power loss at any step of a compaction neither loses nor duplicates a message.
func TestPowerLossDuringMoves(t *testing.T) {
	const stories = 3000
	for stop := 0; stop < stories; stop += testsize.Pick(17, 3) {
		r := newRig(t, step.Config{FileSize: 4 << 10})
		r.consumer("kept", "slow", 0).hangUp()
		var want []string
		for i := range 4 {
			want = append(want, fmt.Sprintf("%d %s", i, strings.Repeat("k", 50)))
		}
		r.dial().publish("kept", want...)
		r.evictBodies()
		c, p := r.consumer("t", "ch", 100), r.dial()
		for n := 0; n < stop && r.points[step.PointBodyMoved] < 9; n++ {
			if !r.work() {
				finishAll(c)
				p.Publish("t", []byte(strings.Repeat("x", 300)))
			}
		}
		over := r.points[step.PointBodyMoved] >= 9
		r.powerLoss(func(size int) int { return size / 2 })
		r.start()
		if got := r.bodies("kept", "slow"); !slices.Equal(got, want) {
			t.Fatalf("stopped at %d: there are %q", stop, got)
		}
		if over {
			return
		}
	}
	t.Fatalf("the story does not end within %d steps", stories)
}

// Compaction may move a message while it is being read for delivery, so the read may return
// garbage. The message is then read again from its new position.
func TestMoveDuringRead(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	r.consumer("kept", "ch", 0).hangUp()
	r.dial().publish("kept", "kept")
	r.evictBodies()
	late := r.consumer("kept", "ch", 0)
	late.Ready(1)
	for len(r.reads) == 0 {
		r.work()
	}
	held := r.reads[0]
	r.reads = nil
	for r.points[step.PointBodyMoved] == 0 || slices.Sorted(maps.Keys(r.disk))[0] <= held.File {
		r.traffic(1)
	}
	r.step(step.Event{Kind: step.EvRead, Token: held.Token, Data: bytes.Repeat([]byte{0xee}, int(held.N))})
	r.settle()
	late.want("kept/1")
}

// A moved message is not read from its new position before it has been written there.
func TestReadDuringMove(t *testing.T) {
	testsize.Large(t)
	for stop := 0; ; stop++ {
		r := newRig(t, step.Config{FileSize: 4 << 10})
		r.readsFirst = true
		r.consumer("kept", "ch", 0).hangUp()
		r.dial().publish("kept", "kept")
		c, p := r.consumer("t", "ch", 100), r.dial()
		for len(r.core.writer.Files) < moveFiles {
			p.publish("t", strings.Repeat("x", 300))
			finishAll(c)
		}
		r.evictBodies()
		for n := 0; n < stop && r.points[step.PointBodyMoved] == 0; n++ {
			if !r.work() {
				finishAll(c)
				p.Publish("t", []byte(strings.Repeat("x", 300)))
			}
		}
		over := r.points[step.PointBodyMoved] > 0
		r.evictBodies()
		r.consumer("kept", "ch", 1).want("kept/1")
		if over {
			return
		}
	}
}

// A message that compaction cannot read keeps its file alive, and is retried with the next
// file.
func TestUnreadableMessageStays(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	r.consumer("kept", "ch", 0).hangUp()
	r.dial().publish("kept", "kept")
	r.evictBodies()
	healthy := bytes.Clone(r.disk[1].cached)
	at := bytes.Index(healthy, []byte("kept\x00"))
	for i := bytes.LastIndex(healthy, []byte("kept")); i >= at; i-- {
		if healthy[i] == 'k' {
			r.disk[1].cached[i] ^= 1
			break
		}
	}
	r.traffic(8)
	if slices.Sorted(maps.Keys(r.disk))[0] != 1 || r.points[step.PointBodyMoved] > 0 {
		t.Fatalf("files %v, %d moved", slices.Sorted(maps.Keys(r.disk)), r.points[step.PointBodyMoved])
	}
	r.disk[1].cached = healthy
	r.traffic(2)
	if slices.Sorted(maps.Keys(r.disk))[0] == 1 {
		t.Errorf("files %v", slices.Sorted(maps.Keys(r.disk)))
	}
	if got := r.bodies("kept", "ch"); !slices.Equal(got, []string{"kept"}) {
		t.Errorf("there are %q", got)
	}
}

// A permanently unreadable message does not keep all journal files alive forever.
// Compaction moves it in its damaged form, and recovery never mistakes it for an intact
// message.
func TestUnreadableMessageKeepsNoFilesForEver(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	r.consumer("kept", "ch", 0).hangUp()
	r.dial().publish("kept", "lost", "kept")
	r.evictBodies()
	r.badRead = func(_ uint64, _ int64, data []byte) bool {
		return len(data) < 1000 && bytes.Contains(data, []byte("lost"))
	}
	for range 4 {
		r.traffic(10)
		r.pass(1000 * second)
	}
	if n := len(r.disk); n > 12 {
		t.Errorf("%d files are kept", n)
	}
	r.restart()
	wantBodies(t, finishAll(r.consumer("kept", "ch", 10)), "kept")
}

// Messages that arrived with a snapshot are compacted like any others, and the node can
// restart after their original file is gone.
func TestMessagesOfASnapshotMove(t *testing.T) {
	c := newCluster(t, 3, step.Config{LogBytes: 2 << 10, FileSize: 8 << 10})
	lead := c.leader(1)
	away := c.other(lead)
	c.consumer(lead, 0).hangUp()
	c.publish(lead, "OK", "kept")
	c.kill(away)
	// These bodies fill a file before the snapshot record is written, and keep the
	// snapshot's file alive.
	for range 60 {
		c.publish(lead, "OK", strings.Repeat("k", 150))
	}
	c.start(away)
	c.pass(3 * second)
	r := c.nodes[away]
	if r.points[step.PointSnapshotInstalled] == 0 {
		t.Fatal("no snapshot was installed")
	}
	snapshot := r.core.writer.Current().Seq
	if m, _ := r.core.Group(1).Partitions[0].Messages.At(0); m.Where.File >= snapshot {
		t.Fatalf("the message is in file %d, and the snapshot in %d", m.Where.File, snapshot)
	}
	// Stop the cluster as soon as the message's original file is gone.
	c.over = func() bool { return r.disk[1] == nil }
	late := c.consumer(lead, 100)
	for i := 0; !c.over(); i++ {
		if i == 100 {
			t.Fatalf("nothing is moved: %d files, %d bytes needed", len(r.core.writer.Files), r.core.writer.Needed)
		}
		late.r.dial().Publish("t", []byte(strings.Repeat("x", 1000)))
		c.pass(100 * step.Millisecond)
		for _, d := range late.deliveries() {
			if d.Body[0] != 'k' {
				late.Finish(d.ID)
			}
		}
		c.pass(100 * step.Millisecond)
	}
	if r.disk[snapshot] == nil {
		t.Fatalf("the files are %v, the snapshot was in %d", slices.Sorted(maps.Keys(r.disk)), snapshot)
	}
	c.over = nil
	c.kill(away)
	r = c.start(away)
	c.pass(3 * second)
	m, stored := r.core.Group(1).Partitions[0].Messages.At(0)
	if !stored || m.Corrupt || m.Size != 4 {
		t.Fatalf("the message is %+v", m)
	}
	reply := r.request(step.Request{Kind: step.ReqRead, Topic: "t", Count: 1})
	if len(reply.Read) != 1 || string(reply.Read[0].Body) != "kept" {
		t.Errorf("it reads %+v", reply.Read)
	}
}
