package checker

import (
	"fmt"

	"pestle/history"
)

// attempt handles the start of a send: it creates the message or adds a retry to it.
func (c *Checker) attempt(e *history.Event) error {
	p, counter, err := c.ownID(e)
	if err != nil {
		return err
	}
	m, tries := p.open[counter], 0
	if m != nil {
		tries = len(m.tries)
	}
	_, compactedTopic := p.compactForm(counter)
	switch {
	case compactedTopic >= 0:
		return fmt.Errorf("%s was already acked", e.ID)
	case e.Topic == "":
		return fmt.Errorf("an attempt event must have a topic")
	case e.Try != 0 && e.Try != tries+1:
		return fmt.Errorf("send attempts are out of sequence: try %d cannot follow try %d", e.Try, tries)
	case c.cfg.MaxTries > 0 && tries == c.cfg.MaxTries:
		return fmt.Errorf("this is try %d, but the plan allows only %d", tries+1, tries)
	case m == nil:
		m = c.newMessage(p, counter, e)
	default:
		if err := retryable(m, e); err != nil {
			return err
		}
		if m.sum == "" {
			m.size, m.sum = e.Size, e.Sum
		}
		c.run.recordResend(e)
		c.hazards.retried(m)
		c.claims.retried++
		c.guarantee.retries++
	}
	c.run.joinBatch(m, e)
	m.tries = append(m.tries, try{at: e.T, batch: p.request.offsets})
	m.topic.sent = e.T
	c.run.keeping.attempted(e)
	m.topic.expiry.attempted(m, e.T)
	p.openTries++
	p.sentinel = 0 // A new send means that the producer's last message is not known yet.
	c.producing.attempted(m)
	c.hazards.attempted(p, e.Size)
	for _, consumed := range c.early.take(e.ID) {
		s, by := c.run.streamNamed(consumed.Topic, consumed.Channel), c.run.consumerByName[consumed.Src]
		c.checkConsume(m, s, by, &consumed, false)
		if m.topic == s.topic { // This delivery was recorded before its send, and the consumer's response was not kept. Assume a finish.
			c.finish(m, m.delivery(fingerprint(consumed.Pos), s.index), s, by, &consumed)
		}
	}
	return nil
}

// newMessage creates the state for a message ID on its first attempt.
func (c *Checker) newMessage(p *producer, counter uint64, e *history.Event) *message {
	m := p.blank(counter)
	m.topic, m.size, m.sum, m.deferral = c.run.topicNamed(e.Topic), e.Size, e.Sum, e.Defer
	for _, s := range m.topic.streams {
		notExpected := s.gone || e.T < s.createdAt
		m.arrivals = append(m.arrivals, arrival{notExpected: notExpected})
		if !notExpected {
			m.missing++
		}
	}
	p.open[counter] = m
	return m
}

// retryable returns an error unless e is a valid retry of m.
func retryable(m *message, e *history.Event) error {
	switch {
	case m.acked > 0:
		return fmt.Errorf("%s was already acked", e.ID)
	case m.gaveUp:
		return fmt.Errorf("the producer already gave up on %s", e.ID)
	case m.tries[len(m.tries)-1].outcome == open:
		return fmt.Errorf("try %d has no outcome yet", len(m.tries))
	case m.topic.name != e.Topic:
		return fmt.Errorf("a retry changed the message's topic from %q to %q", m.topic.name, e.Topic)
	case m.deferral != e.Defer:
		return fmt.Errorf("a retry changed the message's deferral from %d ns to %d ns", m.deferral, e.Defer)
	case m.sum != "" && e.Sum != "" && !m.sameContent(e):
		return fmt.Errorf("a retry changed the message's content from %d bytes with checksum %.16q to %d bytes with checksum %.16q", m.size, m.sum, e.Size, e.Sum)
	}
	return nil
}

