package checker

import (
	"fmt"

	"pestle/history"
	"pestle/internal/runnote"
)

// consumerNote handles the notes about a consumer's readiness for messages.
func (c *Checker) consumerNote(e *history.Event) error {
	by := c.run.consumerByName[e.Src]
	if by == nil {
		return nil
	}
	switch e.What {
	case history.NoteCredit:
		n := runnote.Read[runnote.Credit](e)
		by.credit = credit{known: true, count: int64(n.Ready), since: e.T}
		for _, s := range by.streams {
			s.answered = e.T // The consumer may have been unable to take messages until now.
		}
		if n.Ready == 0 {
			by.grant(resting, e.T, e.T+n.For)
			c.consuming.recordBreak(by, n.For)
		}
	case history.NoteHungUp:
		by.grant(resting, e.T, e.T)
		by.hungUp = e.T
	case history.NoteHolding:
		by.heldUntil = never
	case history.NoteAnswering:
		by.heldUntil = e.T
	case history.NoteDeaf:
		by.grant(notReading, e.T, e.T+runnote.Read[runnote.Deaf](e).For)
	}
	return nil
}

// deliveryNote handles the notes about deliveries, and about a consumer's answers and offsets.
func (c *Checker) deliveryNote(e *history.Event) error {
	switch e.What {
	case history.NoteForgot:
		return c.recordResponse(e)
	case history.NoteMalformed:
		return c.consume(e, true)
	case history.NoteAssigned, history.NoteCommitted:
		return c.progress(e)
	case history.NoteOverrun:
		_, by, err := c.reader(e)
		if err == nil {
			c.flow.overrun(by, e)
		}
		return err
	case history.NoteFinishConfirmed:
		s, _, err := c.reader(e)
		if err == nil {
			c.confirmed.recordConfirmation(s, e)
		}
		return err
	case history.NoteFinishPending, history.NoteFinishTaken:
		s, _, err := c.reader(e)
		if err == nil {
			c.guarantee.slowFinishes.note(s, e)
			c.finality.noteSlowFinish(s, e)
		}
		return err
	}
	return nil
}

// progress handles a history note that gives a consumer's assigned or committed offset in a
// Kafka-style partition.
func (c *Checker) progress(e *history.Event) error {
	s, by, err := c.reader(e)
	if err != nil {
		return err
	}
	place, isLog := c.run.placeOf(s.topic, e.Pos)
	switch {
	case !isLog:
		return fmt.Errorf("position %.80q must have the form <partition>/<offset>", e.Pos)
	case e.What == history.NoteCommitted:
		c.committing.commits(s, by, place, e)
	default:
		s.grant(reassignment, e.T, e.T)
		c.exclusive.begins(s, by, place, e)
		c.polling.begins(by, place)
		c.committing.begins(s, by, place, e)
	}
	return nil
}
