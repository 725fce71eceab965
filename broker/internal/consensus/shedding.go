package consensus

import (
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// When a topic's publishes arrive faster than its share of the window, its lane grows. A publish that is
// submitted just before its deadline is stored, but its client is told that the outcome is unknown. The node
// therefore refuses a publish that has waited too long. It was never submitted, so it is in no log. A group
// that commits nothing is not overloaded, and its publishes wait on.
//
// A burst may use nearly all the time that its publishes have. After a refusal the lane is kept short until it
// is empty, because a longer one would delay every response and acknowledge no more.

const (
	// RequestTimeout is the longest time that a client waits for the response to a request.
	RequestTimeout = 5000 * step.Millisecond

	busyWait = 1000 * step.Millisecond // Longest wait in a lane that has had a refusal.
	busyFor  = 5000 * step.Millisecond // Time for which the statistics call a node busy after a refusal.

	// longStall is the time without a commit after which the lanes get busyWait to drain. Their publishes
	// have waited for the stall, and not for each other.
	longStall = 3000 * step.Millisecond

	shedInterval        = 50 * step.Millisecond     // Time between two checks of lanes that wait.
	busyWarningInterval = 60_000 * step.Millisecond // Shortest time between two log lines about one group.

	// refusalBudget is the number of refused publishes after which the rest wait for the next step.
	refusalBudget = 2000
)

// BusyText explains to a client why a publish was refused under overload.
const BusyText = "the cluster is busy: publishes arrive faster than it can store them; nothing was stored, so slow down and try again"

// shedding is the state of the refusals in one group. Its times are monotonic.
type shedding struct {
	timer      step.Deadline // Set while lanes wait for the window.
	appliedAt  int64         // Time at which this node last applied an entry of the group.
	resumedAt  int64         // Time of the first such entry after a long stall.
	busyUntil  int64
	quietUntil int64 // Time before which no further warning is logged.

	leaderlessUntil int64 // Time before which a request that times out may have waited for a leader.
}

// noteApplied records that this node applies an entry of the group.
func (o *shedding) noteApplied(now int64) {
	if now-o.appliedAt >= longStall {
		o.resumedAt = now
	}
	o.appliedAt = now
}

// IsBusy reports whether this node has recently refused a publish to the group because of overload.
func (c *Consensus) IsBusy(s *Replica) bool { return c.Now.Mono < s.shedding.busyUntil }

// watchLanes schedules the next check of a group's lanes, which wait for the window.
func (c *Consensus) watchLanes(s *Replica) {
	if !s.shedding.timer.IsSet() {
		c.Deadlines.Set(&s.shedding.timer, c.Now.Mono+shedInterval, shedTimer{c, s})
	}
}

// shedTimer refuses the publishes of a group that have waited too long.
type shedTimer struct {
	c       *Consensus
	replica *Replica
}

func (t shedTimer) Expire(now step.Time, fx *step.Effects) {
	c, s := t.c, t.replica
	if !c.mayShed(s) {
		return
	}
	refused := 0
	visited := s.Proposed.Shed(now.Mono-s.longestWait(), now.Mono-busyWait, func(p *proposal.Proposal) bool {
		refused += len(p.Waiting)
		c.refuseAsBusy(s, p, fx)
		return refused < refusalBudget
	})
	c.Work.Add(visited)
	if refused >= refusalBudget {
		c.Deadlines.Set(&s.shedding.timer, now.Mono+1, t)
	}
}

// mayShed reports whether a long wait in a group's lanes means overload.
func (c *Consensus) mayShed(s *Replica) bool {
	commits := c.Now.Mono-s.shedding.appliedAt < busyWait && c.Now.Mono-s.shedding.resumedAt >= busyWait
	return commits && s.Serving != 0 && s.Incoming == nil
}

// longestWait returns the longest time that a publish may wait for its submission, in ns.
func (s *Replica) longestWait() int64 {
	return max(busyWait, RequestTimeout-busyWait-2*s.admission.window.Latency())
}

// ShedsLate reports whether a publish that was held back since a monotonic time comes too late for its lane. The
// caller must then refuse it as busy. The publish may become firm, so it needs time for a lane that still grows.
func (c *Consensus) ShedsLate(to state.Placement, arrived int64, fx *step.Effects) bool {
	s := c.Replica(to.Group)
	waited := c.Now.Mono - arrived
	ahead := int64(0)
	if queued, ok := s.Proposed.OldestQueued(c.topicOf(to.Partition)); ok {
		ahead = c.Now.Mono - queued
	}
	if !c.mayShed(s) || waited+2*ahead <= s.longestWait() {
		return false
	}
	c.noteBusy(s, waited, fx)
	return true
}

// ExplainTimeout says why a request has waited RequestTimeout for some groups without being submitted. If
// they had leaders and kept committing, it has waited for other work, and must be refused as busy.
func (c *Consensus) ExplainTimeout(groups []uint32, fx *step.Effects) (busy bool, why string) {
	var committing *Replica
	for _, group := range groups {
		s := c.Replica(group)
		if s.Serving == 0 || c.Now.Mono < s.shedding.leaderlessUntil {
			return false, "no leader was found in time"
		}
		if c.Now.Mono-s.shedding.appliedAt < longStall && c.Now.Mono-s.shedding.resumedAt >= longStall {
			committing = s
		}
	}
	if committing == nil {
		return false, "the leader has committed nothing for seconds, because its nodes are too busy, or a disk or a link has stalled"
	}
	c.noteBusy(committing, RequestTimeout, fx)
	return true, BusyText
}

func (c *Consensus) refuseAsBusy(s *Replica, p *proposal.Proposal, fx *step.Effects) {
	c.noteBusy(s, c.Now.Mono-p.Arrived, fx)
	c.notifyRefused(p, proposal.Refusal{Cause: proposal.CauseBusy, Text: BusyText}, fx)
}

// noteBusy records that a publish is refused after it has waited for some ns.
func (c *Consensus) noteBusy(s *Replica, waited int64, fx *step.Effects) {
	s.shedding.busyUntil = c.Now.Mono + busyFor
	if c.Now.Mono >= s.shedding.quietUntil {
		s.shedding.quietUntil = c.Now.Mono + busyWarningInterval
		fx.Warn("busy: refusing publishes that cannot be committed in time", step.Int("group", s.ID),
			step.Int("waited_ms", waited/step.Millisecond), step.Int("commit_ms", s.admission.window.Latency()/step.Millisecond),
			step.Advice("slow down the producers, or check the disks and the links between the nodes"))
	}
}
