package core

import (
	"cmp"

	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/step"
)

// GroupView is where a node stands in a group, for whoever compares nodes. It
// is cheap enough to be asked after every step.
type GroupView struct {
	Role     step.Role
	Term     uint64
	Lead     uint64 // 0: none known
	Leads    bool   // it acts as leader: everything of earlier terms is applied
	Commit   uint64
	Agreed   uint64 // term of the entry at Commit; 0: the node does not have it
	Applied  uint64
	Last     uint64 // of the entries with a place in the journal …
	LastTerm uint64 // … and its term
	Held     uint64 // of a leader, the last entry that it had when it was elected, or has written since; else 0
	Chain    uint64 // hash over all entries up to Applied: equal on nodes that have applied the same
	Whole    bool   // every message that the state needs is here; else some are missing that entries behind Applied finish
	Vote     uint64 // node that it votes for in Term; 0: none yet
	GaveTerm uint64 // term of the last vote that it has given to another node in this life; 0: none
	Gave     uint64 // that node
}

// GroupCount is how many groups the node knows, the metadata's included.
func (c *Core) GroupCount() int { return len(c.consensus.Replicas) }

// View returns where the node stands in a group, which must be below GroupCount.
func (c *Core) View(group uint32) GroupView {
	s := c.consensus.Replicas[group]
	v := GroupView{Applied: s.Applied, Chain: s.Chain, Whole: s.IsWhole(), Last: s.Log.Last(), Commit: s.Log.Hard.Commit, Term: s.Log.Hard.Term, Leads: s.Leads, Vote: s.Log.Hard.Vote, GaveTerm: s.GaveTerm, Gave: s.Gave}
	v.LastTerm, _ = s.Log.Term(v.Last)
	if s.Group != nil {
		st := s.Group.Status()
		v.Held = s.Group.Held()
		v.Role, v.Term, v.Vote, v.Lead, v.Commit = roleOf(st.Leader, st.Elects, st.Learner), st.Term, st.Vote, st.Lead, st.Commit
	}
	v.Agreed, _ = s.Log.Term(v.Commit)
	return v
}

// Voters lists who has a vote in a group, as far as the node knows. The list is
// the core's.
func (c *Core) Voters(group uint32) []uint64 { return c.consensus.Replicas[group].Log.Conf.Voters }

// LogTime returns what the node takes for the log time of a data group, and the
// latest that an entry carries which it has applied.
func (c *Core) LogTime(group uint32) (now, applied int64) {
	return c.consensus.Replicas[group].Clock.At(c.Now), c.Group(group).LogTime
}

// Stored tells the checksum of each message of a data group that is stored behind
// next, which has by partition where the last call ended.
func (c *Core) Stored(group uint32, next map[uint32]uint64, each func(sum uint32)) {
	for _, p := range c.Group(group).Partitions {
		for o := next[p.ID]; o < p.Next; o++ {
			if m, ok := p.Messages.At(o); ok && m.Unread == nil {
				each(m.Sum)
			}
		}
		next[p.ID] = p.Next
	}
}

// State is a hash over the replicated state of a group, of what is in memory and
// not of how it is written down: equal on nodes that have applied the same, and
// are whole. It takes a look at each message that is stored.
func (c *Core) State(group uint32, read index.Reader) uint64 {
	if group == 0 {
		return c.Meta.Sum()
	}
	return c.Group(group).Sum(read)
}

// Body is where a message's body has to be durable.
type Body struct {
	Where journal.Position
	Size  int64
	Sum   uint32 // journal.Sum of it
	Lost  bool   // the node has given it up: the journal gave back something else
}

// Bodies lists the messages of a data group whose bodies are not in memory. For one whose
// page read does not return it lists that.
func (c *Core) Bodies(group uint32, read index.Reader) (list []Body) {
	for _, p := range c.Group(group).Partitions {
		p.Messages.Inspect(read, func(m index.Message) {
			if page := m.Unread; page != nil {
				list = append(list, Body{Where: page.At[0], Size: page.Size})
			} else if m.Body == nil {
				list = append(list, Body{m.Where, int64(m.Size), m.Sum, m.Corrupt})
			}
		})
	}
	return list
}

// Sums lists the checksums of the messages that are stored of a topic.
func (c *Core) Sums(topic string, read index.Reader) (list []uint32) {
	if t := c.Meta.ByName[topic]; t != nil && c.PartitionOf(t) != nil {
		c.PartitionOf(t).Messages.Inspect(read, func(m index.Message) { list = append(list, m.Sum) })
	}
	return list
}

// Surplus finds a message of a data group that is stored, and that no channel needs.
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

// Stray names a topic of which the node has messages, and which was deleted; empty: there
// is none.
func (c *Core) Stray() string {
	for _, g := range c.Groups {
		for _, p := range g.Partitions {
			if t := c.Meta.ByName[p.Topic]; t == nil || t.Partition != p.ID {
				return p.Topic
			}
		}
	}
	return ""
}

// Idle says what the node has to do for a channel, and leaves undone; empty: nothing.
// After a step there never is anything: each step goes on until nothing moves.
func (c *Core) Idle() string {
	if !c.Recovered || c.Stopping != step.Serving || c.Quarantine != "" || c.Exited {
		return ""
	}
	return c.delivery.Idle()
}

// Miscounted says which number of the node's deliveries or files differs from the messages
// that are there; empty: none. It looks at each message that waits.
func (c *Core) Miscounted() string {
	return cmp.Or(c.delivery.Miscounted(), c.writer.Miscounted(c.consensus.Indexes))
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

// Finished counts the messages that are finished, by channel that the node delivers:
// those that its consumers have finished, and those of which the log says it.
func (c *Core) Finished() (done, written map[uint32]int64) { return c.delivery.Finished() }

// TakesPart reports whether the node votes and acknowledges.
func (c *Core) TakesPart() bool { return c.peers.Identity.Born && c.Quarantine == "" }

// Quarantined says why the node takes part in nothing; empty: it does.
func (c *Core) Quarantined() string { return c.Quarantine }

// Stats returns one consistent snapshot, as ReqStats does.
func (c *Core) Stats() *step.Stats { return c.stats("", "") }
