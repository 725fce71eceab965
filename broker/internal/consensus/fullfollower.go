package consensus

import (
	"slices"

	"pestle/broker/internal/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A follower that cannot create its next journal file declines publishes (see hasRoomFor), and so
// gets none of the later entries either.

// FollowsWithFullDisk reports whether this node must not forward entries that add to a data group.
// They would be committed, but the node might not learn that.
func (c *Consensus) FollowsWithFullDisk(group uint32) bool {
	return c.writer.Why != "" && group != 0 && c.peers.Exist() && !c.Replica(group).Leads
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
		case !p.Behind && p.Match < s.past:
			stuck = stuck || s.mayFreeAfter(p.Match)
		}
	}
	if !stuck {
		return
	}
	last, stored := s.relief, int64(0)
	for _, p := range c.Group(s.ID).Partitions {
		c.Work++
		stored += int64(p.Next - p.NextNeeded(0))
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
