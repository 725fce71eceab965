package state

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"pestle/broker/index"
	"pestle/broker/internal/policy"
	"pestle/broker/journal"

	"github.com/google/go-cmp/cmp"
)

type encoder interface{ Encode() []byte }

// runOf is the messages of one publish command, with their header.
type runOf struct {
	Run
	messages []Content
}

// runsOf encodes publish commands as one entry for partition 1, with timestamp 5, in the
// format of feature level 2.
type runsOf []runOf

func (runs runsOf) Encode() []byte {
	dst := PublishHead(Level2, 1, 0)
	Stamp(KindPublish, dst, 5)
	for _, r := range runs {
		r.Count = uint64(len(r.messages))
		dst = r.Append(dst)
		for _, m := range r.messages {
			stored, sum := m.Seal()
			dst = AppendStored(dst, stored, sum)
		}
	}
	return dst
}

func plain(bodies ...string) (list []Content) {
	for _, b := range bodies {
		list = append(list, Content{Body: []byte(b)})
	}
	return list
}

func keyed(key, body string) Content { return Content{Key: []byte(key), Body: []byte(body)} }

// level2Entries returns an example of every entry that feature level 2 introduced, with its
// encoding, which must never change.
func level2Entries() []struct {
	kind  uint8
	entry encoder
	hex   string
} {
	stored, sum := keyed("k", "v").Seal()
	return []struct {
		kind  uint8
		entry encoder
		hex   string
	}{
		{KindLevel, LevelRaise{2}, "05 02"},
		{KindTopicCreate, PartitionedCreate{"p", []uint32{1, 2}}, "05 0170 02 01 02"},
		{KindSetting, Setting{1, 1, "paused", []byte{ControlResume}, 3}, "05 01 01 06706175736564 0104 03"},
		{KindSeek, Seek{Partition: 1, Channel: 1, Offset: 300, Level: Level2}, "05 01 01 00 ac02"},
		{KindDeadLetter, DeadLetter{5, 1, 1, 0, 2, 3, 2, stored, sum}, "05 0500000000000000 01 01 00 02 03 02 05 a4f6f2a9 f501016b76"},
		{KindRedrive, Redrive{5, 2, 0, 3, []Header{{Name: []byte("n"), Value: []byte("v")}}, 1, 1, stored, sum, Level2}, "05 0500000000000000 02 00 03 01 01 01 016e 0176 05 a4f6f2a9 f501016b76"},
		{KindDeadLetterTopic, DeadLetterTopic{1, 2}, "05 01 02"},
		{KindPublish, runsOf{{Run{}, plain("a")}, {Run{Delay: 300, Sequence: Sequence{"p", 1, 7}}, []Content{keyed("k", "v")}}},
			"05 0500000000000000 01  00 01 01 3043d0c1 61  03 ac02 0170 01 07 01 05 a4f6f2a9 f501016b76"},
		{KindLedger, Ledger{Level: Level2, Partition: 1, Channel: 1, AsOf: 9, Watermark: 3, Failures: []Failures{{1, 2, 8}}, Expired: []Span{{2, 3}}},
			"05 01 01 09 03 00 00 00  00 01 010208 01 0201"},
	}
}

func TestLevel2EntryEncoding(t *testing.T) {
	for _, test := range level2Entries() {
		payload := test.entry.Encode()
		if got, want := fmt.Sprintf("%x", payload), strings.ReplaceAll(test.hex, " ", ""); got != want {
			t.Errorf("%T is %s, want %s", test.entry, got, want)
		}
		group := uint32(1)
		if isMetadataKind(test.kind) {
			group = 0
		}
		if err := CheckEntry(group, test.kind, payload, 300); err != nil {
			t.Errorf("%T: %v", test.entry, err)
		}
		if err := CheckEntry(group, test.kind, payload[:len(payload)-1], 300); err == nil {
			t.Errorf("%T is accepted without its last byte", test.entry)
		}
	}
}

