package journalv1_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/core"
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/journalv1"
	"pestle/broker/internal/released"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// files is a journal's content by file number.
type files map[uint64][]byte

func (f files) numbers() []uint64 { return slices.Sorted(maps.Keys(f)) }

func (f files) read(at journal.Position, size int64) ([]byte, error) {
	if data := f[at.File]; at.Offset+size <= int64(len(data)) && at.Offset >= 0 && at.Offset+size >= 0 {
		return data[at.Offset:][:size], nil
	}
	return nil, errors.New("read beyond the end of the file")
}

// records returns all records of a valid journal, and its end.
func (f files) records(t testing.TB) (list []journal.Record, tail journal.Tail) {
	t.Helper()
	r := journal.Reader{Old: journal.FileVersion(f[f.numbers()[0]]) == journal.OldVersion}
	for _, n := range f.numbers() {
		batches, err := r.Feed(n, f[n])
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range batches {
			list = append(list, b.Records...)
		}
	}
	tail, err := r.Finish()
	if err != nil {
		t.Fatal(err)
	}
	return list, tail
}

// with returns a copy of the journal that has one more batch.
func (f files) with(t testing.TB, records ...journal.Record) files {
	_, tail := f.records(t)
	out := maps.Clone(f)
	data := slices.Clone(f[tail.End.File][:tail.End.Offset])
	out[tail.End.File] = journal.AppendBatch(data, tail.Salt, tail.End, journal.Batch{Durable: tail.End, LogTime: tail.LogTime, WallTime: tail.WallTime, Records: records})
	return out
}

// convert returns the journal in today's format.
func (f files) convert() (files, error) {
	var j journalv1.Journal
	for _, n := range f.numbers() {
		if err := j.Feed(n, f[n]); err != nil {
			return nil, err
		}
	}
	if err := j.Finish(); err != nil || j.IsEmpty() {
		return nil, err
	}
	out := files{}
	messages, estimate := j.Size(released.FileSize)
	err := j.Convert(journalv1.Target{
		FirstFile: 100, FileSize: released.FileSize, Salt: 7, Read: f.read,
		Write: func(at journal.Position, data []byte) error {
			out[at.File], estimate = append(out[at.File][:at.Offset], data...), estimate-int64(len(data))
			return nil
		},
		Copied: func(n int) { messages -= int64(n) },
	})
	if err == nil && (messages != 0 || estimate < 0) {
		panic(fmt.Sprintf("Size is wrong by %d messages and %d bytes", messages, -estimate))
	}
	return out, err
}

