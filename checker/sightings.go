package checker

import (
	"strings"

	"pestle/history"
)

// A sighting is any event that shows a message at a position. Whatever its source, it must pass
// these checks:
//
//   - A producer sent the message to that topic (no-phantom-messages).
//   - The position holds no other message (position-consistency).
//   - The partition is the one that the message was acked in (wrong-destination).
//   - The message has no more copies than sends that can have stored one (delivery-guarantee).
//   - The offset follows the producer's earlier acks, and keeps the order of its transaction
//     (ack-position-order).

// source is a set of the ways in which a copy of a message can be seen.
type source uint8

const (
	// fromWrite is the write of a transaction that is about to commit. The copy takes up its
	// position, but readers may never get it.
	fromWrite source = 1 << iota
	fromAck
	fromRead // A delivery, a read in a transaction, or a read after the drain.
)

// sighting says when and where a message was seen, and by whom.
type sighting struct {
	at                    int64
	consumer, broker, pos string
}

// sight checks a sighting of m in its topic. The event may lack a position.
func (c *Checker) sight(m *message, from source, e *history.Event) {
	place, isLog := c.run.placeOf(m.topic, e.Pos)
	if e.What != history.NoteMalformed { // The ID in a damaged body may be wrong.
		c.positions.sighted(m.topic, m.firstAttempt(), from, e)
	}
	if isLog {
		place.recordSendTime(m)
		c.destination.sighted(m, place, from, e)
	}
	if isNew := c.guarantee.sighted(m, from, e); isLog {
		c.ackOrder.sighted(m, place, from, isNew, e)
	}
}

// sightInNote checks a sighting that is neither an ack nor a delivery. It returns the message's
// full state, if the checker has that. A message stays compact unless the sighting contradicts
// it, because the read-back shows every message of the run.
func (c *Checker) sightInNote(from source, e *history.Event) *message {
	if p, counter := c.run.sender(e.ID); p != nil {
		facts, topic := p.compactForm(counter)
		if topic >= 0 && namesTopic(e, c.run.topics[topic]) && p.confirmPosition(counter, e.Pos) {
			c.positions.sighted(c.run.topics[topic], c.run.origin+int64(facts.sent)*sentUnit, from, e)
			return nil
		}
	}
	m := c.lookUpMessage(e.ID)
	if m != nil && namesTopic(e, m.topic) {
		c.sight(m, from, e)
		return m
	}
	code := causeNeverSent
	if m != nil {
		code = causeNeverSentToTopic
	}
	if e.Topic != "" {
		c.positions.stranger(c.run.topicNamed(e.Topic), e)
	}
	// An adapter reports a body that it cannot decode with the counter 0. An application's topic
	// may hold messages that Pestle did not send.
	if from == fromRead && e.ID != "" && !strings.HasSuffix(e.ID, "-0") && !c.service.Declared() && c.run.lostLines == 0 {
		c.phantoms.addUnless(c.run.onBrokers.any.since(c.run.origin, dataDamaged), c.phantoms.phantom(code, e))
	}
	return nil
}

// namesTopic reports whether a note is about the topic t. Notes about transactions need not name one.
func namesTopic(e *history.Event, t *topic) bool { return e.Topic == "" || e.Topic == t.name }

// recordReadBack records a message that was found when its topic was read back.
func (c *Checker) recordReadBack(e *history.Event) {
	m := c.sightInNote(fromRead, e)
	p, counter := c.run.sender(e.ID)
	if p == nil {
		return
	}
	c.loss.kept++
	if _, topic := p.compactForm(counter); topic >= 0 {
		facts := &p.compacted[counter/blockSize][counter%blockSize]
		if !facts.kept {
			c.hazards.outages.readBackCompacted(*facts)
		}
		facts.kept = true
	} else if m != nil {
		c.hazards.outages.readBack(m)
		m.foundInReadBack = true
		for _, s := range m.topic.streams {
			if !c.loss.hasMovedPast(m, s) {
				m.arrivals[s.slot].stored = e.T
			}
		}
	}
}