// fixture is a data group with partitions 1 and 2. Partition 1 has the channels 1 and 2 and
// the messages 0 to 4.
type fixture struct {
	*Group
	t testing.TB
}

func newFixture(t testing.TB) fixture {
	f := fixture{&Group{Keep: Nowhere{}}, t}
	f.do(KindPartitionOpen, PartitionOpen{1, "t"})
	f.do(KindPartitionOpen, PartitionOpen{2, "dead"})
	f.do(KindChannelOpen, ChannelOpen{1, 1, "a"})
	f.do(KindChannelOpen, ChannelOpen{1, 2, "b"})
	f.do(KindPublish, publishOf{Partition: 1, bodies: []string{"0", "1", "2", "3", "4"}})
	return f
}

// do applies an entry, and checks that the resulting state survives a checkpoint.
func (f fixture) do(kind uint8, e encoder) Applied {
	f.t.Helper()
	done, err := f.Apply(kind, e.Encode(), journal.Position{File: 1})
	if err != nil {
		f.t.Fatal(err)
	}
	f.checkCheckpoint()
	return done
}

func (f fixture) checkCheckpoint() {
	f.t.Helper()
	loaded, err := LoadGroup(f.Checkpoint(), Nowhere{})
	if err != nil {
		f.t.Fatal(err)
	}
	for _, p := range f.Partitions {
		loaded.Partition(p.ID).Messages = p.Messages
		if p.Lacks() != 0 {
			f.t.Fatalf("partition %d lacks %d messages that it needs", p.ID, p.Lacks())
		}
	}
	if loaded.Sum(nil) != f.Sum(nil) {
		f.t.Fatalf("checkpoint %x loses state", f.Checkpoint())
	}
}

func (f fixture) wantWaiting(channel uint32, want string) {
	f.t.Helper()
	p, got := f.Partition(1), ""
	for o := range p.Next {
		if p.Channel(channel).Unfinished(o) {
			got += fmt.Sprint(o)
		}
	}
	if got != want {
		f.t.Errorf("channel %d waits for %q, want %q", channel, got, want)
	}
}

func TestLateOrRepeatedLedgerIsHarmless(t *testing.T) {
	for _, level := range []Level{Level1, Level2} {
		f := newFixture(t)
		first := Ledger{Level: level, Partition: 1, Channel: 1, AsOf: 9, Watermark: 5, Finished: []Span{{1, 2}, {3, 4}}}
		if f.do(KindLedger, first); f.Anomaly != "" {
			t.Errorf("a timely entry is reported: %s", f.Anomaly)
		}
		f.do(KindLedger, first)
		f.wantWaiting(1, "024")
		f.do(KindLedger, Ledger{
			Level: level, Partition: 1, Channel: 1, AsOf: 7, Watermark: 4,
			Finished: []Span{{0, 4}}, Attempts: []Attempts{{1, 2}}, Due: []DueTime{{3, 8}},
		})
		f.wantWaiting(1, "4")
		if ch := f.Partition(1).Channel(1); ch.Watermark != 5 || ch.AsOf != 9 || ch.Attempts.Len()+ch.Due.Len() > 0 {
			t.Errorf("a late entry changed the channel: %+v", ch)
		}
		if !strings.Contains(f.Anomaly, "finished twice") {
			t.Errorf("the anomaly is %q", f.Anomaly)
		}
		if want := VersionOf(level); f.Checkpoint()[0] != want {
			t.Errorf("the checkpoint has version %d, want %d", f.Checkpoint()[0], want)
		}
	}
}

