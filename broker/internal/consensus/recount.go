package consensus

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/broker/journal"
)

// These fields are not totals. Times: Consensus.resumedAt, Replica.appendArrivedAt,
// Replica.settled, Replica.outpaced, Replica.neededFor. Budgets for each step: Replica.appliedNow. A reused buffer:
// Consensus.copies.

// Miscounted checks the running totals of all groups against a recount. It describes the
// first mismatch, or returns "" if there is none. Call it between steps.
func (c *Consensus) Miscounted() string {
	if c.Quarantine != "" {
		return "" // The groups were abandoned in the middle of their work.
	}
	queued := int64(0)
	for _, p := range c.queue {
		placed := p.next
		if p.Snapshot != nil {
			placed -= 2 // See nextRecord.
		}
		for _, e := range p.Entries[min(max(placed, 0), len(p.Entries)):] {
			queued += journal.RecordSize(len(e.GetData()))
		}
	}
	if queued != c.queued || c.handed != 0 && !slices.ContainsFunc(c.Replicas, (*Replica).resting) { // Run leaves a resting group's output to the next step.
		return fmt.Sprintf("entries of %d bytes wait for the journal, but the counters say %d and %d more", queued, c.queued, c.handed)
	}
	for _, s := range c.Replicas {
		if wrong := cmp.Or(s.Log.Miscounted(), s.Proposed.Miscounted(maxGathered)); wrong != "" {
			return fmt.Sprintf("group %d: %s", s.ID, wrong)
		}
	}
	return ""
}

// Leftover describes something that the groups still hold, or returns "". It must return ""
// soon after the cluster has no clients and no topics.
func (c *Consensus) Leftover() string {
	if len(c.queue)+len(c.unsynced)+len(c.held) > 0 {
		return fmt.Sprintf("%d appends wait for the journal, %d for a sync, and %d forwarded proposals for their turn", len(c.queue), len(c.unsynced), len(c.held))
	}
	if len(c.line.waiting) > 0 {
		return fmt.Sprintf("%d proposers wait for earlier entries to be committed", len(c.line.waiting))
	}
	for _, s := range c.Replicas {
		switch {
		case len(s.Proposed.All) > 0:
			return fmt.Sprintf("group %d has %d pending proposals, the first of kind %d", s.ID, len(s.Proposed.All), s.Proposed.All[0].Kind)
		case s.Proposed.InLanes() > 0 || s.admission.reserved != 0:
			return fmt.Sprintf("group %d has %d publishes or claims in lanes, and %d reserved bytes", s.ID, s.Proposed.InLanes(), s.admission.reserved)
		case len(s.early) > 0:
			return fmt.Sprintf("group %d holds %d appends until the journal has room", s.ID, len(s.early))
		case s.Incoming != nil:
			return fmt.Sprintf("group %d is fetching a snapshot", s.ID)
		case len(s.laggards)+len(s.repairs) > 0:
			return fmt.Sprintf("group %d is sending %d snapshots and repairing %d messages", s.ID, len(s.laggards), len(s.repairs))
		case len(s.Streams) > 0 && !s.Leads && s.Serving != 0:
			return fmt.Sprintf("group %d remembers the forwarded proposals of an earlier term", s.ID)
		case s.Log.Size() > 2*c.Config.LogBytes:
			return fmt.Sprintf("group %d keeps %d bytes of entries in memory, but the limit is %d", s.ID, s.Log.Size(), c.Config.LogBytes)
		}
	}
	return ""
}
