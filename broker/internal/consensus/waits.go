package consensus

import (
	"maps"
	"slices"

	"pestle/broker/internal/waits"
)

// ReportWaits reports what the node's Raft groups are waiting for.
func (c *Consensus) ReportWaits(report func(waits.Wait)) {
	if len(c.unsynced) > 0 {
		report(waits.Local("the sync of Raft's records", c, c.unsynced[0].batch))
	}
	for _, s := range c.Replicas {
		for p := range s.Proposed.Pending() {
			report(waits.ForCluster("the outcome of a proposal", p, p.Ticket, s.Incoming.progress()))
		}
		if i := slices.IndexFunc(c.queue, func(p unplaced) bool { return p.replica == s }); i >= 0 {
			w := waits.Local("the journal to take a group's next record", c.queue[i].Append, uint64(c.queue[i].next))
			w.NeedsRoom = c.LacksRoom(s.ID)
			report(w)
		}
		if len(s.early) > 0 {
			report(waits.ForRoom("the journal to have room for an append", s.early[0]))
		}
		if s.confUnrecorded {
			report(waits.ForRoom("the journal to take a membership change", s))
		}
		if s.Incoming != nil {
			report(waits.ForSnapshot(s.Incoming, s.Incoming.progress()))
		}
		for _, r := range s.repairs {
			report(waits.ForCluster("a copy of an unreadable message", r))
		}
		if len(s.laggards) > 0 {
			s.reportLaggards(report)
		}
	}
}

func (s *Replica) reportLaggards(report func(waits.Wait)) {
	for _, node := range slices.Sorted(maps.Keys(s.laggards)) {
		u, match := s.laggards[node], uint64(0)
		for _, p := range s.Group.Peers() {
			if p.Node == node {
				match = p.Match
			}
		}
		report(waits.ForPeer("the catching up of a node", u, s.Log.Conf.Has(node), match, u.index, uint64(u.silent)))
	}
}

// progress returns a number that changes with each part of the snapshot. It is 0 without a snapshot.
func (a *incoming) progress() (n uint64) {
	if a == nil {
		return 0
	}
	//det:orderfree the loop only adds
	for _, f := range a.Fetched {
		n += f.next
	}
	return n + a.index + uint64(len(a.State))
}