func TestSeekStartsAnEpoch(t *testing.T) {
	f := newFixture(t)
	finish := Ledger{Level: Level2, Partition: 1, Channel: 1, Watermark: 4, Finished: []Span{{0, 4}}}
	f.do(KindLedger, finish)
	f.do(KindLedger, Ledger{Partition: 1, Channel: 2, Watermark: 3, Finished: []Span{{2, 3}}})
	f.do(KindSeek, Seek{Partition: 1, Channel: 1, Epoch: 0, Offset: 1})
	f.wantWaiting(1, "134") // Message 2 was discarded.
	f.do(KindLedger, finish)
	f.do(KindSeek, Seek{Partition: 1, Channel: 1, Epoch: 0, Offset: 4})
	f.wantWaiting(1, "134")
	f.do(KindSeek, Seek{Partition: 1, Channel: 1, Epoch: 1, Offset: math.MaxUint64})
	f.wantWaiting(1, "")
}

func TestDeadLetterMovesAMessageOnce(t *testing.T) {
	f := newFixture(t)
	f.do(KindLedger, Ledger{Level: Level2, Partition: 1, Channel: 1, Watermark: 3, Failures: []Failures{{2, 5, 1}}, Expired: []Span{{0, 1}}})
	e := DeadLetter{LogTime: 9, Partition: 1, Channel: 1, Offset: 2, Target: 3}
	e.Stored, e.Sum = Content{Headers: []Header{{Name: []byte("origin"), Value: []byte("t")}}, Body: []byte("2")}.Seal()
	f.do(KindDeadLetter, e)
	f.wantWaiting(1, "1234") // Nothing changed, because the dead-letter partition does not exist.
	e.Target = 2
	f.do(KindDeadLetter, e)
	f.do(KindDeadLetter, e)
	f.wantWaiting(1, "134")
	ch, dead := f.Partition(1).Channel(1), f.Partition(2)
	m, _ := dead.Messages.At(0)
	if dead.Next != 1 || dead.Bytes != 1 || !m.Matches(e.Encode()[m.Where.Offset:]) || ch.Dead != 1 || ch.Expired != 1 || ch.Failures.Len() != 0 {
		t.Errorf("channel %+v, target %+v, message %+v", ch, dead, m)
	}
}

func TestIdempotentRunsAreStoredOnce(t *testing.T) {
	f := newFixture(t)
	run := func(epoch uint32, first uint64, bodies ...string) runOf {
		return runOf{Run{Sequence: Sequence{"p", epoch, first}}, plain(bodies...)}
	}
	done := f.do(KindPublish, runsOf{run(1, 0, "a", "b"), run(1, 0, "a", "b"), run(1, 3, "d"), run(1, 2, "c"), run(2, 0, "e"), run(1, 3, "d")})
	want := []Skipped{{1, 2, Duplicate, 5, 2}, {2, 1, OutOfOrder, 0, 0}, {5, 1, Fenced, 0, 0}}
	if diff := cmp.Diff(want, done.Skipped); diff != "" || done.Partition.Next != 9 {
		t.Errorf("next offset %d, want 9; skipped (-want +got):\n%s", done.Partition.Next, diff)
	}
	var many runsOf
	for i := range MaxProducers + producerStride {
		many = append(many, runOf{Run{Sequence: Sequence{Producer: fmt.Sprint(i)}}, plain("x")})
	}
	f.do(KindPublish, many)
	done = f.do(KindPublish, runsOf{run(2, 0, "e"), many[len(many)-1]})
	if n := done.Partition.keys.count; n > MaxProducers || len(done.Skipped) != 1 || done.Skipped[0].Run != 1 {
		t.Errorf("%d producers are remembered, and skipped are %+v; want only the recent one skipped", n, done.Skipped)
	}
}

func TestEachRunHasItsOwnDelay(t *testing.T) {
	f := newFixture(t)
	done := f.do(KindPublish, runsOf{{Run{}, plain("now")}, {Run{Delay: 7}, plain("later")}})
	now, _ := done.Partition.Messages.At(5)
	later, _ := done.Partition.Messages.At(6)
	if now.Due != 0 || later.Due != 12 || !done.Deferred {
		t.Errorf("due times %d and %d, deferred %t", now.Due, later.Due, done.Deferred)
	}
}

