package core

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"pestle/broker/index"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

// A power loss may leave the newest file torn and the file after it empty. A crash while
// recovery removes them leaves no gap in the journal.
func TestCrashWhileEmptyFilesAreRemoved(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	p := r.dial()
	for r.core.writer.Current().Seq < 2 {
		p.publish("t", strings.Repeat("x", 100))
	}
	r.kill()
	clear(r.disk[2].cached[100:]) // Tear the file's first batch.
	r.disk[3] = &diskFile{cached: make([]byte, 4<<10)}
	for first := true; ; first = false {
		if err := r.tryStart(); err != nil {
			t.Fatalf("the node does not start again: %v", err)
		}
		if len(r.changes) == 0 || r.changes[0].Kind != step.FxRemove {
			if first {
				t.Fatalf("nothing is removed: %+v", r.changes)
			}
			break
		}
		r.work() // Perform one removal, then crash again.
		r.kill()
	}
	r.settle()
	r.dial().publish("t", "goes on")
}

// An idle journal appends an empty batch, which proves that the last real batch was synced.
// This also works if that batch fills its file or made the file grow.
func TestLastBatchIsProtectedAtTheEndOfAFile(t *testing.T) {
	for name, size := range map[string]func(r *rig) int{
		"the file is full": func(r *rig) int {
			room, n := r.core.writer.Room(), 0
			for publishSize(n+1) <= room {
				n++
			}
			return n
		},
		"the file has grown": func(*rig) int { return 10_000 },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, step.Config{FileSize: 4 << 10})
			p := r.dial()
			p.publish("t", "a")
			body := strings.Repeat("x", size(r))
			w := r.core.writer
			if publishSize(len(body)) <= w.Room() {
				p.publish("t", body)
			} else { // Only an entry that needs no admission makes a file grow.
				head := state.PublishHead(state.Level2, r.core.Meta.ByName["t"].Partition, 0)
				payload := state.AppendMessage(state.Run{Count: 1}.Append(head), []byte(body))
				r.core.consensus.Propose(proposal.Proposal{Group: 1, Kind: state.KindPublish, Payload: payload, Essential: true})
				r.step(step.Event{Kind: step.EvTimer})
				r.settle()
			}
			if left := w.Current().Size - w.At; left > 2*journal.MarkSize {
				t.Fatalf("%d bytes are left in the file", left)
			}
			r.pass(second)
			r.kill()
			r.disk[w.Current().Seq].cached[w.At-journal.MarkSize-100] ^= 1
			if err := r.tryStart(); err == nil {
				t.Error("the node starts though the last batch has rotted")
			}
		})
	}
}

// Disks usually corrupt a whole sector rather than a bit. Damage to the last batch is
// detected even if the empty batch after it is in the same sector.
func TestLastBatchIsProtectedWhenItsMarkIsDamagedWithIt(t *testing.T) {
	for _, sector := range []int64{512, 4096} {
		r := newRig(t, step.Config{})
		r.dial().publish("t", "a", strings.Repeat("x", 5000))
		r.pass(3 * second)
		r.kill()
		f, at := r.disk[1], r.core.writer.At-journal.MarkSize
		clear(f.cached[at-at%sector:][:sector])
		if err := r.tryStart(); err == nil {
			t.Errorf("the node starts though %d bytes have rotted, and what was acknowledged is gone: %q", sector, r.logs)
		}
	}
}

// A file whose messages are all finished may wait a long time to be recycled. Damage in
// such a file loses nothing and does not prevent a start.
func TestDamageWhereNothingIsNeededStopsNobody(t *testing.T) {
	for _, finished := range []bool{false, true} {
		r := newRig(t, step.Config{FileSize: 16 << 10})
		p, cl := r.dial(), r.consumer("t", "ch", 100)
		fill := func(until func() bool) {
			for !until() {
				p.publish("t", strings.Repeat("x", 2500)) // Too few messages to need an on-disk index, so all files have the same size.
			}
		}
		fill(func() bool { return r.core.writer.Current().Seq == 2 })
		finishAll(cl) // The first file is smaller than the others and is never recycled.
		r.pass(second)
		fill(func() bool { return r.core.writer.Current().Seq == 3 && r.disk[4] != nil })
		if finished {
			finishAll(cl)
		}
		r.pass(second)
		if len(r.disk) != 3 || r.disk[2] == nil {
			t.Fatalf("there are other files: %v", r.files())
		}
		r.kill()
		r.disk[2].cached[12<<10] ^= 1
		if err := r.tryStart(); (err == nil) != finished {
			t.Fatalf("all that is in the damaged file is finished: %t; the node says %v", finished, err)
		}
		if !finished {
			continue
		}
		r.settle()
		r.dial().publish("t", "goes on")
		wantBodies(t, finishAll(r.consumer("t", "ch", 1)), "goes on")
		if !r.logged("skipped damaged journal files") {
			t.Errorf("nobody is told: %q", r.logs)
		}
	}
}

