package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"pestle/broker/index"
	"pestle/broker/journal"

	"github.com/google/go-cmp/cmp"
)

// The encoding of entries must not change, because newer binaries read existing journals.
func TestEntryEncoding(t *testing.T) {
	for _, test := range []struct {
		name  string
		entry interface{ Encode() []byte }
		want  string
	}{
		{"topic-create", TopicCreate{"orders"}, "03 06 6f7264657273"},
		{"channel-create", ChannelCreate{"t", "ch", 3, 4}, "03 01 74 02 6368 03 04"},
		{"channel-leave", ChannelLeave{"t", 300, 2}, "03 01 74 ac02 02"},
		{"partition-open", PartitionOpen{7, "t"}, "03 07 01 74"},
		{"channel-open", ChannelOpen{7, 2, "ch"}, "03 07 02 02 6368"},
		{"channel-close", ChannelClose{7, 2}, "03 07 02"},
		{"delete", Deletion{7, 2}, "03 07 02"},
		{"control", Control{ControlPause, 7, 2}, "03 03 07 02"},
		{"publish", publishOf{Partition: 7, LogTime: 5, delay: 300, bodies: []string{"a", "bc"}},
			"03 0500000000000000 07 ac02 01 3043d0c1 61 02 ac022e24 6263"},
		{"ledger", Ledger{
			Partition: 7, Channel: 2, AsOf: 9, Watermark: 300,
			Finished: []Span{{10, 12}, {15, 16}},
			Attempts: []Attempts{{12, 2}, {14, 65535}},
			Due:      []DueTime{{14, 300}},
		}, "03 07 02 09 ac02 02 0a02 0301 02 0c02 01ffff03 01 0eac02"},
	} {
		if got, want := fmt.Sprintf("%x", test.entry.Encode()), strings.ReplaceAll(test.want, " ", ""); got != want {
			t.Errorf("%s is %s, want %s", test.name, got, want)
		}
	}
}

func TestMalformedEntriesAreRejected(t *testing.T) {
	ledgerOf := func(rest ...byte) []byte { return append([]byte{Version, 7, 2, 9, 99}, rest...) }
	for _, test := range []struct {
		name string
		kind uint8
		in   []byte
		want string
	}{
		{"nothing", KindPublish, nil, "unexpected end of data"},
		{"a newer version", KindPublish, []byte{Version5 + 1}, "written by a newer release"},
		{"the version of an unreleased build", KindPublish, []byte{Version + 1}, "format version 4 is not supported"},
		{"bytes left over", KindPartitionOpen, []byte{Version, 7, 1, 't', 0}, "unexpected data after the last field (length 1)"},
		{"a name too long", KindPartitionOpen, append([]byte{Version, 7, 65}, make([]byte, 65)...), "string of 65 bytes"},
		{"a name cut short", KindPartitionOpen, []byte{Version, 7, 9, 't'}, "unexpected end of data"},
		{"no messages", KindPublish, []byte{Version, 0, 0, 0, 0, 0, 0, 0, 0, 7, 0}, "the entry has no messages"},
		{"a body longer than the entry", KindPublish, []byte{Version, 0, 0, 0, 0, 0, 0, 0, 0, 7, 0, 9, 0, 0, 0, 0, 'x'}, "unexpected end of data"},
		{"an endless number", KindPublish, append([]byte{Version}, bytes.Repeat([]byte{0xff}, 11)...), "unexpected end of data"},
		{"an empty span", KindLedger, ledgerOf(1, 3, 0, 0, 0), "offset ranges are out of order"},
		{"spans that touch", KindLedger, ledgerOf(2, 3, 1, 0, 1, 0, 0), "offset ranges are out of order"},
		{"attempts of 1", KindLedger, ledgerOf(0, 1, 3, 1, 0), "attempt count 1 must be"},
		{"a log time before the epoch", KindPublish, []byte{Version, 0, 0, 0, 0, 0, 0, 0, 0x80, 7, 0, 0, 0, 0, 0, 0}, "is out of range"},
		{"no data groups", KindTopicCreate, []byte{Version, 1, 't'}, "there are no data groups"},
		{"a control of no verb", KindControl, []byte{Version, 9, 1, 0}, "invalid control operation"},
		{"a channel that is dropped like a partition", KindControl, []byte{Version, ControlDrop, 1, 2}, "invalid control operation"},
		{"members of no verb", KindMembers, []byte{Version, 9, 1, 0, 0}, "invalid membership operation"},
	} {
		_, err := (&Group{}).Apply(test.kind, test.in, journal.Position{})
		if test.kind == KindTopicCreate || test.kind == KindMembers {
			_, err = NewMetadata().Apply(test.kind, test.in)
		}
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want %q", test.name, err, test.want)
		}
	}
}

