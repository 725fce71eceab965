package core

import (
	"cmp"
	"iter"
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/step"
)

// GroupView is a node's Raft state in one group, for checkers that compare nodes. It is
// cheap enough to compute after every step.
type GroupView struct {
	Role     step.Role
	Term     uint64
	Lead     uint64 // ID of the leader; 0 if none is known.
	Leads    bool   // The node is the leader and has applied all entries of earlier terms.
	Commit   uint64
	Agreed   uint64 // Term of the entry at Commit; 0 if the node does not have that entry.
	Applied  uint64
	Last     uint64 // Index of the last entry put into the journal.
	LastTerm uint64 // Term of the entry at Last.
	Held     uint64 // On a new leader for which Leads is still false, the last entry that it had when elected or has written since; otherwise 0.
	Chain    uint64 // Hash of all entries up to Applied. It is equal on nodes that applied the same entries.
	Whole    bool   // The node stores every unfinished message. This can be false just after a snapshot.
	Vote     uint64 // ID of the node that this node voted for in Term; 0 if none.
	GaveTerm uint64 // Term of the last vote granted to another node since this node started; 0 if none.
	Gave     uint64 // ID of the node that this node voted for in GaveTerm.
	Members  uint64 // Fingerprint of the voters and learners as of Applied.
}

// GroupCount returns the number of groups that the node knows, including the metadata
// group.
func (c *Core) GroupCount() int { return len(c.consensus.Replicas) }

// LacksRoom reports whether a full disk explains that the node does not follow a group.
func (c *Core) LacksRoom(group uint32) bool { return c.consensus.LacksRoom(group) }

// NeedsSnapshot reports whether this node leads a group, and a follower can catch up only from a
// snapshot.
func (c *Core) NeedsSnapshot(group uint32, follower uint64) bool {
	s := c.consensus.Replicas[group]
	if !s.Leads || s.Group == nil {
		return false
	}
	for _, p := range s.Group.Peers() {
		if p.Node == follower {
			return p.Behind
		}
	}
	return false
}

// View returns the node's Raft state in a group. The group ID must be less than GroupCount.
func (c *Core) View(group uint32) GroupView {
	s := c.consensus.Replicas[group]
	v := GroupView{Applied: s.Applied, Chain: s.Chain, Whole: s.IsWhole(), Last: s.Log.Last(), Commit: s.Log.Hard.Commit, Term: s.Log.Hard.Term, Leads: s.Leads, Vote: s.Log.Hard.Vote, GaveTerm: s.GaveTerm, Gave: s.Gave}
	v.LastTerm, _ = s.Log.Term(v.Last)
	if s.Group != nil {
		st := s.Group.Status()
		if st.Leader && !s.Leads {
			v.Held = s.Group.Held()
		}
		v.Role, v.Term, v.Vote, v.Lead, v.Commit = roleOf(st.Leader, st.Elects, st.Learner), st.Term, st.Vote, st.Lead, st.Commit
	}
	for _, id := range s.Log.Conf.Voters {
		v.Members += 1 << (id % 32)
	}
	for _, id := range s.Log.Conf.Learners {
		v.Members += 1 << (32 + id%32)
	}
	v.Agreed, _ = s.Log.Term(v.Commit)
	return v
}

// Applicable returns the last entry of a group that is committed and in the node's journal, durable or
// not. It returns 0 while a snapshot, a membership change or the next journal file may hold the group up.
func (c *Core) Applicable(group uint32) uint64 { return c.consensus.Applicable(group) }

// AppliedInStep returns the last applied entry of a group, but none beyond the oldest append that waits for its sync.
func (c *Core) AppliedInStep(group uint32) uint64 { return c.consensus.AppliedInStep(group) }

// Voters returns the voters of a group according to this node. The caller must not modify
// the slice.
func (c *Core) Voters(group uint32) []uint64 { return c.consensus.Replicas[group].Log.Conf.Voters }

// LogTime returns the current time on a data group's clock according to this node, and the
// latest timestamp of any applied entry.
func (c *Core) LogTime(group uint32) (now, applied int64) {
	return c.consensus.Replicas[group].Clock.At(c.Now), c.Group(group).LogTime
}

// SavedLogTime returns the least time from which a data group's clock would continue if this node
// became the leader now, and the term whose leader it was taken from.
func (c *Core) SavedLogTime(group uint32) (now int64, term uint64) {
	return c.consensus.Replicas[group].Clock.Saved(c.Now)
}

