package checker

import "pestle/history"

// topicNote handles the notes about a topic's limits, and about the operations on it.
func (c *Checker) topicNote(e *history.Event) error {
	switch e.What {
	case history.NoteRetention:
		return c.run.declareRetention(e)
	case history.NoteDeliveryLimit:
		return c.declareDeliveryLimit(e)
	case history.NoteRequested:
		c.admin.recordRequest(e)
	case history.NoteCreated, history.NoteEmptied, history.NoteDeleted, history.NotePaused, history.NoteResumed:
		c.administer(e)
	}
	return nil
}
