package checker

import (
	"slices"

	"pestle/history"
)

// leftOver handles a note that a work queue still stores a message, although the target
// reports no backlog and has had its time to remove finished messages. That violates the
// property drain in one of two ways:
//
//   - Every channel finished the message, so the queue should have removed it.
//   - A channel did not finish it, and will not get it. It is stuck, but not lost. That is
//     allowed for a message that has reached the limit of deliveries; see delivery_limit.go.
//
// The note proves nothing while a channel has not consumed the producers' last messages,
// because the message may be part of a backlog that the target fails to report.
func (c *Checker) leftOver(e *history.Event) {
	c.sightInNote(fromRead, e)
	topic := c.run.topicNamed(e.Topic)
	var unfinished *stream
	parked := false
	if p, counter := c.run.sender(e.ID); p != nil {
		if m := p.open[counter]; m != nil && m.topic == topic {
			for _, s := range topic.streams {
				a := &m.arrivals[s.slot]
				a.stored = e.T
				if !a.expected() {
					continue
				}
				if c.run.mayHaveReachedLimit(m, s) {
					parked = true
				} else {
					unfinished = s
				}
			}
		}
	}
	if slices.ContainsFunc(topic.streams, func(s *stream) bool { return len(c.loss.unseenSentinels(s)) > 0 }) {
		return
	}
	if unfinished == nil && parked {
		c.drain.parked++
		return
	}
	if unfinished == nil {
		c.drain.add(newViolation(e, causeFinishedMessageKept,
			"%s was finished on every channel, but %s still stored it at %s, at position %s", e.ID, e.Text, c.run.at(e.T), e.Pos))
		return
	}
	v := newViolation(e, causeMessageStuck,
		"%s was stuck in %s at %s, at position %s: %s had not finished it, but had no message pending", e.ID, e.Text, c.run.at(e.T), e.Pos, unfinished)
	v.Channel = unfinished.channel
	c.drain.add(v)
}