// OmittedListing reports whether this incarnation has started a journal file without an
// index of the previous file's messages, because that index was too large.
func (c *Core) OmittedListing() bool { return c.writer.OmittedListing }

// State returns a hash of a group's replicated state, independent of the journal layout.
// The hash is equal on nodes that have applied the same entries and lack no messages
// (GroupView.Whole). It visits every stored message.
func (c *Core) State(group uint32, read index.Reader) uint64 {
	if group == 0 {
		return c.Meta.Sum()
	}
	return c.Group(group).Sum(read)
}

// Body is the journal location at which a message body must be durable.
type Body struct {
	Where journal.Position
	Size  int64
	Sum   uint32 // Checksum of the body (journal.Sum).
	Lost  bool   // The node read the body back and found it corrupt.
}

// Bodies returns the locations of a data group's message bodies that are not in memory. If
// a message's on-disk index page is unreadable, the location of that page is listed
// instead.
func (c *Core) Bodies(group uint32, read index.Reader) iter.Seq[Body] {
	return func(yield func(Body) bool) {
		more := true
		for _, p := range c.Group(group).Partitions {
			p.Messages.Inspect(read, func(m index.Message) {
				if page := m.Unread; page != nil {
					more = more && yield(Body{Where: page.At[0], Size: page.Size})
				} else if m.Body == nil {
					more = more && yield(Body{m.Where, int64(m.Size), m.Sum, m.Corrupt})
				}
			})
		}
	}
}

// Sums returns the checksums of a topic's stored messages.
func (c *Core) Sums(topic string, read index.Reader) (list []uint32) {
	t := c.Meta.ByName[topic]
	if t == nil {
		return nil
	}
	for _, x := range t.Placements {
		if p := c.PartitionAt(x); p != nil {
			p.Messages.Inspect(read, func(m index.Message) { list = append(list, m.Sum) })
		}
	}
	return list
}

// Surplus looks for a stored message of a data group that no channel needs, and returns the
// first.
func (c *Core) Surplus(group uint32) (topic string, offset uint64, found bool) {
	for _, p := range c.Group(group).Partitions {
		p.Messages.Each(func(m index.Message) {
			if !found && !p.Needs(m.Offset) {
				topic, offset, found = p.Topic, m.Offset, true
			}
		})
	}
	return topic, offset, found
}

// Stray returns the name of a deleted topic whose partition the node still has, or "" if
// there is none. It passes over a group for which the node is fetching a snapshot, because the
// node applies no entries of that group until the snapshot is complete.
func (c *Core) Stray() string {
	for i, g := range c.Groups {
		if c.consensus.Replica(uint32(i+1)).Incoming != nil {
			continue
		}
		for _, p := range g.Partitions {
			if t := c.Meta.ByName[p.Topic]; t == nil || !t.Owns(p.ID) {
				return p.Topic
			}
		}
	}
	return ""
}

// Idle describes work that the node could do but has left undone, or returns "". After a step
// the result must be "", because each step runs until there is no more progress. Idle finds some
// work by doing it, so the node is unusable after any other result.
func (c *Core) Idle() string {
	if !c.isSettled() {
		return ""
	}
	return cmp.Or(c.delivery.Idle(), c.unsettled())
}

func roleOf(leader, elects, learner bool) step.Role {
	switch {
	case leader:
		return step.Leader
	case elects:
		return step.Candidate
	case learner:
		return step.LearnerRole
	}
	return step.Follower
}

// Finished returns two counts of finished messages for each channel that the node delivers:
// done counts the messages that consumers have finished, and written counts those recorded
// as finished in the log.
func (c *Core) Finished() (done, written map[uint32]int64) { return c.delivery.Finished() }

// TakesPart reports whether the node votes and acknowledges.
func (c *Core) TakesPart() bool { return c.peers.Identity.Born && c.Quarantine == "" }

// Quarantined returns the reason why the node is permanently excluded from Raft, or "" if
// it is not.
func (c *Core) Quarantined() string { return c.Quarantine }

// Stats returns a consistent snapshot of the statistics of the node and all of its topics.
func (c *Core) Stats() *step.Stats { return c.stats("", "") }

// IsDiskFull reports whether the last attempt to create the next journal file has failed.
func (c *Core) IsDiskFull() bool { return c.writer.Why != "" }