// publishSize returns the size of the journal record for one message of n bytes.
func publishSize(n int) int64 {
	e := state.AppendMessage(state.Run{Count: 1}.Append(state.PublishHead(state.Level2, 1, 0)), make([]byte, n))
	origin := replica.Origin{Node: 1, Life: 1, Ticket: 1}
	return journal.RecordSize(len(replica.EncodeEntry(state.KindPublish, origin, e)) - 1)
}

// Repeated restarts do not fill the journal, because files that hold only election records
// are removed.
func TestRestartsDoNotFillTheJournal(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	r.dial().publish("t", "a")
	finishAll(r.consumer("t", "ch", 1))
	r.pass(second)
	for range 50 {
		r.restart()
		r.pass(second)
	}
	if n := len(r.disk); n > 3 {
		t.Errorf("%d journal files are left after 50 restarts", n)
	}
	if now := r.core.writer.Current().Seq; now < 5 {
		t.Errorf("50 restarts took %d files: nothing was tested", now)
	}
}

// A publish response does not wait for the next journal file, which is created concurrently
// with the syncs.
func TestNextFileIsMadeBesideTheSyncs(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	p := r.dial()
	p.publish("t", strings.Repeat("x", 1000))
	p.Publish("t", []byte(strings.Repeat("x", 1000)))
	making := func(e step.Effect) bool { return e.Kind == step.FxCreate }
	for !slices.ContainsFunc(r.changes, making) {
		r.work()
	}
	file := r.changes[slices.IndexFunc(r.changes, making)]
	r.changes = slices.DeleteFunc(r.changes, making)
	p.want("OK")
	p.publish("t", "another")
	r.changes = append(r.changes, file)
	p.publish("t", strings.Repeat("x", 1000), strings.Repeat("x", 1000))
}

// A preallocated file is kept across a restart, because a full disk may not grant the space
// again. A file that is too short counts as half created, and one that was written to
// counts as torn.
func TestFileMadeAheadIsKept(t *testing.T) {
	for name, test := range map[string]struct {
		change func(f *diskFile)
		kept   bool
	}{
		"as it was made":  {func(*diskFile) {}, true},
		"with its header": {func(f *diskFile) { copy(f.cached, journal.AppendFileHeader(nil, 2, 17)) }, true},
		"half made":       {func(f *diskFile) { f.cached = f.cached[:1000] }, false},
		"torn":            {func(f *diskFile) { copy(f.cached, journal.AppendFileHeader(nil, 2, 17)); f.cached[200] = 1 }, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, step.Config{FileSize: 4 << 10, Salt: 42})
			p := r.dial()
			for len(r.disk) < 2 {
				p.publish("t", strings.Repeat("x", 100))
			}
			r.kill()
			test.change(r.disk[2])
			r.noRoom = true
			r.start()
			p = r.dial()
			var answers []string
			for range 50 {
				p.Publish("t", []byte(strings.Repeat("x", 100)))
				answers = append(answers, p.got()...)
			}
			if now := r.core.writer.Current().Seq; now == 2 != test.kept {
				t.Errorf("the node writes to file %d; answers: %q", now, answers)
			}
			r.noRoom = false
			r.restart()
		})
	}
}

// A graceful stop completes even if the disk has no room to record finished messages. Those
// messages are delivered again after the restart.
func TestGracefulStopOnAFullDisk(t *testing.T) {
	for _, durability := range []step.Durability{step.Fsync, step.Memory} {
		r := newRig(t, step.Config{FileSize: 4 << 10, Durability: durability})
		c := r.consumer("t", "ch", 1)
		p := r.dial()
		p.publish("t", "a")
		r.noRoom = true
		for range 100 { // Use up the reserved space.
			r.request(step.Request{Kind: step.ReqResume, Topic: "t", Channel: "ch"})
		}
		finishAll(c)
		r.pass(second)
		if r.core.consensus.Unfinished() == 0 {
			t.Fatal("there is room for every entry")
		}
		p.Publish("t", []byte("refused"))
		r.talk()
		r.step(step.Event{Kind: step.EvStop})
		r.pass(10 * second)
		if !r.stopped || !r.logged("stopping with uncommitted entries") {
			t.Fatalf("stopped: %v, logs: %q", r.stopped, r.logs)
		}
		r.noRoom = false
		r.restart()
		wantBodies(t, finishAll(r.consumer("t", "ch", 10)), "a")
	}
}

