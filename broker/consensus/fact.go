package consensus

import "pestle/broker/step"

// Fact returns a fact of the given kind with the replica's current position and clock.
func (s *Replica) Fact(kind step.FactKind, now step.Time) step.Fact {
	return step.Fact{Kind: kind, Group: s.ID, Index: s.Applied, Term: s.appliedTerm, Leads: s.Leads && s.Serving == s.appliedTerm, Clock: s.Clock.At(now)}
}