func (f files) mustConvert(t testing.TB) files {
	t.Helper()
	out, err := f.convert()
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// recover starts node 1 on a journal of today's format.
func (f files) recover(t testing.TB) *core.Core {
	t.Helper()
	var list []core.File
	for _, n := range f.numbers() {
		list = append(list, core.File{Number: n, Size: int64(len(f[n]))})
	}
	cfg := step.Config{}
	records, _ := f.records(t)
	for _, r := range records {
		if r.Kind == state.RecordCheckpoint && r.Group == 0 {
			cfg = configOf(t, r)
		}
	}
	r := core.NewRecovery(cfg)
	if err := r.Load(list, func(n uint64, size int64) ([]byte, error) { return bytes.Clone(f[n][:size]), nil }); err != nil {
		t.Fatal(err)
	}
	if r.Unlisted() != "" {
		t.Errorf("recovery had to read the whole journal: %s", r.Unlisted())
	}
	c, err := r.Finish(step.Time{}, &step.Effects{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// configOf returns node 1's configuration, given a checkpoint of the metadata group.
func configOf(t testing.TB, checkpoint journal.Record) (cfg step.Config) {
	st, err := consensus.DecodeGroupState(checkpoint.Payload)
	if err != nil {
		t.Fatal(err)
	}
	meta, err := state.LoadMetadata(st.State)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range meta.Members {
		cfg.Cluster = append(cfg.Cluster, step.Member{ID: m.ID, Address: m.Address})
	}
	cfg.DataGroups = meta.Groups
	return cfg
}

// fields encodes a payload of numbers, length-prefixed strings and raw bytes.
func fields(version byte, values ...any) []byte {
	out := []byte{version}
	for _, v := range values {
		switch v := v.(type) {
		case int:
			out = codec.AppendInt(out, int64(v))
		case uint64:
			out = codec.AppendUint(out, v)
		case string:
			out = codec.AppendWord(out, v)
		case []byte:
			out = append(out, v...)
		}
	}
	return out
}

func commitRecord(version byte, group uint32, index uint64) journal.Record {
	return journal.Record{Group: group, Kind: state.RecordHard, Term: 99, Payload: fields(version, 99, 0, index)}
}

// checkEveryCommitPoint converts a journal once for each possible commit index of a group,
// and then commits the remaining entries. Every conversion must end in the same state.
func checkEveryCommitPoint(t *testing.T, old files, group uint32) *core.Core {
	t.Helper()
	view := old.mustConvert(t).recover(t).View(group)
	var want uint64
	var c *core.Core
	for commit := view.Applied; commit <= view.Last; commit++ {
		converted := old.with(t, commitRecord(1, group, commit)).mustConvert(t)
		c = converted.with(t, commitRecord(state.Version, group, view.Last)).recover(t)
		got := c.State(group, func(at journal.Position, size int64) []byte { return converted[at.File][at.Offset:][:size] })
		if commit == view.Applied {
			want = got
		} else if got != want {
			t.Fatalf("group %d: the state differs if entry %d is applied before the conversion rather than after it", group, commit)
		}
	}
	return c
}

func TestRecordedReplicasAgreeWhateverTheyKnewToBeCommitted(t *testing.T) {
	old := files(released.Load(t, "0.1.0", 3).Nodes[0].Journal())
	c, uncommitted := old.mustConvert(t).recover(t), uint64(0)
	for group := range uint32(c.GroupCount()) {
		checkEveryCommitPoint(t, old, group)
		uncommitted += c.View(group).Last - c.View(group).Applied
	}
	if uncommitted < 20 {
		t.Errorf("the recording has only %d entries after its commit indexes", uncommitted)
	}
}

// newJournal returns the version 1 journal of node 1 of a new cluster of three, which has
// one data group.
func newJournal() files {
	header := journal.AppendFileHeader(nil, 1, 5)
	header[8] = journal.OldVersion
	binary.LittleEndian.PutUint32(header[32:], crc32.Checksum(header[:32], crc32.MakeTable(crc32.Castagnoli)))
	return files{1: journal.AppendBatch(header, 5, journal.Position{File: 1, Offset: journal.FileHeaderSize}, journal.Batch{Records: []journal.Record{
		{Kind: state.RecordIdentity, Payload: fields(1, 1, fixed(42), 1, 0)},
		{Kind: state.RecordCheckpoint, Index: 1, Term: 1, Payload: fields(1, threeVoters(), fields(1, 0, 0, 1, 3, 1, "a:1", 0, 2, "b:1", 0, 3, "c:1", 0, 0))},
		{Kind: state.RecordCheckpoint, Group: 1, Index: 1, Term: 1, Payload: fields(1, threeVoters(), fields(1, 0, 0))},
	}})}
}

// threeVoters returns the membership and the running hash that start a checkpoint.
func threeVoters() []byte {
	return append(replica.AppendConf(nil, replica.Conf{Voters: []uint64{1, 2, 3}}), fixed(0)...)
}

func fixed(x uint64) []byte { return binary.LittleEndian.AppendUint64(nil, x) }

// log builds the version 1 entries of a group, from index 2.
type log struct {
	group   uint32
	records []journal.Record
}

func (l *log) add(kind uint8, values ...any) {
	payload := replica.EncodeEntry(kind, replica.Origin{Node: 1}, fields(1, values...))[1:]
	l.records = append(l.records, journal.Record{Group: l.group, Kind: kind, Index: uint64(len(l.records) + 2), Term: 2, Payload: payload})
}

// publish adds a publish of one message to partition 1.
func (l *log) publish(logTime uint64, delay int, body string) {
	l.add(state.KindPublish, fixed(logTime), 1, delay, 1, len(body), fixed(uint64(journal.Sum([]byte(body))))[:4], []byte(body))
}

const kindChannelDelete = 4

func TestEphemeralChannelsUseOneIDEach(t *testing.T) {
	l := log{group: 0}
	l.add(state.KindTopicCreate, "t#ephemeral")
	l.add(state.KindChannelCreate, "t#ephemeral", "a#ephemeral")
	l.add(state.KindChannelCreate, "t#ephemeral", "a#ephemeral")
	l.add(kindChannelDelete, "t#ephemeral", 1)
	l.add(state.KindChannelCreate, "t#ephemeral", "a#ephemeral")
	l.add(state.KindChannelCreate, "t#ephemeral", "durable")
	l.add(state.KindChannelCreate, "t#ephemeral", "durable")
	l.add(state.KindMembers, []byte{state.MemberReplace}, 3, 4, "d:1")
	c := checkEveryCommitPoint(t, newJournal().with(t, l.records...), 0)
	if got := c.Meta.ByName["t#ephemeral"].Channels; len(got) != 1 || got[0].Name != "durable" || got[0].ID != 3 {
		t.Errorf("the channels are %+v, want only durable with ID 3", got)
	}
}

// Release 0.1.0 reopened a closed channel if a delayed open entry followed the close
// entry. The conversion must do the same, because it affects which messages a channel that
// is created later receives.
func TestClosedChannelCanBeReopened(t *testing.T) {
	l := log{group: 1}
	l.add(state.KindPartitionOpen, 1, "t")
	l.add(state.KindChannelOpen, 1, 1, "a#ephemeral")
	l.add(state.KindChannelClose, 1, 1)
	l.add(state.KindLedger, 1, 1, 500, 1, 0, 0, 0) // delivery progress of the closed channel
	l.add(state.KindChannelOpen, 1, 1, "a#ephemeral")
	l.publish(100, 0, "only for the ephemeral channel")
	l.add(state.KindChannelOpen, 1, 2, "durable")
	c := checkEveryCommitPoint(t, newJournal().with(t, l.records...), 1)
	if start := c.Group(1).Partition(1).Channel(2).Start; start != 1 {
		t.Errorf("the durable channel starts at offset %d, want 1", start)
	}
}

func TestDeferredMessagesKeepTheirFirstAttempt(t *testing.T) {
	l := log{group: 1}
	l.add(state.KindPartitionOpen, 1, "t")
	l.add(state.KindChannelOpen, 1, 1, "c")
	l.publish(100, 10, "delivered")
	l.publish(100, 50, "delivered later")
	l.publish(100, 50, "delivered and requeued")
	l.publish(100, 900, "not due")
	l.publish(100, 0, "plain")
	l.publish(100, 10, "beyond the watermark")
	l.add(state.KindLedger, 1, 1, 120, 5, 0, 0, 0)
	l.add(state.KindLedger, 1, 1, 160, 5, 0, 0, 1, 2, 700)
	c := checkEveryCommitPoint(t, newJournal().with(t, l.records...), 1)
	if got, want := maps.Collect(c.Group(1).Partition(1).Channel(1).Due.From(0)), (map[uint64]int64{0: 110, 1: 150, 2: 700}); !maps.Equal(got, want) {
		t.Errorf("the due times are %v, want %v", got, want)
	}
}

// snapshotOf returns a snapshot with one unfinished message, whose body is in the given file.
func snapshotOf(file int) journal.Record {
	group := fields(1, 100, 1, 1, "t", 1, 4, 0, 1, 1, "c", 0, 0, 0, 0, 0, 0)
	return journal.Record{Group: 1, Kind: state.RecordSnapshot, Index: 9, Term: 2, Payload: fields(1, threeVoters(), string(group), 1, 0, 100, 0, 4, fixed(77)[:4], file, 0)}
}

// A message that was finished during a snapshot transfer has no body. The node must start,
// so that it can receive the entry that finishes the message.
func TestSnapshotMessageWithoutABody(t *testing.T) {
	c := newJournal().with(t, snapshotOf(0)).mustConvert(t).recover(t)
	if v := c.View(1); v.Applied != 9 || c.Group(1).Partition(1).Next != 1 {
		t.Errorf("the node is at %+v", v)
	}
}

func TestMissingMessagesAreRefused(t *testing.T) {
	recorded := files(released.Load(t, "0.1.0", 1).Nodes[0].Journal())
	for len(recorded) > 2 {
		delete(recorded, recorded.numbers()[0])
	}
	for _, old := range []files{recorded, newJournal().with(t, snapshotOf(2))} {
		if _, err := old.convert(); err == nil || !strings.Contains(err.Error(), "that are in no journal file") {
			t.Errorf("got %v", err)
		}
	}
}

// Migrated nodes must get the cluster ID that is derived from the initial members.
// Otherwise two kinds of node would not recognise them: an initial member that starts for
// the first time, and a node that missed a member's replacement.
func TestClusterIDIsThatOfTheFounders(t *testing.T) {
	idOf := func(f files) uint64 {
		records, _ := f.records(t)
		id, err := cluster.DecodeIdentity(records[0].Payload)
		if err != nil {
			t.Fatal(err)
		}
		return id.Cluster
	}
	want := idOf(released.Load(t, "0.2.0", 3).Nodes[0].Journal()) // a cluster with the same addresses
	old := files(released.Load(t, "0.1.0", 3).Nodes[0].Journal())
	l := log{group: 0}
	l.add(state.KindMembers, []byte{state.MemberReplace}, 1, 4, "d:1")
	l.records[0].Index = old.mustConvert(t).recover(t).View(0).Last + 1
	for _, f := range []files{old, old.with(t, l.records[0], commitRecord(1, 0, l.records[0].Index))} {
		if got := idOf(f.mustConvert(t)); got != want {
			t.Errorf("the cluster ID is %x, want %x", got, want)
		}
	}
}

// The converted journal must stay byte for byte the same, even when the broker gains newer
// formats.
func TestOutputDoesNotChange(t *testing.T) {
	hash := sha256.New()
	converted := files(released.Load(t, "0.1.0", 3).Nodes[0].Journal()).mustConvert(t)
	for _, n := range converted.numbers() {
		hash.Write(converted[n])
	}
	if got, want := fmt.Sprintf("%x", hash.Sum(nil)[:8]), "63b8b88b910ced41"; got != want {
		t.Errorf("the converted journal has the hash %s, want %s", got, want)
	}
}

// A record with a valid checksum and any content is either refused or converted.
func FuzzRecord(f *testing.F) {
	recorded, _ := files(released.Load(f, "0.1.0", 3).Nodes[2].Journal()).records(f)
	seen := map[[2]uint32]bool{}
	for _, r := range append(recorded, snapshotOf(0)) {
		if key := [2]uint32{min(r.Group, 1), uint32(r.Kind)}; !seen[key] && len(r.Payload) < 1<<10 {
			seen[key] = true
			f.Add(r.Group != 0, r.Kind, r.Payload, true)
			f.Add(r.Group != 0, r.Kind, r.Payload, false)
		}
	}
	meta, data := log{group: 0}, log{group: 1}
	meta.add(state.KindTopicCreate, "t")
	meta.add(state.KindChannelCreate, "t", "c")
	meta.add(state.KindChannelCreate, "t", "e#ephemeral")
	data.add(state.KindPartitionOpen, 1, "t")
	data.add(state.KindChannelOpen, 1, 1, "c")
	data.publish(100, 10, "body")
	base := newJournal().with(f, append(meta.records, data.records...)...)
	f.Fuzz(func(t *testing.T, isData bool, kind uint8, payload []byte, committed bool) {
		r := journal.Record{Group: uint32(codec.Bit(isData)), Kind: kind, Index: 5, Term: 2, Payload: payload}
		for range journalv1.Upgrade(1, r) {
			continue
		}
		old := base.with(t, r, commitRecord(1, r.Group, 4+codec.Bit(committed)))
		if converted, err := old.convert(); err == nil {
			converted.records(t) // fails the test unless the journal is valid
		}
	})
}
