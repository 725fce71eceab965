package checker

import (
	"fmt"
	"slices"

	"pestle/history"
)

// consume judges one message handed to a consumer; malformed says that its
// body was damaged.
func (c *Checker) consume(e *history.Event, malformed bool) error {
	s, by, err := c.reader(e)
	switch {
	case err != nil:
		return err
	case e.Pos == "" && !malformed:
		return fmt.Errorf("a consumed message needs a position")
	case e.Attempts > 0 && e.Sum == "" && !malformed:
		return fmt.Errorf("a message consumed live needs a checksum")
	}
	c.claims.consumed(by, e)
	c.flow.consumed(by, e)
	place, isLog := c.placeOf(s.topic, e.Pos)
	if isLog && (e.Attempts > 0 || malformed) {
		c.polling.consumed(by, place, e)
		c.committing.consumed(s, place)
	}
	if isLog && e.ID != "" && !malformed {
		c.places.holds(place, e)
	}
	m := c.reach(e.ID)
	switch {
	case m == nil && malformed:
		c.phantoms.found(causeUnknownDamagedBody, e)
	case m == nil && c.named(e.ID) && c.early.hold(e):
	case m == nil:
		c.phantoms.found(causeNeverSent, e)
	default:
		if isLog {
			c.placing.consumed(m, place, e)
		} else if !malformed && m.topic == s.topic {
			c.places.outsideLog(m, e)
		}
		c.judgeConsume(m, s, by, e, malformed)
	}
	return nil
}

// judgeConsume judges the consume of a message that was attempted.
func (c *Checker) judgeConsume(m *message, s *stream, by *consumer, e *history.Event, malformed bool) {
	if m.topic != s.topic {
		c.phantoms.found(causeNeverSentToTopic, e)
		return
	}
	c.phantoms.consumed++
	if malformed {
		c.corruption.malformed(m, e)
	} else {
		c.corruption.consumed(m, e)
	}
	c.arrive(m, s, by, e)
}

// named reports that a producer of the plan may yet attempt the id.
func (c *Checker) named(id string) bool {
	p, _ := c.sender(id)
	return p != nil
}

// arrive has a delivery of m on s judged by what was known before, and notes
// it.
func (c *Checker) arrive(m *message, s *stream, by *consumer, e *history.Event) {
	position := fingerprint(e.Pos)
	conn := by.over(c.brokers.of(e.Target))
	live := e.Attempts > 0 // else it is rebuilt: over what it came, and when, is lost
	a := &m.arrivals[s.slot]
	first, done := !a.consumed, false
	if live {
		c.worked(m.firstAttempt(), &by.record, by.links.of(conn.broker), c.troubles.of(conn.broker))
	}
	isNew, allowed := c.guarantee.appeared(m, position, e)
	if isNew {
		c.claims.newPosition(m)
	}
	if !first {
		c.claims.duplicates++
	}
	c.consuming.consumed(m, s, e, first)
	if first {
		c.ordering.firstConsume(m, s, conn, e)
	}
	if allowed || len(m.positions) < maxPositions {
		d := m.delivery(position, s.index)
		c.guarantee.delivered(m, d, s, by, conn, e, !first)
		if live {
			c.ordering.again(m, d, s, by, conn, e)
			c.counting.consumed(m, d, s, conn, e)
			c.holding.consumed(m, d, s, conn, e, first)
			c.late.consumed(m, d, s, conn, e, first)
			c.finality.consumed(m, d, s, conn, e)
		}
		done = live && d.done == by
		c.handed(m, d, by, conn.broker, e)
	}
	if live {
		c.obeying.consumed(m, s, by, conn, e)
		conn.delivered(m, e.T)
		s.came, s.newest = e.T, max(s.newest, m.firstAttempt())
	}
	a.consumed, s.there = true, true
	if done {
		c.confirmed(m, a)
	}
}

// confirmed notes that nobody has to get m any more where a is.
func (c *Checker) confirmed(m *message, a *arrival) {
	if a.finished {
		return
	}
	if a.owed() {
		m.missing--
	}
	a.finished = true
	c.complete(m)
}