// recordOutcome records the outcome of one send. An unknown outcome may later change to
// acked or failed.
func (c *Checker) recordOutcome(e *history.Event, how outcome) error {
	p, counter, err := c.ownID(e)
	if err != nil {
		return err
	}
	m := p.open[counter]
	if m == nil || m.reopened {
		if _, topic := p.compactForm(counter); topic >= 0 || m != nil {
			return fmt.Errorf("%s was already acked", e.ID)
		}
		return fmt.Errorf("%s was never attempted", e.ID)
	}
	number := e.Try
	if number == 0 { // An event recovered from a killed client's state file has no try number.
		number = len(m.tries)
	}
	if number < 0 || number > len(m.tries) {
		return fmt.Errorf("try %d was never started", number)
	}
	if e.Topic != "" && e.Topic != m.topic.name {
		return fmt.Errorf("the message was sent to topic %q, not %q", m.topic.name, e.Topic)
	}
	c.run.answerBatch(m, how, e)
	if how == acked {
		p.lastContact = e.T
	}
	t := &m.tries[number-1]
	switch {
	case t.outcome == open:
		p.openTries = max(p.openTries-1, 0)
	case t.outcome == unknown && how != unknown:
		m.unknown--
		if how == acked {
			c.claims.unknownSeen++
		}
	default:
		return fmt.Errorf("try %d already has an outcome", number)
	}
	t.outcome = how
	c.refusals.obligations++
	c.refusals.ids.answered(&c.refusals.findings, m, number, e)
	c.producing.answered(m, how)
	if how != unknown {
		m.topic.expiry.settled(m, e.T)
	}
	switch how {
	case acked:
		p.lastAck.sent, p.lastAck.at = t.at, e.T
		c.acked(e.Src, m, t)
		c.guarantee.acked(m, e)
		if c.sight(m, fromAck, e); m.acked == 1 {
			c.complete(m)
		}
	case failed:
		m.aborted = e.IsAbort()
		c.loss.aborted = c.loss.aborted || c.cfg.AtomicBatches && m.aborted
		c.guarantee.failedTry(m, e)
		c.refusals.answered(p, t.at, e)
	case unknown:
		m.unknown++
		c.refusals.answered(p, t.at, e)
	}
	return nil
}

func (c *Checker) acked(producer string, m *message, t *try) {
	m.acked++
	m.ackedLast = c.run.now
	c.hazards.acknowledged(producer, m.size)
	if !c.chaos {
		c.acksBeforeChaos++
	}
	byApplication := c.service.Declared() && len(c.cfg.Streams) == 0 // An API can accept inputs without its broker.
	c.run.recordActivity(t.at, &m.producer.scope)
	if len(c.run.brokers) == 1 && !byApplication {
		c.run.recordActivity(t.at, c.run.onBrokers.of(1))
	}
	if m.acked > 1 {
		return
	}
	m.ackedAt = c.run.now
	c.loss.recordAck(m)
	c.ordering.recordAck(m)
	c.consuming.acked(m, c.producing.availableSince)
	c.consuming.ackedInWindow(m)
	c.run.waiting.push(m)
}

// complete removes m from the list of outstanding messages once it is acked and finished on
// every channel. Once no redelivery is expected either, it reduces m to a compact summary.
func (c *Checker) complete(m *message) {
	if m.acked == 0 || m.missing > 0 {
		return
	}
	c.run.waiting.remove(m)
	c.loss.cover(m)
	if m.finishCertainty() != unsettled {
		m.producer.compact(m, c.run.origin)
	}
}

// ownID parses the message ID of a producer's event and verifies that it belongs to that
// producer.
func (c *Checker) ownID(e *history.Event) (*producer, uint64, error) {
	if p, counter := c.run.sender(e.ID); p != nil && p.name == e.Src {
		return p, counter, nil
	}
	name, _, ok := parseID(e.ID)
	switch {
	case !ok:
		return nil, 0, fmt.Errorf("message ID %.80q must have the form <producer>-<counter>", e.ID)
	case name != e.Src:
		return nil, 0, fmt.Errorf("message ID %s does not belong to the producer %s", e.ID, e.Src)
	}
	return nil, 0, fmt.Errorf("the plan has no producer %s", e.Src)
}
