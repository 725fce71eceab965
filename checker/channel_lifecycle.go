package checker

import (
	"slices"

	"pestle/history"
)

// administer records an admin operation on a topic or channel.
func (c *Checker) administer(e *history.Event) {
	t, from := c.run.topicNamed(e.Topic), c.admin.confirm(e)
	c.run.onWorkload.grant(adminOperation, e.T, e.T)
	if e.Channel == "" {
		c.admin.recordPause(&t.pausedAt, e)
		if e.What == history.NoteDeleted {
			t.logs = nil // A recreated topic restarts its offsets.
			c.positions.deleted(t)
		}
	}
	first := !slices.ContainsFunc(t.streams, func(s *stream) bool { return s.exists })
	for _, s := range t.streams {
		if e.Channel != "" && s.channel != e.Channel {
			continue
		}
		if e.Channel != "" || e.What == history.NoteDeleted { // Deleting a topic deletes its channels.
			c.admin.recordPause(&s.pausedAt, e)
		}
		switch e.What {
		case history.NoteCreated:
			if e.Channel != "" {
				if !first && (!s.exists || s.gone) { // Creating a channel that already exists changes nothing.
					c.exempt(s, t.pausedAt)
				}
				s.exists, s.gone = true, false
			}
		case history.NoteDeleted:
			s.exists, s.gone = false, true
			c.pause(s, s.topic.pausedAt > 0) // A recreated channel is paused only if its topic is.
			c.recordDiscard(s, e, from)
		case history.NoteEmptied:
			c.recordDiscard(s, e, from)
		default:
			c.pause(s, e.What == history.NotePaused)
		}
	}
}

// recordDiscard records that a channel's messages were discarded between from and e. Its
// consumers may still be processing deliveries that the target has stopped counting as in flight.
func (c *Checker) recordDiscard(s *stream, e *history.Event, from int64) {
	held := s.topic.pausedAt
	if e.Channel == "" {
		held = 0
	}
	c.exempt(s, held)
	s.grant(discarded, e.T, e.T)
	if s.emptiedAt = 0; e.Channel == "" || held > 0 {
		return // The topic may still hold messages that the channel will get.
	}
	s.emptiedAt, s.emptiedFrom = e.T+1, from
	c.admin.emptied++
	for _, by := range s.consumers {
		by.links.of(anyBroker).grant(channelEmptied, e.T, e.T+c.run.lease())
	}
}

// exempt records that a channel need not deliver the messages published so far. The
// exception is messages that a paused topic still holds. The last argument is the time when
// the topic was paused, or 0. Scanning all messages is acceptable because admin operations
// are rare.
func (c *Checker) exempt(s *stream, held int64) {
	s.createdAt = c.run.now
	for _, p := range c.run.producers {
		//det:orderfree each message is changed alone
		for _, m := range p.open {
			if m.topic != s.topic || held > 0 && m.firstAttempt() >= held {
				continue
			}
			if a := &m.arrivals[s.slot]; a.expected() {
				a.notExpected = true
				m.missing--
				if m.acked > 0 {
					c.loss.owed--
				}
				c.complete(m)
			}
		}
	}
}

// leavesWithin is the longest time, in ns, that a healthy target needs to notice that a
// consumer has connected or disconnected.
const leavesWithin = 300_000_000

// recordConsumerLeft records that a consumer may have left its channels. An ephemeral
// channel may then have been deleted, unless another healthy consumer is connected.
func (c *Checker) recordConsumerLeft(by *consumer) {
	for _, s := range by.streams {
		s.maybeAbandoned = s.maybeAbandoned || s.ephemeral && !slices.ContainsFunc(s.consumers, func(other *consumer) bool {
			return other != by && other.connected > 0 && other.onLink(anyBroker, c.run.now-failoverLag, anyDisruption) == 0
		})
		if s.ephemeral && len(c.run.brokers) == 1 && c.run.now <= by.hungUp+leavesWithin && !slices.ContainsFunc(s.consumers, func(other *consumer) bool { return other.connected > 0 }) {
			s.left = c.run.now + 1
		}
	}
}

// recordRecreated records that an ephemeral channel may have been recreated.
func (c *Checker) recordRecreated(s *stream) {
	s.absentDuring = [2]int64{}
	if s.left > 0 && c.run.onWorkload.since(c.run.origin, adminOperation) == 0 { // No admin operation can have created the channel.
		s.absentDuring = [2]int64{s.left + leavesWithin, c.run.now - leavesWithin}
	}
	s.left = 0
	s.maybeAbandoned, s.pausedAt, s.emptiedAt = false, 0, 0
	c.exempt(s, s.topic.pausedAt)
}

// pause records that a channel was paused or resumed. The checker treats a pause like a
// stall of the connections to the channel's consumers.
func (c *Checker) pause(s *stream, paused bool) {
	if s.paused == paused {
		return
	}
	s.paused = paused
	for _, x := range s.pauses {
		x.end(c.run.now)
	}
	if s.pauses = nil; !paused {
		return
	}
	c.consuming.close(s, channelPaused)
	for _, by := range s.consumers {
		s.pauses = append(s.pauses, by.links.of(anyBroker).open(channelPaused, c.run.now))
	}
}
