package replica

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/journal"
)

// Hard is Raft's hard state, which must be durable before the node sends a message that
// depends on it.
type Hard struct {
	Term   uint64
	Vote   uint64 // ID of the node that this node voted for in Term; 0 if none.
	Commit uint64
}

// Conf is the membership of a group.
type Conf struct {
	Voters         []uint64
	Learners       []uint64
	VotersOutgoing []uint64 // During joint consensus, the voters of the old configuration.
	LearnersNext   []uint64
	AutoLeave      bool
}

func (c Conf) toState() *pb.ConfState {
	return &pb.ConfState{
		Voters: c.Voters, Learners: c.Learners, VotersOutgoing: c.VotersOutgoing,
		LearnersNext: c.LearnersNext, AutoLeave: new(c.AutoLeave),
	}
}

// ConfOf converts Raft's ConfState to a Conf.
func ConfOf(s *pb.ConfState) Conf {
	return Conf{
		Voters: slices.Clone(s.GetVoters()), Learners: slices.Clone(s.GetLearners()),
		VotersOutgoing: slices.Clone(s.GetVotersOutgoing()), LearnersNext: slices.Clone(s.GetLearnersNext()),
		AutoLeave: s.GetAutoLeave(),
	}
}

// Has reports whether a node is a voter or a learner, in the current or the outgoing
// configuration.
func (c Conf) Has(node uint64) bool {
	return slices.Contains(c.Voters, node) || slices.Contains(c.Learners, node) ||
		slices.Contains(c.VotersOutgoing, node) || slices.Contains(c.LearnersNext, node)
}

// isAlone reports whether the group has a single member, so that no other node can need its
// entries.
func (c Conf) isAlone() bool {
	return len(c.Voters) == 1 && len(c.Learners)+len(c.VotersOutgoing)+len(c.LearnersNext) == 0
}

// The index and term at which every log of a new cluster starts. The initial membership is
// not a log entry, so a node that joins later must get it from a snapshot.
const (
	FirstIndex = 1
	FirstTerm  = 1
)

// Log is the in-memory suffix of a replicated log. Every entry in it has been put into the
// journal. The zero value is the log of a node that knows nothing about the group.
type Log struct {
	Hard Hard
	Conf Conf

	base     uint64 // Index just before the first entry.
	baseTerm uint64
	entries  []*pb.Entry
	where    []journal.Position // Journal position of each entry's record payload.
	size     int64              // Approximate memory used by the entries, in bytes.
}

// Reset discards all entries. The log continues after the given index and term.
func (l *Log) Reset(index, term uint64) {
	l.base, l.baseTerm = index, term
	l.entries, l.where, l.size = nil, nil, 0
	l.Hard.Commit = max(l.Hard.Commit, index)
}

// Base returns the index just before the first entry, and the term at that index.
func (l *Log) Base() (index, term uint64) { return l.base, l.baseTerm }

// Last returns the index of the last entry.
func (l *Log) Last() uint64 { return l.base + uint64(len(l.entries)) }

// Term returns the term at index, or false if index is outside the range from Base to Last.
func (l *Log) Term(index uint64) (uint64, bool) {
	switch {
	case index == l.base:
		return l.baseTerm, true
	case index < l.base || index > l.Last():
		return 0, false
	}
	return l.entries[index-l.base-1].GetTerm(), true
}

// Put adds an entry and its journal position to the log. If the log already has that index,
// Put first discards the old entry and all later ones. It returns an error if the entry
// would leave a gap or is not after Base.
func (l *Log) Put(e *pb.Entry, where journal.Position) error {
	at := e.GetIndex()
	if at <= l.base || at > l.Last()+1 {
		return fmt.Errorf("entry %d does not follow entries %d to %d", at, l.base, l.Last())
	}
	if at <= l.Last() {
		l.truncate(at)
	}
	l.entries = append(l.entries, e)
	l.where = append(l.where, where)
	l.size += sizeOf(e)
	return nil
}

// truncate drops the entries from an index on.
func (l *Log) truncate(from uint64) {
	keep := from - l.base - 1
	for _, e := range l.entries[keep:] {
		l.size -= sizeOf(e)
	}
	// Raft may still hold slices of the dropped entries, so force the next append to
	// allocate a new array.
	l.entries = l.entries[:keep:keep]
	l.where = l.where[:keep]
}

