package checker

import (
	"fmt"
	"strings"

	"pestle/history"
)

// drainNote handles the notes about the messages that the brokers still hold, mostly after the drain.
func (c *Checker) drainNote(e *history.Event) error {
	switch e.What {
	case history.NoteDrained, history.NoteBacklog, history.NoteStored:
		return c.recordStatusPoll(e)
	case history.NoteSlowStatus:
		c.drain.slowStatus = true
	case history.NoteFreshConsumers:
		c.beginFreshRound(e.T)
	case history.NoteKept:
		c.recordReadBack(e)
	case history.NoteReadBack:
		c.loss.readBack(c.run.topicNamed(e.Topic), e.T)
	case history.NoteUnreadable:
		c.run.topicNamed(e.Topic).unread = e.Topic + " could not be read back to its end: " + e.Text
	case history.NoteReplicasKeep:
		c.run.keeping = keptMessages{declared: true, channel: strings.Clone(e.Channel)}
	case history.NoteReplicasAsked, history.NoteReplicaHas, history.NoteReplicaRead, history.NoteReplicasDone:
		return c.loss.replicas.note(c.run, e)
	case history.NoteLeftOver:
		c.leftOver(e)
	case history.NoteLogged:
		c.loss.vanishings.logged(e)
	case history.NoteVanished:
		return c.vanished(e)
	}
	return nil
}

// recordStatusPoll handles the result of a status poll of a channel: the channel is empty, has a
// backlog, or still stores a given message.
func (c *Checker) recordStatusPoll(e *history.Event) error {
	s := c.run.streamNamed(e.Topic, e.Channel)
	switch {
	case s == nil:
		return fmt.Errorf("the plan has no channel %s/%s", e.Topic, e.Channel)
	case e.What == history.NoteDrained:
		c.loss.recordBacklog(s, e)
		c.drain.empty(s)
		return nil
	case e.What == history.NoteBacklog:
		c.loss.recordBacklog(s, e)
		c.drain.left[s.index] = e.Text
		c.drain.cutShort = c.drain.cutShort || e.Text == BacklogNotAwaited
		return nil
	}
	p, counter := c.run.sender(e.ID)
	if p == nil {
		return nil // No producer sent this ID, but that is a violation only once it is consumed.
	}
	if m := p.open[counter]; m != nil && m.topic == s.topic {
		if m.arrivals[s.slot].stored == 0 {
			c.loss.stored++
		}
		m.arrivals[s.slot].stored = e.T
		c.hazards.outages.readBack(m)
	} else if _, topic := p.compactForm(counter); topic >= 0 {
		p.compacted[counter/blockSize][counter%blockSize].inBatch = 0 // the checker's compact summary of a message cannot record that it is still stored
	}
	return nil
}
