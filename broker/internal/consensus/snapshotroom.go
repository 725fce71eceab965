package consensus

import (
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A follower with a full disk learns from a snapshot which messages are finished, and only then can it
// free its oldest file. The snapshot must fit in the current file, and idempotency keys can make it take
// megabytes. The follower therefore keeps room for one snapshot of each group that has messages in the
// oldest file, and spends that room only on a snapshot that lets go of them.

// measureTicks is the interval at which a node with a full disk measures the states of its groups.
const measureTicks = 40

// snapshotRoom is the room that a follower with a full disk keeps for a group.
type snapshotRoom struct {
	bytes   uint64
	spentIn uint64 // the journal file in which a snapshot has used the room; 0 if none has
}

// keepRoomForSnapshots updates the room that the journal keeps from publishes and fetched messages.
func (c *Consensus) keepRoomForSnapshots() {
	w := c.writer
	switch {
	case w.Why == "" || !c.peers.Exist():
		w.ForSnapshots, c.measureAt = 0, 0
	case c.Ticks >= c.measureAt:
		c.measureAt = c.Ticks + measureTicks
		for _, s := range c.Replicas {
			s.room.bytes = c.roomToKeep(s)
		}
		c.addUpSnapshotRoom()
	}
}

func (c *Consensus) roomToKeep(s *Replica) uint64 {
	w := c.writer
	if s.ID == 0 || int(s.ID) > len(c.Groups) || s.Leads || len(w.Files) == 1 || s.room.spentIn == w.Current().Seq {
		return 0
	}
	if c.fitsInOldestFile(s, c.Group(s.ID).Partitions, 0) {
		return 0
	}
	record := c.stateOf(s).record(state.RecordSnapshot, s.ID, s.Applied, s.appliedTerm)
	return uint64(record.Size())
}

func (c *Consensus) addUpSnapshotRoom() {
	c.writer.ForSnapshots = 0
	for _, s := range c.Replicas {
		c.writer.ForSnapshots += int64(s.room.bytes)
	}
}

// fitsInOldestFile reports whether the messages that a state of the group needs take at most the given
// number of bytes in this node's oldest journal file.
func (c *Consensus) fitsInOldestFile(s *Replica, parts []*state.Partition, most int64) bool {
	for _, p := range parts {
		if own := c.Group(s.ID).Partition(p.ID); own != nil && most >= 0 {
			most -= own.Messages.BytesIn(c.writer.Files[0].Seq, most, func(offset uint64) bool { return p == own || p.Needs(offset) })
		}
	}
	return most >= 0
}

// freesOldestFile reports whether the group's incoming snapshot needs no message of the oldest journal
// file, or leaves so little that compaction moves it. Compaction also needs half of the journal to be
// garbage.
func (c *Consensus) freesOldestFile(s *Replica) bool {
	parts := s.Incoming.parts
	if c.fitsInOldestFile(s, parts, 0) {
		return true
	}
	var before, after int64
	for _, own := range c.Group(s.ID).Partitions {
		before += own.NeededBelow(own.Next)
	}
	for _, p := range parts {
		after += p.NeededBelow(p.Next)
	}
	return 2*after < before && c.fitsInOldestFile(s, parts, c.writer.MoveRoom())
}

// takeRoomForSnapshot reports whether the journal may store the group's incoming snapshot, whose record
// has the given size. A record that cannot be written would hold up the group until the disk has room.
func (c *Consensus) takeRoomForSnapshot(s *Replica, size int64, fx *step.Effects) bool {
	const commitRecord = journal.BatchHeaderSize + journal.RecordHeaderSize + hardSize
	w := c.writer
	size += int64(2+len(c.Replicas)) * commitRecord // two surround the snapshot, and the others free a file
	if w.Fits(size+w.ForSnapshots) || s.ID == 0 && w.Fits(size) {
		return true
	}
	if s.room.bytes == 0 || !w.Fits(size+w.ForSnapshots-int64(s.room.bytes)) || !c.freesOldestFile(s) {
		if s.standsIn() {
			w.ExtendFor(size+w.ForSnapshots, fx)
		}
		return false
	}
	s.room = snapshotRoom{spentIn: w.Current().Seq}
	c.addUpSnapshotRoom()
	return true
}