func TestFullPartitionRefusesAPublish(t *testing.T) {
	g := newFixture(t)
	g.Partition(1).Next = MaxOffset
	if done, err := g.Apply(KindPublish, runsOf{{Run{}, plain("a")}}.Encode(), journal.Position{}); err != nil || !done.Full {
		t.Errorf("got %+v, %v", done, err)
	}
}

func TestSettingsAreDeletedWithTheirOwner(t *testing.T) {
	f := newFixture(t)
	const name = policy.ProgressName
	value := func(n uint64) []byte { return policy.Progress{End: n}.Encode() }
	for _, e := range []Setting{{1, 2, name, value(1), 1}, {1, 2, name, value(2), 2}, {1, 2, name, value(3), 1}, {1, 0, name, value(4), 1}, {1, 9, name, value(5), 1}, {0, 0, name, value(6), 0}} {
		f.do(KindSetting, e)
	}
	if len(f.Settings) != 3 || !bytes.Equal(f.Settings.Get(1, 2, name), value(2)) {
		t.Errorf("settings: %+v", f.Settings)
	}
	f.do(KindChannelClose, ChannelClose{1, 2})
	f.do(KindSetting, Setting{Name: name})
	if len(f.Settings) != 1 || f.Settings.Get(1, 2, name) != nil {
		t.Errorf("settings: %+v", f.Settings)
	}
}

func TestMetadataAtLevel2(t *testing.T) {
	m := NewMetadata()
	m.Groups = 2
	create := PartitionedCreate{"p", []uint32{2, 1, 2}}
	if _, err := m.Apply(KindTopicCreate, create.Encode()); err == nil || m.Checkpoint()[0] != Version {
		t.Error("level 1 metadata accepts a level 2 entry")
	}
	for _, e := range []struct {
		kind uint8
		encoder
	}{
		{KindLevel, LevelRaise{2}}, {KindTopicCreate, create}, {KindTopicCreate, PartitionedCreate{"no such group", []uint32{3}}},
		{KindSetting, Setting{1, 0, "retention", Retention{MaxAge: 24}.Encode(), 0}},
	} {
		if _, err := m.Apply(e.kind, e.Encode()); err != nil {
			t.Fatal(err)
		}
	}
	loaded, err := LoadMetadata(m.Checkpoint())
	if err != nil {
		t.Fatal(err)
	}
	want := []*Topic{{Name: "p", Partition: 1, Group: 2, Others: []Placement{{2, 1}, {3, 2}}}}
	if diff := cmp.Diff(want, loaded.Topics, cmp.AllowUnexported(Topic{})); diff != "" || loaded.Sum() != m.Sum() || loaded.Dropped(&Partition{ID: 3, Topic: "p"}) {
		t.Errorf("topics (-want +got):\n%s", diff)
	}
	if _, err := m.Apply(KindDelete, Deletion{Partition: 1}.Encode()); err != nil || len(m.Settings) != 0 {
		t.Errorf("settings of a deleted topic: %+v", m.Settings)
	}
}

