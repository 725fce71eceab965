package consensus

import (
	"pestle/broker/proposal"
	"pestle/broker/step"
)

// When publishes arrive faster than a group commits them, they queue up behind this node's window. A
// publish that is submitted just before its deadline is stored, but its client is told that the outcome
// is unknown. The node therefore refuses a publish that has waited too long. It was never
// submitted, so it is in no log. A group that commits nothing is not overloaded, and its publishes wait on.
//
// A burst may use nearly all the time that its publishes have. After a refusal the node is busy, and keeps
// the queue short, because a longer one would delay every response and acknowledge no more.

const (
	// RequestTimeout is the longest time that a client waits for the response to a request.
	RequestTimeout = 5000 * step.Millisecond

	busyWait = 1000 * step.Millisecond // Longest wait for the window while the node is busy.
	busyFor  = 5000 * step.Millisecond // Time for which a node counts as busy after a refusal.

	// longStall is the time without a commit after which the queue gets busyWait to drain. Its publishes
	// have waited for the stall, and not for each other.
	longStall = 3000 * step.Millisecond

	busyWarningInterval = 60_000 * step.Millisecond // Shortest time between two log lines about one group.

	// refusalBudget is the number of refused publishes after which the rest wait for the next step.
	refusalBudget = 2000
)

// busyText explains to a client why a publish was refused under overload.
const busyText = "the cluster is busy: publishes arrive faster than it can store them; nothing was stored, so slow down and try again"

// overload is the state of a node's queue of publishes to one group. Its times are monotonic.
type overload struct {
	backlogged bool  // The window has held back a publish, and the queue has not been empty since.
	appliedAt  int64 // Time at which this node last applied an entry of the group.
	resumedAt  int64 // Time of the first such entry after a long stall.
	busyUntil  int64
	quietUntil int64 // Time before which no further warning is logged.
}

// noteApplied records that this node applies an entry of the group.
func (o *overload) noteApplied(now int64) {
	if now-o.appliedAt >= longStall {
		o.resumedAt = now
	}
	o.appliedAt = now
}

// IsBusy reports whether this node has recently refused a publish to the group because of overload.
func (c *Consensus) IsBusy(s *Replica) bool { return c.Now.Mono < s.overload.busyUntil }

// isTooLate reports whether a queued publish must be refused instead of submitted.
func (c *Consensus) isTooLate(s *Replica, p *proposal.Proposal) bool {
	commits := c.Now.Mono-s.overload.appliedAt < busyWait && c.Now.Mono-s.overload.resumedAt >= busyWait
	if !s.overload.backlogged || !commits || p.Term != 0 { // With a term, an earlier leader may have stored it.
		return false
	}
	longest := int64(busyWait)
	if !c.IsBusy(s) {
		longest = max(busyWait, RequestTimeout-busyWait-2*s.flow.Latency())
	}
	return c.Now.Mono-p.Queued > longest
}

// refuseAsBusy refuses a queued publish. It returns false if that has to wait for the next step.
func (c *Consensus) refuseAsBusy(s *Replica, p *proposal.Proposal, fx *step.Effects) bool {
	if c.refusedNow >= refusalBudget {
		c.Deadlines.Set(&c.refuseLater, c.Now.Mono+1, step.Wake{})
		return false
	}
	c.refusedNow += len(p.Waiting)
	s.overload.busyUntil = c.Now.Mono + busyFor
	if c.Now.Mono >= s.overload.quietUntil {
		s.overload.quietUntil = c.Now.Mono + busyWarningInterval
		fx.Warn("busy: refusing publishes that cannot be committed in time", step.Int("group", s.ID),
			step.Int("waited_ms", (c.Now.Mono-p.Queued)/step.Millisecond), step.Int("commit_ms", s.flow.Latency()/step.Millisecond),
			step.Advice("slow down the producers, or check the disks and the links between the nodes"))
	}
	s.Proposed.Remove(p.Ticket)
	c.notifyRefused(p, proposal.Refusal{Cause: proposal.CauseBusy, Text: busyText}, fx)
	return true
}
