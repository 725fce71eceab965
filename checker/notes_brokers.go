package checker

import (
	"pestle/history"
	"pestle/internal/runnote"
)

// brokerNote handles the notes about the cluster, and about the resources and invariants of its brokers.
func (c *Checker) brokerNote(e *history.Event) error {
	switch e.What {
	case history.NoteChanging, history.NoteAdded, history.NoteRemoved:
		return c.membership(e)
	case history.NoteLeads:
		c.run.recordLeader(e)
	case history.NoteRebooted:
		c.run.failedBoot = runnote.Read[runnote.Rebooted](e).After
	case history.NoteSettled:
		c.run.neighbourSetup = runnote.Read[runnote.Settled](e).Took
	case history.NoteStarved:
		c.recordStarvation(e)
	case history.NoteClientStarved:
		c.recordClientStarvation(e)
	case history.NoteMemory:
		c.memory.checkSample(c.run.brokers.of(e.Target), e)
	case history.NoteStorage:
		c.storage.checkSample(e)
	case history.NoteHousekeeping:
		c.claims.recordHousekeeping(e)
	case history.NoteWatched:
		c.invariants.watch(e)
	case history.NoteReplica:
		c.invariants.recordReplica(c.run.brokers.of(e.Target), e)
	case history.NoteInvariant:
		c.invariants.broken(e)
	}
	return nil
}