// An entry that is inconsistent with the state either fails or is reported as an anomaly.
func TestInconsistentEntries(t *testing.T) {
	g := &Group{Keep: Nowhere{}}
	apply := func(kind uint8, e interface{ Encode() []byte }) error {
		_, err := g.Apply(kind, e.Encode(), journal.Position{File: 1})
		return err
	}
	three := publishOf{Partition: 1, bodies: []string{"a", "b", "c"}}
	for i, err := range []error{
		apply(KindPartitionOpen, PartitionOpen{1, "t"}),
		apply(KindChannelOpen, ChannelOpen{1, 2, "other"}),
		apply(KindPublish, three),
		apply(KindChannelOpen, ChannelOpen{1, 1, "ch"}),
		apply(KindPublish, three),
		apply(KindLedger, Ledger{Partition: 1, Channel: 1, AsOf: 5, Watermark: 5, Finished: []Span{{4, 5}}}),
		apply(KindLedger, Ledger{Partition: 1, Channel: 9}),               // for a closed channel, so ignored
		apply(KindPublish, publishOf{Partition: 2, bodies: three.bodies}), // this entry and the following ones are for a dropped partition, so ignored
		apply(KindLedger, Ledger{Partition: 2}),
		apply(KindChannelOpen, ChannelOpen{Partition: 2}),
		apply(KindChannelClose, ChannelClose{2, 1}),
		apply(KindControl, Control{ControlDrop, 2, 0}),
	} {
		if err != nil {
			t.Fatalf("entry %d: %v", i, err)
		}
	}
	for name, e := range map[string]Ledger{
		"finished twice":               {Watermark: 5, Finished: []Span{{4, 5}}},
		"finished before the channel":  {Watermark: 5, Finished: []Span{{2, 3}}},
		"finished before it exists":    {Watermark: 5, Finished: []Span{{5, 7}}},
		"watermark goes back":          {Watermark: 4},
		"watermark beyond the end":     {Watermark: 7},
		"attempts of what is finished": {Watermark: 5, Attempts: []Attempts{{4, 2}}},
		"due time of what is finished": {Watermark: 5, Due: []DueTime{{4, 2}}},
		"due time of nothing":          {Watermark: 5, Due: []DueTime{{6, 2}}},
	} {
		e.Partition, e.Channel, e.AsOf = 1, 1, 5
		g.Anomaly = ""
		nonexistent := e.end() > 6
		if err := apply(KindLedger, e); nonexistent != (err != nil) || nonexistent == (g.Anomaly != "") {
			t.Errorf("%s: error %v, anomaly %q", name, err, g.Anomaly)
		}
	}
	if apply(KindTopicCreate, TopicCreate{"t"}) == nil {
		t.Error("metadata in a data group: accepted")
	}
}

