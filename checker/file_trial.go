package checker

import (
	"fmt"

	"pestle/history"
	"pestle/internal/filepoint"
)

// This file handles the notes of a trial that puts one fault at a broker's file operation.

// fileTrialNote handles a note of such a trial, and ignores any other.
func (c *Checker) fileTrialNote(e *history.Event) error {
	switch e.What {
	case filepoint.NoteFault:
		trial, err := filepoint.ParseTrial(e.Text)
		if err != nil {
			return err
		}
		c.fileFault = fileFault{class: trial.Class(), at: e.T}
	case filepoint.NoteReleased:
		return c.release(e)
	case filepoint.NoteNoStart:
		c.recoveries.add(newViolation(e, causeBrokerDoesNotStart, "%s did not start at %s, although no fault was in force: %s", e.Target, c.run.at(e.T), e.Text))
	case filepoint.NoteRefuses:
		c.recoveries.add(newViolation(e, causeBrokerRefusesWork, "%s did no work at %s, although no fault was in force: %s", e.Target, c.run.at(e.T), e.Text))
	}
	return nil
}

// fileFault is the only fault that sets a trial apart from the others of its sweep.
type fileFault struct {
	class string // "" if the history has no such fault
	at    int64
}

// blame returns the findings with the fault's class in each violation that came after the fault.
func (f fileFault) blame(found findings) findings {
	if f.class == "" {
		return found
	}
	found = found.clone()
	for i, v := range found.list {
		if v.T >= f.at {
			found.list[i].FaultClass = f.class
		}
	}
	return found
}

// release records that a request names a message for removal. The message may then be gone or not.
func (c *Checker) release(e *history.Event) error {
	m := c.lookUpMessage(e.ID)
	if m == nil || m.acked == 0 {
		return fmt.Errorf("%s cannot be released, because it was not acked", e.ID)
	}
	m.foundInReadBack = true
	for i := range m.arrivals {
		if a := &m.arrivals[i]; a.expected() {
			a.notExpected = true
			m.missing--
			c.loss.owed--
		}
	}
	c.complete(m)
	return nil
}
