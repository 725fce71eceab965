package checker

import (
	"fmt"

	"pestle/history"
)

// producerNote handles the notes about a producer's sends and transactions.
func (c *Checker) producerNote(e *history.Event) error {
	p := c.run.producerByName[e.Src]
	switch e.What {
	case history.NoteMistake:
		if p != nil {
			p.grant(invalidPublish, e.T, e.T)
		}
	case history.NoteTransactionRead, history.NoteCommitting:
		return c.transactionNote(p, e)
	case history.NoteGaveUp:
		return c.noteGaveUp(e)
	case history.NoteSentinel:
		return c.noteSentinel(e)
	}
	return nil
}

func (c *Checker) noteGaveUp(e *history.Event) error {
	p, counter, err := c.ownID(e)
	if err != nil {
		return err
	}
	m := p.open[counter]
	if m == nil || m.acked > 0 {
		return fmt.Errorf("a producer cannot give up on %s, which was already acked or never attempted", e.ID)
	}
	m.gaveUp = true
	c.producing.gaveUp(m)
	c.claims.gaveUpAfter(len(m.tries), c.cfg.MaxTries)
	return nil
}

// noteSentinel records a producer's last message. Earlier evidence that a channel was empty
// no longer counts, because it did not cover this message.
func (c *Checker) noteSentinel(e *history.Event) error {
	p, counter, err := c.ownID(e)
	if err != nil {
		return err
	}
	_, topic := p.compactForm(counter)
	if m := p.open[counter]; topic < 0 && (m == nil || m.acked == 0) {
		return fmt.Errorf("the producer's last message (sentinel) %s has not been acked", e.ID)
	}
	p.sentinel = counter
	for _, s := range c.run.streams {
		s.ending.proven = false
	}
	return nil
}