// Entries that may be proposed again after a crash are idempotent.
func TestRepeatedEntriesHaveNoEffect(t *testing.T) {
	m := NewMetadata()
	m.Groups = 1
	g := &Group{Keep: Nowhere{}}
	for range 2 {
		for _, e := range []struct {
			kind  uint8
			entry interface{ Encode() []byte }
		}{
			{KindTopicCreate, TopicCreate{"t"}},
			{KindChannelCreate, ChannelCreate{"t", "one", 1, 9}},
			{KindChannelCreate, ChannelCreate{"t", "two#ephemeral", 1, 9}},
			{KindPartitionOpen, PartitionOpen{1, "t"}},
			{KindChannelOpen, ChannelOpen{1, 1, "one"}},
		} {
			var err error
			if e.kind < KindPartitionOpen {
				_, err = m.Apply(e.kind, e.entry.Encode())
			} else {
				_, err = g.Apply(e.kind, e.entry.Encode(), journal.Position{})
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	want := []ChannelInfo{{1, "one", nil}, {2, "two#ephemeral", []Join{{1, 9, 3}}}}
	if diff := cmp.Diff(want, m.Topics[0].Channels, cmp.AllowUnexported(ChannelInfo{}, Join{})); diff != "" || len(m.Topics) != 1 {
		t.Errorf("metadata (-want +got):\n%s", diff)
	}
	if len(g.Partitions) != 1 || len(g.Partitions[0].Channels) != 1 {
		t.Errorf("partitions: %+v", g.Partitions)
	}
	for range 2 {
		if _, err := m.Apply(KindChannelLeave, ChannelLeave{"t", 2, 3}.Encode()); err != nil {
			t.Fatal(err)
		}
		if _, err := g.Apply(KindChannelClose, ChannelClose{1, 1}.Encode(), journal.Position{}); err != nil {
			t.Fatal(err)
		}
	}
	if len(m.Topics[0].Channels) != 1 || len(g.Partitions[0].Channels) != 0 {
		t.Error("a channel is not deleted")
	}
}

// publishOf holds the fields from which a test encodes a publish entry.
type publishOf struct {
	Partition      uint32
	LogTime, delay int64
	bodies         []string
}

func (e publishOf) Encode() []byte {
	dst := PublishHead(Level1, e.Partition, e.delay)
	binary.LittleEndian.PutUint64(dst[1:], uint64(e.LogTime))
	for _, body := range e.bodies {
		dst = AppendMessage(dst, []byte(body))
	}
	return dst
}

func FuzzEntries(f *testing.F) {
	for _, e := range []interface{ Encode() []byte }{
		TopicCreate{"t"}, ChannelCreate{"t", "c#ephemeral", 1, 9}, ChannelLeave{"t", 1, 2}, PartitionOpen{1, "t"},
		ChannelOpen{1, 1, "c"}, ChannelClose{1, 1},
		publishOf{Partition: 1, LogTime: 1, delay: 2, bodies: []string{"abc"}},
		Ledger{Partition: 1, Channel: 1, AsOf: 1, Watermark: 3, Finished: []Span{{0, 1}}, Attempts: []Attempts{{1, 2}}, Due: []DueTime{{1, 9}}},
	} {
		for kind := uint8(0); kind <= KindMembers; kind++ {
			f.Add(kind, e.Encode())
		}
	}
	f.Fuzz(func(t *testing.T, kind uint8, in []byte) {
		m := NewMetadata()
		m.Groups = 1
		m.createTopic(TopicCreate{"t"})
		_, _ = m.Apply(kind, in)
		g := &Group{Keep: Nowhere{}}
		g.openPartition(PartitionOpen{1, "t"})
		g.openChannel(ChannelOpen{1, 1, "c"})
		for range 3 {
			g.Partitions[0].Messages.Put(index.Message{Offset: g.Partitions[0].Next})
			g.Partitions[0].Next++
		}
		if _, err := g.Apply(kind, in, journal.Position{}); err == nil {
			if shared := g.Checkpoint(); !reloads(shared) {
				t.Errorf("entry %d %x leads to a state that cannot be loaded: %x", kind, in, shared)
			}
		}
		_ = reloads(in)
		if m, err := LoadMetadata(in); err == nil {
			if again, err := LoadMetadata(m.Checkpoint()); err != nil || !bytes.Equal(again.Checkpoint(), m.Checkpoint()) {
				t.Errorf("metadata %x does not survive a round trip: %v", in, err)
			}
		}
	})
}

// reloads reports whether a group checkpoint can be loaded and then encodes to the same
// bytes.
func reloads(shared []byte) bool {
	g, err := LoadGroup(shared, Nowhere{})
	return err == nil && bytes.Equal(g.Checkpoint(), shared)
}
