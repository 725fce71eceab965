package consensus

import (
	"fmt"

	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Replay processes one journal record during recovery. The flag first is set for records of
// the oldest file, whose checkpoints provide the initial state. Later checkpoints only
// repeat the result of the records before them.
func (c *Consensus) Replay(file uint64, record journal.Record, first bool) error {
	s := c.Replica(record.Group)
	switch record.Kind {
	case state.RecordHard:
		h, err := decodeHard(record.Payload)
		if err != nil {
			return err
		}
		commit := h.Commit
		h.Commit = max(h.Commit, s.Applied) // The record may be older than a snapshot that was being installed.
		s.Log.Hard = h
		return c.ApplyUpTo(s, commit)
	case state.RecordCheckpoint:
		return c.replayCheckpoint(s, record, first)
	case state.RecordSnapshot:
		return c.replaySnapshot(s, record)
	}
	if record.Index <= s.Applied {
		return fmt.Errorf("entry %d of group %d would overwrite a committed entry", record.Index, record.Group)
	}
	return s.Log.Put(replica.FromRecord(record), journal.Position{File: file, Offset: record.At})
}

// ApplyUpTo applies a group's entries up to index during recovery. The entries must be
// committed.
func (c *Consensus) ApplyUpTo(s *Replica, index uint64) error {
	if index > s.Log.Last() {
		return fmt.Errorf("entry %d of group %d is marked as committed, but the log ends at entry %d", index, s.ID, s.Log.Last())
	}
	for s.Applied < index {
		e, err := s.Log.Entry(s.Applied + 1)
		if err == nil {
			err = c.replayEntry(s, e)
		}
		if err != nil {
			return err
		}
		s.markApplied(e)
	}
	s.Log.Hard.Commit = max(s.Log.Hard.Commit, s.Applied) // The applied index may exceed the recorded commit index.
	s.Log.Trim(c.Config.LogBytes, s.Applied)
	return nil
}

func (c *Consensus) replayEntry(s *Replica, e replica.Entry) error {
	switch {
	case e.Kind == replica.KindEmpty:
		return nil
	case e.Kind == replica.KindConf:
		return s.Log.ApplyConf(e)
	case s.ID == 0:
		_, err := c.Meta.Apply(e.Kind, e.Payload)
		return err
	}
	_, err := c.Group(s.ID).Apply(e.Kind, e.Payload, e.Where)
	return err
}

func (c *Consensus) replayCheckpoint(s *Replica, record journal.Record, first bool) error {
	st, err := DecodeGroupState(record.Payload)
	if err != nil {
		return err
	}
	if first {
		return c.restore(s, record, st)
	}
	if err := c.ApplyUpTo(s, record.Index); err != nil {
		return err
	}
	if s.Applied != record.Index || s.Chain != st.chain {
		return fmt.Errorf("the checkpoint of group %d at entry %d does not match the preceding records, which end at entry %d", record.Group, record.Index, s.Applied)
	}
	return nil
}

// replaySnapshot replaces a group's state with the snapshot in record.
func (c *Consensus) replaySnapshot(s *Replica, record journal.Record) error {
	st, err := DecodeGroupState(record.Payload)
	if err == nil && record.Index < s.Applied {
		err = fmt.Errorf("the snapshot of group %d ends at entry %d, but entry %d is already applied", s.ID, record.Index, s.Applied)
	}
	if err != nil {
		return err
	}
	return c.restore(s, record, st)
}

func (c *Consensus) restore(s *Replica, record journal.Record, st groupState) error {
	if err := c.load(s, st); err != nil {
		return err
	}
	s.Log.Conf = st.conf
	s.Log.Reset(record.Index, record.Term)
	s.Applied, s.appliedTerm = record.Index, record.Term
	return nil
}

// SetClocks restores each group's clock (its log time) after a restart. It takes the
// timestamp of the group's last entry and adds the time since that entry was written: the
// time for which the node kept running, plus the downtime according to the wall clock.
func (c *Consensus) SetClocks() {
	for _, s := range c.Replicas {
		if s.ID == 0 {
			continue
		}
		log := c.Group(s.ID).LogTime
		for i := s.Applied + 1; i <= s.Log.Last(); i++ {
			if e, err := s.Log.Entry(i); err == nil {
				log = max(log, state.StampOf(e.Kind, e.Payload))
			}
		}
		if log == 0 {
			continue
		}
		away := int64(0)
		if stamp := c.writer.Stamps[s.ID]; stamp != 0 {
			away = max(0, c.writer.LogTime(c.Now)-stamp)
		}
		s.Clock = replica.Clock{Log: log + away, Mono: c.Now.Mono}
		s.Clock.Keep(s.lastStampedTerm())
	}
}

// lastStampedTerm returns the term of the last entry with a timestamp. The first entry of a term has
// none, so it says nothing about its leader's clock.
//
// If that entry has left the log, it may be from an earlier leader, whose clock can be ahead of the
// present one. It then counts for the term before the log's, so that the next timestamp replaces it.
func (s *Replica) lastStampedTerm() uint64 {
	base, term := s.Log.Base()
	term = max(term, 1) - 1
	for i := s.Log.Last(); i > base; i-- {
		if e, err := s.Log.Entry(i); err == nil && state.StampOf(e.Kind, e.Payload) != 0 {
			term, _ = s.Log.Term(i)
			break
		}
	}
	return term
}

// Start starts the node's Raft groups after recovery, once the whole journal is durable.
// The groups stay stopped if the node is quarantined (excluded from Raft) or still waits
// for its peers to record its identity.
func (c *Consensus) Start(now step.Time, fx *step.Effects) {
	c.peers.NameSingleNode()
	if c.peers.Exist() {
		c.Absences++
	}
	for _, s := range c.Replicas {
		if s.Clock == (replica.Clock{}) {
			s.Clock = replica.Clock{Log: c.writer.LogTime(now), Mono: now.Mono}
		}
		if c.peers.Exist() {
			s.Quorum.State = step.Electing
		}
	}
	if c.peers.StayInQuarantine(fx) {
		c.standDown(fx)
	} else if c.peers.Identity.Born {
		c.startGroups()
	}
	c.SetTick(now)
}

// IsWhole reports whether the node stores every unfinished message of the group. This can
// be false just after a snapshot: the snapshot omits messages that consumers finished
// during the transfer, and the node learns of those finishes only from later entries.
func (s *Replica) IsWhole() bool { return s.Applied >= s.whole }
