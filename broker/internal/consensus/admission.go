package consensus

import (
	"math"
	"slices"

	"pestle/broker/internal/flow"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A log is one queue, and an entry in it can be neither overtaken nor refused. Each node therefore admits
// only a window of its publishes and dead letters to a group, and keeps the rest in fair lanes (see
// proposal.List). The window also makes a slow follower slow its own publishers. They could otherwise push it
// out of the leader's log, and a snapshot would hide the outcome of their publishes.

const (
	// minTarget is the shortest time in which a window's proposals should be applied.
	minTarget = 400 * step.Millisecond
	// syncTime is the part of a window's target that is left for the disks.
	syncTime = 200 * step.Millisecond
	// maxTarget limits the target where even a small commit is slow.
	maxTarget = 2000 * step.Millisecond
	// quietBytes is the most that a node may apply or sync in all groups during a commit whose time still counts as
	// that of a small one.
	quietBytes = 32 << 10

	spareWindow = 16 << 10
	// An entry of up to smallEntry bytes passes a full window if its turn has come, so that a quiet topic does not
	// wait for the commit of large entries. At most spareWindow bytes pass until the window has room again.
	smallEntry = 2 << 10
	// admissionGain lets a burst start faster than a link allows, because no heartbeat waits behind the log.
	admissionGain  = 4
	admissionBonus = 500 * step.Millisecond // See flow.Limits.Bonus.
)

// admission is the state of this node's window in one group.
type admission struct {
	window    flow.Window
	floor     int64 // Time of a small commit, which a smaller window would not save, in ns.
	reserved  int   // Bytes of granted claims that are not proposed yet.
	passed    int   // Bytes of the small entries that have passed the full window.
	proposers []proposer
}

// proposer is the rate at which a group applies the proposals of one node.
type proposer struct {
	node uint64
	rate flow.Rate
}

// limitsOf returns the limits of this node's window in a group. Its target allows for full links, which a
// follower's proposal crosses twice as often. It also leaves time for two small commits, because the window
// would otherwise shrink to nothing where those are slow.
func (c *Consensus) limitsOf(s *Replica) flow.Limits {
	links, distance := c.peers.RoundTrip(), c.peers.Distance()
	if !s.Leads {
		links *= 2
		distance *= 2
	}
	target := max(minTarget, max(links, distance*3/2)+syncTime, min(2*s.admission.floor, maxTarget))
	return flow.Limits{Target: target, Distance: distance, Spare: spareWindow, Gain: admissionGain, Bonus: admissionBonus}
}

// windowOf returns how many bytes of this node's proposals may be submitted to a group and not yet applied.
func (c *Consensus) windowOf(s *Replica) int64 {
	return s.admission.window.Size(c.Now.Mono, c.limitsOf(s))
}

// holdRule says when the lanes wait.
type holdRule uint8

const (
	holdForWindow holdRule = iota // While this node's window is full, or a snapshot would hide their outcome.
	holdToGather                  // Also while a leader gathers publishes during a sync.
)

// admitNext gives the next lane its turn. It returns false if the rule holds the lanes.
func (c *Consensus) admitNext(s *Replica, rule holdRule, fx *step.Effects) bool {
	if s.Incoming != nil && !s.Leads {
		return false
	}
	passing := 0
	if !c.hasRoom(s) {
		size := s.Proposed.NextBytes()
		passing = s.admission.passed + size
		if size > smallEntry || passing > spareWindow {
			c.watchLanes(s)
			return false
		}
	}
	if rule == holdToGather && s.Leads && !c.line.has(s.ID, c.Config.Node) && c.writer.Gathers() {
		return false
	}
	if s.Leads && !c.mayAppend(s, c.Config.Node, s.Proposed.NextBytes()) {
		c.watchLanes(s)
		return false
	}
	c.Config.Guards.AddIf(guard.SmallEntryPassed, passing > 0)
	s.admission.passed = passing
	s.Proposed.AdmitNext(fx)
	c.Progressed()
	return true
}

// hasRoom reports whether this node's window in a group has room for another entry.
func (c *Consensus) hasRoom(s *Replica) bool {
	used := s.Proposed.SubmittedBytes() + s.admission.reserved
	if int64(used) >= c.windowOf(s) {
		return false
	}
	if s.Leads && !s.Group.IsFarAhead() { // Raft's window does not limit a leader without followers.
		return true
	}
	return used < s.Group.Window()
}

// noteSubmitted records that one of this node's proposals leaves for the log.
func (c *Consensus) noteSubmitted(s *Replica, p *proposal.Proposal) {
	p.Trip = s.admission.window.Begin(c.Now.Mono)
	p.AppliedBefore = c.appliedBytes
	p.SyncedBefore = c.writer.SyncedBytes(math.MaxInt64)
}

// noteEntry records an applied entry of any node. All groups and nodes may share a disk or a link, so the
// busiest of them is the rival of every window.
func (c *Consensus) noteEntry(s *Replica, e *replica.Entry) {
	c.appliedBytes += uint64(len(e.Payload))
	s.shedding.noteApplied(c.Now.Mono)
	a := &s.admission
	i := slices.IndexFunc(a.proposers, func(x proposer) bool { return x.node == e.Origin.Node })
	if i < 0 {
		a.proposers = slices.DeleteFunc(a.proposers, func(x proposer) bool { return x.rate.IsZero(c.Now.Mono) })
		i = len(a.proposers)
		a.proposers = append(a.proposers, proposer{node: e.Origin.Node})
	}
	a.proposers[i].rate.Add(c.Now.Mono, int64(len(e.Payload)))
	c.busiest.Raise(c.Now.Mono, a.proposers[i].rate)
}

// noteApplied records that one of this node's proposals is applied.
func (c *Consensus) noteApplied(s *Replica, p *proposal.Proposal) {
	a := &s.admission
	took := c.Now.Mono - p.Trip.Began
	synced := c.writer.SyncedBytes(took / 4) // The followers may have finished a large sync just before this node.
	wasSmall := c.appliedBytes-p.AppliedBefore <= quietBytes && synced-p.SyncedBefore <= quietBytes
	if wasSmall || took < a.floor {
		a.floor = took
	}
	a.window.End(c.Now.Mono, p.Trip, int64(len(p.Payload)), c.busiest, c.limitsOf(s))
}

// topicOf returns the number that names the lanes of a partition's topic.
func (c *Consensus) topicOf(partition uint32) uint32 {
	if t := c.Meta.TopicOf(partition); t != nil {
		return t.Partition
	}
	return partition
}

// Claim asks for a turn to propose a dead letter of a partition. Whoever gets the turn calls Reserve.
func (c *Consensus) Claim(at state.Placement, claim *proposal.Claim) {
	c.Replica(at.Group).Proposed.EnqueueClaim(claim, c.topicOf(at.Partition))
}

// Reserve counts bytes against this node's window in a group while their entry is being prepared.
func (c *Consensus) Reserve(group uint32, bytes int) { c.Replica(group).admission.reserved += bytes }

// Release undoes Reserve.
func (c *Consensus) Release(group uint32, bytes int) { c.Replica(group).admission.reserved -= bytes }