func TestCheckpointSectionsThatAreRefused(t *testing.T) {
	rest := []byte{0, 0} // the group's clock and its partition count
	for want, head := range map[string][]byte{
		"section 9: unknown tag":       {Version2, tagLevel, 1, 2, 9, 1, 0, 0},
		"section 1 is out of order":    {Version2, tagLevel, 1, 2, tagLevel, 1, 2, 0},
		"the feature level is missing": {Version2, 0},
		"partition 7 does not exist":   {Version2, tagLevel, 1, 2, tagChannels, 1, 7, 0},
		"it needs feature level 6":     {Version2, tagLevel, 1, 6, 0},
	} {
		_, err := LoadGroup(append(head, rest...), nil)
		if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, ErrNewer) != strings.Contains(want, "needs") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// Any message survives encoding and decoding, including a plain body that looks like the
// encoding of a message with a key or headers.
func FuzzEnvelope(f *testing.F) {
	f.Add([]byte("key"), []byte("body"), int64(-1), uint8(0xff))
	f.Add([]byte{}, []byte{index.EnvelopeMagic, hasKey, 1, 'k', 'v'}, int64(0), uint8(0))
	f.Fuzz(func(t *testing.T, key, body []byte, time int64, fields uint8) {
		c := Content{Time: time, Body: append([]byte{}, body...)}
		if fields&1 != 0 {
			c.Key = append([]byte{}, key...)
		}
		for range fields >> 6 {
			c.Headers = append(c.Headers, Header{Name: append([]byte{}, key...), Value: c.Body})
		}
		if fields&2 != 0 {
			c.Body = nil
		}
		stored, sum := c.Seal()
		if diff := cmp.Diff(c, Open(stored, sum)); diff != "" || !index.Intact(stored, sum) || !bytes.Equal(BodyOf(stored, sum), c.Body) {
			t.Errorf("(-sealed +opened):\n%s", diff)
		}
		Open(body, index.EnvelopeSum(body)) // Malformed input with a valid checksum must not panic.
	})
}

// An entry that passes the leader's validation can be applied, and the resulting state
// survives a checkpoint. The only exception is a delivery progress entry about offsets that
// do not exist.
func FuzzCheckedEntriesApply(f *testing.F) {
	for _, e := range level2Entries() {
		f.Add(e.kind, e.entry.Encode())
	}
	f.Fuzz(func(t *testing.T, kind uint8, in []byte) {
		m := NewMetadata()
		m.Groups, m.Level = 2, MaxLevel
		if CheckEntry(0, kind, in, math.MaxInt64) == nil {
			if _, err := m.Apply(kind, in); err != nil {
				t.Fatal(err)
			}
			if loaded, err := LoadMetadata(m.Checkpoint()); err != nil || loaded.Sum() != m.Sum() {
				t.Fatalf("checkpoint %x loses state: %v", m.Checkpoint(), err)
			}
		}
		if g := newFixture(t); CheckEntry(1, kind, in, math.MaxInt64) == nil {
			if _, err := g.Apply(kind, in, journal.Position{File: 1}); err != nil && kind != KindLedger {
				t.Fatal(err)
			}
			g.checkCheckpoint()
		}
	})
}

// Whatever loads as a checkpoint is stable when it is encoded and loaded again.
func FuzzCheckpoints(f *testing.F) {
	g, m := newFixture(f), NewMetadata()
	m.Groups = 2
	for _, e := range level2Entries() {
		_, _ = g.Apply(e.kind, e.entry.Encode(), journal.Position{File: 1}) // each entry is valid for either the data group or the metadata, so one call fails
		_, _ = m.Apply(e.kind, e.entry.Encode())
		f.Add(g.Checkpoint())
		f.Add(m.Checkpoint())
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		if g, err := LoadGroup(in, Nowhere{}); err == nil && !reloads(g.Checkpoint()) {
			t.Errorf("group checkpoint %x is not stable", in)
		}
		if m, err := LoadMetadata(in); err == nil {
			if again, err := LoadMetadata(m.Checkpoint()); err != nil || again.Sum() != m.Sum() {
				t.Errorf("metadata checkpoint %x is not stable: %v", in, err)
			}
		}
	})
}

// Release 0.2.0 could commit a publish whose delay overflows the due time, and then never
// started again. Such an entry must now be applied, with the due time capped.
func TestCommittedOverflowIsSaturated(t *testing.T) {
	e := publishOf{Partition: 1, LogTime: 1.8e18, delay: 9e18, bodies: []string{"x"}}
	if err := CheckEntry(1, KindPublish, e.Encode(), math.MaxInt64); err == nil {
		t.Error("a leader would propose the entry")
	}
	if m, _ := newFixture(t).do(KindPublish, e).Partition.Messages.At(5); m.Due != latestDue {
		t.Errorf("the message is due at %d", m.Due)
	}
}