// handed notes that the position came once more. One that was rebuilt from a
// state file came at some time since m was sent, and only counts if nobody is
// known to have had it since.
func (c *Checker) handed(m *message, d *delivery, by *consumer, broker int, e *history.Event) {
	d.consumes++
	if by.index < maxConsumers {
		d.seenBy |= 1 << by.index
	}
	if e.Attempts > 0 && int32(e.Attempts) < d.attempts && broker == d.broker && !c.anywhere.since(d.came-noticeLag, anything) {
		return // it was sent before the last one, and read behind it
	}
	came, sent := e.T, max(m.firstAttempt(), d.came)
	if e.Attempts == 0 {
		if came = sent; d.consumes > 1 {
			return
		}
	}
	// A lease that ended before the position was given back had it sent again. What
	// was given back then is that delivery, and it comes once more. So does one that was
	// given back before an earlier one was read, or before it was read itself.
	d.over = d.again == by || d.returned > 0 && (c.leaseOver(d.leased, d.returned) || int32(e.Attempts) < d.attempts)
	d.late = broker != d.broker || int32(e.Attempts) < d.attempts
	d.leased = came
	if c.troubled([]way{{by, broker, came - noticeLag}}, returning) { // it may have been on its way for long
		d.leased = sent
	}
	d.by, d.broker, d.came, d.attempts = by, broker, came, int32(e.Attempts)
	d.finished, d.returned, d.due, d.again, d.done, d.rest = 0, 0, 0, nil, nil, restless
}

// answer notes what a consumer is about to tell the target of a position: that
// it is done with it, gives it back, or needs more time. The target may never
// hear of it.
func (c *Checker) answer(e *history.Event) error {
	s, by, err := c.reader(e)
	if err != nil {
		return err
	}
	p, counter := c.sender(e.ID)
	if p == nil {
		return nil // its consume was a phantom
	}
	m, position := p.open[counter], fingerprint(e.Pos)
	if m == nil {
		if _, topic := p.facts(counter); topic < 0 && !c.early.holds(e.ID) && c.lostAll == 0 {
			return fmt.Errorf("%s has not consumed it", e.Src)
		}
		return nil
	}
	if m.topic != s.topic || len(m.positions) == maxPositions {
		return nil
	}
	d := m.delivery(position, s.index)
	if !d.seen(by) && !m.reopened && c.lostAll == 0 {
		return fmt.Errorf("%s has not consumed it from position %.80q", e.Src, e.Pos)
	}
	if e.Ev != history.Touch {
		s.worksUntil = min(s.worksUntil, e.T)
	}
	if e.Ev == history.Finish || e.Ev == history.Requeue {
		s.answered = e.T
	}
	switch {
	case e.Ev == history.Requeue && (d.by != by || d.returned > 0): // it is late
		d.again = by
	case d.by == by && d.returned > 0: // likewise, for a delivery before the one that was given back
		if e.Ev == history.Finish && c.brokers.of(e.Target) != d.broker {
			c.confirmed(m, &m.arrivals[s.slot]) // that may be the later leader's, and was only read first
		} else if e.Ev == history.Finish {
			d.done = by
		}
	case e.Ev == history.Finish:
		c.finish(m, d, s, by, e)
	case d.by != by: // somebody else has it now
	case e.Ev == history.Touch:
		s.worksUntil = e.T + c.lease()
		if e.T < d.leased+c.lease()*9/10 { // else it may be too late
			d.leased = e.T
		}
	case e.Ev == history.Requeue:
		d.returned, d.due = e.T, e.T+e.Defer
	}
	return nil
}

func (c *Checker) finish(m *message, d *delivery, s *stream, by *consumer, e *history.Event) {
	c.finality.finished(s, by, by.over(c.brokers.of(e.Target)), e)
	// A finish that goes to another broker is for a delivery of that one.
	if d.by == by && d.finished == 0 && concerns(c.brokers.of(e.Target), d.broker) {
		d.finished = e.T
		c.drain.worked(s, d.came, e.T)
		c.consuming.worked(s, d.came, e.T)
		c.settling = append(c.settling, settling{m.messageID, d.position, s, e.T})
	}
	if c.cfg.Exact && d.by != by && d.attempts > 0 && !d.late {
		// Who simulates knows that a finish only counts from whom the message was given to
		// last. That may be who has not read it yet.
		d.done = by
		return
	}
	c.confirmed(m, &m.arrivals[s.slot])
}

