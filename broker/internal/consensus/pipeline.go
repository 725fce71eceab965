package consensus

import (
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// WithdrawnText explains to a client why a publish was withdrawn.
const WithdrawnText = "an earlier publish on this connection has failed; nothing was stored, so try again"

// sweeping is the state of the search for withdrawn publishes; see proposal.Pipeline.
type sweeping struct {
	failures  uint64 // Number of failures that have withdrawn publishes.
	allowance step.Allowance
}

// WithdrawAfter makes sure that no publish is submitted that follows a failed one in its pipeline.
func (c *Consensus) WithdrawAfter(failed *proposal.Share) {
	if failed.Pipeline.Fail(failed.Position) {
		c.sweeping.failures++
	}
}

// needsSweep reports whether an entry may have publishes that were withdrawn.
func (c *Consensus) needsSweep(p *proposal.Proposal) bool {
	return p.Kind == state.KindPublish && p.Term == 0 && p.Swept != c.sweeping.failures
}

// sweep refuses the withdrawn publishes of an entry.
func (c *Consensus) sweep(s *Replica, p *proposal.Proposal, fx *step.Effects) {
	p.Swept = c.sweeping.failures
	c.Work.Add(len(p.Waiting))
	for _, w := range s.Proposed.Sweep(p) {
		c.Progressed()
		w.Part().Cause = proposal.CauseWithdrawn
		w.Failed(WithdrawnText, fx)
	}
}

// sweepNextTurn sweeps the entries whose turn has come, so that their lane does not pay for withdrawn
// publishes. It reports whether a turn is ready for admission.
func (c *Consensus) sweepNextTurn(s *Replica, fx *step.Effects) (ready bool) {
	for s.Proposed.InLanes() > 0 {
		p := s.Proposed.NextPublish()
		if p == nil || !c.needsSweep(p) {
			return true
		}
		if !c.sweeping.allowance.Take(c.Loop, len(p.Waiting), refusalBudget) {
			return false
		}
		c.sweep(s, p, fx)
	}
	return false
}

// HasFirmRoom reports whether more bytes may be exempt from shedding in the lane of an entry.
func (c *Consensus) HasFirmRoom(p *proposal.Proposal, bytes int) bool {
	s := c.Replica(p.Group)
	return s.Proposed.HasFirmRoom(p, bytes, c.windowOf(s))
}
