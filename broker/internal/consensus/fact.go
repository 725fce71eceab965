package consensus

import (
	"pestle/broker/internal/replica"
	"pestle/broker/step"
)

// Fact returns a fact of the given kind with the replica's current position and clock.
func (s *Replica) Fact(kind step.FactKind, now step.Time) step.Fact {
	return step.Fact{Kind: kind, Group: s.ID, Index: s.Applied, Term: s.appliedTerm, Leads: s.Leads && s.Serving == s.appliedTerm, Clock: s.Clock.At(now), Mono: now.Mono}
}

// witness reports an entry of a data group to the node's witness, if there is one.
func (c *Consensus) witness(kind step.FactKind, group uint32, entry uint8, payload []byte) {
	if c.Witness != nil && group != 0 {
		f := c.Replica(group).Fact(kind, c.Now)
		f.Entry, f.Payload = entry, payload
		c.Witness(f)
	}
}

// witnessOrigin reports which proposal a committed entry comes from.
func (c *Consensus) witnessOrigin(s *Replica, e *replica.Entry) {
	if c.Witness != nil {
		f := s.Fact(step.FactCommitted, c.Now)
		f.Entry, f.Proposal = e.Kind, step.FactProposal{Node: e.Origin.Node, Life: e.Origin.Life, Ticket: e.Origin.Ticket}
		c.Witness(f)
	}
}