// settling is a finish that is about to come to rest.
type settling struct {
	messageID
	position uint64
	stream   *stream
	finished int64
}

// rest is how sure it is that a finished position does not come again.
type rest uint8

const (
	restless rest = iota // it may be on its way, or the finish may be lost
	unsure               // likewise, but that was long ago
	forGood              // the finish has been durable for long, and no copy is on its way
)

// settle takes the finishes that came long enough ago. While anything is wrong
// all of them wait.
func (c *Checker) settle() {
	for len(c.settling) > 0 && c.now >= c.settling[0].finished+settleTime && !c.anywhere.since(c.now-settleTime, anything) {
		f := c.settling[0]
		c.settling = c.settling[1:]
		m := f.producer.open[f.counter]
		if m == nil {
			continue
		}
		d := m.delivery(f.position, f.stream.index)
		if d.finished != f.finished { // it came again
			continue
		}
		original := m.positions[0] == f.position
		proven := original && m.arrivals[f.stream.slot].final > 0 // whatever became of its connection
		if d.rest = forGood; !proven && c.troubled([]way{{d.by, d.broker, d.came}}, gone|lost) {
			d.rest = unsure
		} else if original {
			c.finality.prove(m, f.stream, d.broker)
		}
		c.complete(m)
	}
}

// reader returns the stream and the consumer of a consumer's line.
func (c *Checker) reader(e *history.Event) (*stream, *consumer, error) {
	s := c.streamNamed(e.Topic, e.Channel)
	if s == nil {
		return nil, nil, fmt.Errorf("the plan has no channel %s/%s", e.Topic, e.Channel)
	}
	if e.Consumer != "" && e.Consumer != e.Src {
		return nil, nil, fmt.Errorf("it names the consumer %s", e.Consumer)
	}
	if by := c.consumerByName[e.Src]; by != nil && slices.Contains(by.streams, s) {
		return s, by, nil
	}
	return nil, nil, fmt.Errorf("the plan has no consumer %s on %s", e.Src, s)
}

// reach returns the message of an id, which it opens again when it was folded,
// or nil when the id was never attempted.
func (c *Checker) reach(id string) *message {
	p, counter := c.sender(id)
	if p == nil {
		return nil
	}
	if m := p.open[counter]; m != nil {
		return m
	}
	facts, topic := p.facts(counter)
	if topic < 0 {
		return nil
	}
	return c.reopen(p, counter, c.topics[topic], facts)
}

// reopen makes a message of the facts that were left of it.
func (c *Checker) reopen(p *producer, counter uint64, t *topic, facts foldedFacts) *message {
	p.unfold(counter)
	sent := c.origin + int64(facts.sent)*sentUnit
	m := &message{
		messageID: messageID{producer: p, counter: counter}, topic: t,
		reopened: true, covered: true, kept: facts.kept, sumPrint: facts.sum, inBatch: facts.inBatch,
		acked: 1, ackedLast: sent + noticeLag, tries: []try{{at: sent, outcome: acked}}, // hardly later
	}
	if facts.position == 0 { // no channel had to get it
		m.arrivals = append(m.arrivals, make([]arrival, len(t.streams))...)
		for i := range m.arrivals {
			m.arrivals[i].unowed = true
		}
		p.open[counter] = m
		return m
	}
	m.positions = append(m.positions, facts.position)
	for _, s := range t.streams {
		if facts.missed>>s.slot&1 == 1 {
			m.arrivals = append(m.arrivals, arrival{unowed: true})
			continue
		}
		m.arrivals = append(m.arrivals, arrival{consumed: true, finished: true})
		*m.delivery(facts.position, s.index) = delivery{position: facts.position, stream: s.index,
			consumes: 1, by: &c.nobody, came: sent, leased: sent, finished: sent, rest: facts.rest}
	}
	p.open[counter] = m
	return m
}
