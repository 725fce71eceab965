package consensus

import (
	"slices"

	"pestle/broker/internal/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A follower that cannot create its next journal file declines publishes (see admitsAppend), and so
// gets none of the later entries either.

// FollowsWithFullDisk reports whether this node must not forward entries that add to a data group.
// They would be committed, but the node might not learn that.
func (c *Consensus) FollowsWithFullDisk(group uint32) bool {
	return c.writer.Why != "" && group != 0 && c.peers.Exist() && !c.Replica(group).Leads
}

// adoption tracks a follower's wait for the first entry of its leader's term.
type adoption struct {
	waited int    // Consecutive ticks for which the node has had a full disk and has lacked that entry.
	term   uint64 // The last term that the node has served without that entry.
}

// adoptTermIfFull lets a follower submit proposals to a new leader although it has no room for the messages before
// that leader's first entry. Those proposals may be the ones that free the messages. It runs on every tick.
//
// The node cannot tell what became of the proposals that it submitted in earlier terms, so it gives up those that
// must not be applied twice.
func (c *Consensus) adoptTermIfFull(now step.Time, s *Replica, fx *step.Effects) {
	if c.writer.Why == "" || s.ID == 0 || s.Serving != 0 || s.Lead == 0 || s.Lead == c.Config.Node {
		s.adoption.waited = 0
		return
	}
	s.adoption.waited++
	if s.adoption.waited < needTicks {
		return
	}
	for _, p := range slices.Clone(s.Proposed.All) {
		isOnce := p.Kind == state.KindPublish || p.Kind == state.KindSetting || len(p.Waiting) > 0 && !p.Repeatable
		if p.Term == 0 || !isOnce {
			continue
		}
		waiting := p.Waiting
		p.Waiting, p.Abandoned = nil, true
		for _, w := range waiting {
			w.Unknown(hiddenOutcomeText, fx)
		}
	}
	s.adoption = adoption{term: s.Group.Status().Term}
	c.updateLeader(now, s, fx)
}

// The first and the longest pause between two snapshots for a full follower, in ticks. Each snapshot
// takes some of the follower's remaining room.
const (
	firstReliefTicks = 200
	lastReliefTicks  = 128 * firstReliefTicks
)

// relief is the leader's record of the last snapshot that it has caused for a full follower.
type relief struct {
	at, pause uint64 // in ticks
	stored    int64  // the group's backlog at that time, in offsets
}

// relieveFullFollowers lets a full follower learn which messages are finished, so that it can free
// its disk. It drops the entries that the follower has declined, and Raft then sends a snapshot.
// It does so at growing intervals, and whenever the group's backlog has halved.
func (c *Consensus) relieveFullFollowers(s *Replica, peers []replica.Peer, fx *step.Effects) {
	if len(c.peers.Full) == 0 {
		s.relief = relief{}
		return
	}
	upTo, stuck := s.Applied, false
	for _, p := range peers {
		switch {
		case !c.peers.Active(p.Node):
		case !c.peers.IsFull(p.Node):
			upTo = min(upTo, p.Match)
		case !p.Behind && p.Match < s.lag.past:
			stuck = stuck || s.mayFreeAfter(p.Match)
		}
	}
	if !stuck {
		return
	}
	last, stored := s.relief, int64(0)
	for _, p := range c.Group(s.ID).Partitions {
		c.Work++
		stored += p.Published(p.NextNeeded(0), p.Next)
	}
	if (c.Ticks >= last.at+last.pause || 2*stored < last.stored) && s.Log.Trim(0, upTo) {
		fx.Point(step.PointLogTrimmed)
		s.relief = relief{c.Ticks, min(max(2*last.pause, firstReliefTicks), lastReliefTicks), stored}
	}
}

// mayFreeAfter reports whether an applied entry after the given index is not a publish.
func (s *Replica) mayFreeAfter(index uint64) bool {
	base, _ := s.Log.Base()
	for i := s.Applied; i > max(index, base); i-- {
		if e, err := s.Log.Entry(i); err == nil && e.Kind != state.KindPublish {
			return true
		}
	}
	return false
}

// LacksRoom reports whether the group waits for a snapshot, or for a record of its own that the current
// journal file has no room for. It is for the simulator.
func (c *Consensus) LacksRoom(group uint32) bool {
	s := c.Replica(group)
	i := slices.IndexFunc(c.queue, func(p unplaced) bool { return p.replica == s })
	if i < 0 || s.Incoming != nil {
		return s.Incoming != nil
	}
	record, _ := c.nextRecord(&c.queue[i])
	return record.Size() > c.writer.Room()
}
