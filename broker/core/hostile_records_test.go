package core

import (
	"bytes"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"testing"

	"pestle/broker/internal/codec"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/internal/testsize"
)

// savedJournal is the content of a node's journal, file by file.
type savedJournal struct {
	cfg   step.Config
	files []savedFile
}

type savedFile struct {
	seq     uint64
	batches []journal.Batch
}

// sampleJournals returns the journals of a cluster in which one node needed a snapshot.
// Together they contain every kind of record.
func sampleJournals(t testing.TB) (list []savedJournal) {
	c := newCluster(t, 3, step.Config{LogBytes: 2 << 10, FileSize: 8 << 10})
	c.publish(1, "OK", "first")
	lead := c.leader(1)
	away := c.other(lead)
	cl := c.consumer(lead, 3)
	c.kill(away)
	for i := range 20 {
		c.publish(lead, "OK", fmt.Sprint(i, string(make([]byte, 150))))
	}
	c.finishAll(cl)
	c.publish(lead, "OK", "deferred", "and another")
	c.start(away)
	c.pass(3 * second)
	c.publish(lead, "OK", "last")
	if c.nodes[away].points[step.PointSnapshotInstalled] == 0 {
		t.Fatal("no snapshot is in the journal")
	}
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		r := c.nodes[id]
		k, reader := savedJournal{cfg: r.cfg}, journal.Reader{}
		for _, seq := range slices.Sorted(maps.Keys(r.disk)) {
			batches, err := reader.Feed(seq, bytes.Clone(r.disk[seq].cached))
			if err != nil {
				t.Fatal(err)
			}
			k.files = append(k.files, savedFile{seq, batches})
		}
		list = append(list, k)
	}
	return list
}

// records returns the number of records in the journal.
func (k savedJournal) records() (n int) {
	for _, f := range k.files {
		for _, b := range f.batches {
			n += len(b.Records)
		}
	}
	return n
}

// replay recovers from the journal with one record changed. It fails the test on a panic.
func (k savedJournal) replay(t testing.TB, at int, change func(*journal.Record)) (err error) {
	var changed journal.Record
	defer func() {
		if p := recover(); p != nil {
			t.Errorf("record %d of kind %d, group %d, index %d, payload %x: panic: %v\n%s", at, changed.Kind, changed.Group, changed.Index, changed.Payload, p, debug.Stack())
		}
	}()
	r := NewRecovery(k.cfg)
	for _, f := range k.files {
		var batches []journal.Batch
		for _, b := range f.batches {
			b.Records = slices.Clone(b.Records)
			if at >= 0 && at < len(b.Records) {
				x := &b.Records[at]
				x.Payload = bytes.Clone(x.Payload)
				change(x)
				changed = *x
			}
			at -= len(b.Records)
			batches = append(batches, b)
		}
		if err := r.replay(f.seq, 8<<10, batches); err != nil {
			return err
		}
	}
	r.c.consensus.SetClocks()
	r.findMessages()
	return r.c.checkWhole()
}

// Whatever a journal record contains, the node either starts or returns an error.
func TestMalformedRecordsCauseNoPanic(t *testing.T) {
	for _, k := range sampleJournals(t) {
		if err := k.replay(t, -1, nil); err != nil {
			t.Fatalf("the journal as it is: %v", err)
		}
		for at := range k.records() {
			size := 0
			for _, group := range []uint32{0, 1, 2, state.MaxGroups, state.MaxGroups + 1} {
				_ = k.replay(t, at, func(x *journal.Record) { size, x.Group = len(x.Payload), group })
			}
			for kind := range uint8(40) {
				_ = k.replay(t, at, func(x *journal.Record) { x.Kind = kind })
			}
			for _, by := range []uint64{1, 1 << 62, 1<<64 - 1} {
				_ = k.replay(t, at, func(x *journal.Record) { x.Index += by })
				_ = k.replay(t, at, func(x *journal.Record) { x.Term += by })
			}
			stride := 1 + size/testsize.Pick(8, 40)
			for i := 0; i < size; i += stride {
				_ = k.replay(t, at, func(x *journal.Record) { x.Payload = x.Payload[:i] })
				_ = k.replay(t, at, func(x *journal.Record) { x.Payload[i] ^= 1 })
				_ = k.replay(t, at, func(x *journal.Record) { x.Payload[i] = 0xff })
				_ = k.replay(t, at, func(x *journal.Record) { x.Payload[i]++ })
			}
			if t.Failed() {
				return
			}
		}
	}
}

// A hard-state record may follow a snapshot in the journal and still carry an older commit
// index. Recovery must not move the commit index back.
func TestCommitNoteOlderThanASnapshot(t *testing.T) {
	noted := 0
	for _, k := range sampleJournals(t) {
		r := NewRecovery(k.cfg)
		for _, f := range k.files {
			batches := slices.Clone(f.batches)
			for i := range batches {
				records := slices.Clone(batches[i].Records)
				for at := len(records) - 1; at >= 0; at-- {
					x := records[at]
					if x.Kind != state.RecordSnapshot {
						continue
					}
					note := codec.AppendUint(codec.AppendUint(codec.AppendUint([]byte{state.Version}, x.Term), 0), x.Index-1)
					records = slices.Insert(records, at+1, journal.Record{Group: x.Group, Kind: state.RecordHard, Term: x.Term, Payload: note})
					noted++
				}
				batches[i].Records = records
			}
			if err := r.replay(f.seq, 8<<10, batches); err != nil {
				t.Fatal(err)
			}
		}
		for _, s := range r.c.consensus.Replicas {
			if s.Log.Hard.Commit < s.Applied {
				t.Errorf("node %d, group %d: %d entries are applied and %d committed", k.cfg.Node, s.ID, s.Applied, s.Log.Hard.Commit)
			}
		}
	}
	if noted == 0 {
		t.Error("no journal has a snapshot: nothing was tested")
	}
}

func FuzzRecords(f *testing.F) {
	list := sampleJournals(f)
	for n, k := range list {
		at := 0
		for _, file := range k.files {
			for _, b := range file.batches {
				for _, r := range b.Records {
					f.Add(uint8(n), uint16(at), r.Group, r.Kind, r.Index, r.Term, r.Payload)
					at++
				}
			}
		}
	}
	f.Fuzz(func(t *testing.T, n uint8, at uint16, group uint32, kind uint8, index, term uint64, payload []byte) {
		k := list[int(n)%len(list)]
		_ = k.replay(t, int(at)%k.records(), func(x *journal.Record) {
			x.Group, x.Kind, x.Index, x.Term, x.Payload = group, kind, index, term, payload
		})
	})
}