// A journal file normally starts with an index of the previous file's messages. The index
// is omitted if it would be as large as the messages. Otherwise each file would be larger
// than the one before.
func TestFilesOfTinyMessagesDoNotGrow(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 16 << 10})
	r.unlisted = true
	p, all := r.dial(), 0
	for r.core.writer.Current().Seq < 12 {
		p.MultiPublish("t", slices.Repeat([][]byte{{'x'}}, 500))
		p.want("OK")
		all += 500
	}
	for seq, f := range r.disk {
		if len(f.cached) > 3*16<<10 {
			t.Errorf("file %d has %d bytes", seq, len(f.cached))
		}
	}
	r.restart()
	r.consumer("t", "ch", 0)
	if n := int(r.stats("t", "ch").Depth); n != all {
		t.Errorf("%d of %d messages are there after a restart", n, all)
	}
}

// With any damage in a file that recovery does not read in full, the node either has all
// messages or refuses to start. No message is lost silently.
func TestDamagedLists(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	r.consumer("t", "ch", 0)
	p := r.dial()
	for range 40 {
		p.publish("t", strings.Repeat("x", 300), strings.Repeat("y", 30))
	}
	r.pass(second)
	r.kill()
	messages := func() (list []index.Message) {
		p := r.core.Group(r.core.Meta.Topics[0].Group).Partitions[0]
		p.Messages.Each(func(m index.Message) { list = append(list, m) })
		return list
	}
	if err := r.tryStart(); err != nil {
		t.Fatal(err)
	}
	files, all := r.files(), messages()
	started, refused := 0, 0
	for _, f := range files[:len(files)-recentFiles] {
		data := r.disk[f.Number].cached
		for at := 0; at < len(data); at += 11 {
			data[at] ^= 4
			if r.tryStart() != nil {
				refused++
			} else if got := messages(); !reflect.DeepEqual(got, all) {
				t.Fatalf("one bit at %d of file %d: the node starts with other messages than before:\n%+v\nwant\n%+v", at, f.Number, got, all)
			} else {
				started++
			}
			data[at] ^= 4
		}
	}
	if started < 1000 || refused < 30 {
		t.Errorf("%d starts, %d refusals: too little was tried", started, refused)
	}
}

// Recovery detects that a file's on-disk index lacks a message, and then reads every file
// in full.
func TestListThatLacksAMessage(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 4 << 10})
	r.consumer("t", "ch", 0)
	p := r.dial()
	for range 40 {
		p.publish("t", strings.Repeat("x", 300))
	}
	recovery := NewRecovery(r.cfg)
	if err := recovery.Load(r.files(), r.content); err != nil || !recovery.Partly() {
		t.Fatalf("read in part: %t, error %v", recovery.Partly(), err)
	}
	if err := recovery.checkListed(); err != nil {
		t.Error(err)
	}
	recovery.c.Group(recovery.c.Meta.Topics[0].Group).Partitions[0].Messages.Forget(20, 21, nil, nil)
	if recovery.checkListed() == nil {
		t.Error("message 20 is gone, and nobody misses it")
	}
}

// Removing a file needs a record in the current one, which may be full to the last bytes.
func TestIdleNodeRemovesOldFilesHoweverFullTheCurrentOneIs(t *testing.T) {
	testsize.Large(t)
	for size := 1; size < 4<<10; size += 16 {
		r := newRig(t, step.Config{FileSize: 4 << 10})
		p := r.dial()
		for r.core.writer.Current().Seq < 4 {
			p.publish("t", strings.Repeat("x", 500))
		}
		p.publish("t", strings.Repeat("x", size))
		r.request(step.Request{Kind: step.ReqDelete, Topic: "t"})
		r.pass(5 * second)
		if left := r.core.writer.Leftover(); left != "" {
			t.Fatalf("after a last message of %d bytes, %s", size, left)
		}
	}
}