// sizeOf returns the approximate memory used by an entry, in bytes.
func sizeOf(e *pb.Entry) int64 { return int64(len(e.GetData())) + 128 }

// Move updates the journal position of the entry at index.
func (l *Log) Move(index uint64, where journal.Position) { l.where[index-l.base-1] = where }

// Record returns the journal record of the entry at index, which must be after Base.
func (l *Log) Record(group uint32, index uint64) journal.Record {
	return ToRecord(group, l.entries[index-l.base-1])
}

// Entry decodes the entry at index, which must be after Base.
func (l *Log) Entry(index uint64) (Entry, error) {
	return decode(l.entries[index-l.base-1], l.where[index-l.base-1])
}

// Settled returns the index of the second-to-last membership change, or 0. That entry must
// be committed regardless of the recorded commit index, because a leader proposes a
// membership change only after it has applied the previous one.
func (l *Log) Settled() (index uint64) {
	last := uint64(0)
	for _, e := range l.entries {
		if e.GetType() != pb.EntryNormal {
			index, last = last, e.GetIndex()
		}
	}
	return index
}

// After returns the entries after an index. The caller must not change them.
func (l *Log) After(index uint64) []*pb.Entry {
	return l.entries[min(max(index, l.base), l.Last())-l.base:]
}

// Size returns the approximate memory used by the entries, in bytes.
func (l *Log) Size() int64 { return l.size }

// aloneBytes is the memory limit for the log of a group with a single member.
const aloneBytes = 64 << 10

// Trim drops the oldest entries, but none after upTo, until the log fits in limit bytes. It
// does nothing until the log exceeds the limit by a quarter. It reports whether it dropped
// any entry.
func (l *Log) Trim(limit int64, upTo uint64) (trimmed bool) {
	n := 0
	if l.Conf.isAlone() {
		limit = min(limit, aloneBytes)
	}
	if l.size < limit+limit/4 {
		return false
	}
	for n < len(l.entries) && l.size > limit && l.entries[n].GetIndex() <= upTo {
		l.size -= sizeOf(l.entries[n])
		n++
	}
	if n == 0 {
		return false
	}
	l.base, l.baseTerm = l.entries[n-1].GetIndex(), l.entries[n-1].GetTerm()
	l.entries = slices.Clone(l.entries[n:])
	l.where = slices.Clone(l.where[n:])
	return true
}

// storage adapts a Log to the raft.Storage interface.
type storage struct {
	log     *Log
	applied *uint64
}

func (s storage) InitialState() (*pb.HardState, *pb.ConfState, error) {
	h := s.log.Hard
	return &pb.HardState{Term: new(h.Term), Vote: new(h.Vote), Commit: new(h.Commit)}, s.log.Conf.toState(), nil
}

func (s storage) Entries(lo, hi, limit uint64) ([]*pb.Entry, error) {
	switch {
	case lo <= s.log.base:
		return nil, raft.ErrCompacted
	case hi > s.log.Last()+1:
		return nil, raft.ErrUnavailable
	}
	list := s.log.entries[lo-s.log.base-1 : hi-s.log.base-1]
	size, n := uint64(0), 0
	for n < len(list) {
		size += uint64(len(list[n].GetData())) + entryOverhead
		if n > 0 && size > limit {
			break
		}
		n++
	}
	return list[:n:n], nil
}

// entryOverhead is the approximate encoded size of an entry without its data, in bytes.
const entryOverhead = 16

func (s storage) Term(index uint64) (uint64, error) {
	if index < s.log.base {
		return 0, raft.ErrCompacted
	}
	term, ok := s.log.Term(index)
	if !ok {
		return 0, raft.ErrUnavailable
	}
	return term, nil
}

func (s storage) FirstIndex() (uint64, error) { return s.log.base + 1, nil }
func (s storage) LastIndex() (uint64, error)  { return s.log.Last(), nil }

// Snapshot returns a snapshot without data, which only tells the follower that it needs
// one. The caller of this package transfers the state.
func (s storage) Snapshot() (*pb.Snapshot, error) {
	term, ok := s.log.Term(*s.applied)
	if !ok {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	return Snapshot(*s.applied, term, s.log.Conf), nil
}

// Snapshot returns a Raft snapshot that has only metadata: the index and term of its last
// entry, and the membership at that entry.
func Snapshot(index, term uint64, conf Conf) *pb.Snapshot {
	return &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(index), Term: new(term), ConfState: conf.toState()}}
}
