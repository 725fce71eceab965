package delivery

import (
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
)

// keySweeps is how often within one window an idle partition frees its expired idempotency keys.
// A publish frees them itself, and never takes one for a duplicate.
const keySweeps = 16

func (s *sweeper) sweepKeys(p *state.Partition, now int64) {
	overdue := now - max(sweepInterval, p.KeyLifetime()/keySweeps)
	if s.keysSwept <= overdue && p.HasExpiredKeys(overdue) && s.c.consensus.Admits(s.group, 0, false) == storage.Admitted {
		s.keysSwept = now
		s.c.ExpireKeys(s.group, p)
	}
}

// ExpireKeys proposes that a partition which this node leads forgets the keys whose window has ended.
func (c *Delivery) ExpireKeys(group uint32, p *state.Partition) {
	if p.KeyLifetime() != 0 {
		c.consensus.Propose(proposal.Proposal{
			Group: group, Kind: state.KindPublish, Payload: state.KeyExpiry(c.consensus.LevelFor(group), p.ID), Essential: true, InTerm: c.consensus.Replica(group).Serving,
		})
	}
}
