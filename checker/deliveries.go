package checker

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/history"
	"pestle/internal/runnote"
)

// consume checks the delivery of one message to a consumer. malformed means that the body
// was damaged.
func (c *Checker) consume(e *history.Event, malformed bool) error {
	s, by, err := c.reader(e)
	switch {
	case err != nil:
		return err
	case e.Pos == "" && !malformed:
		return fmt.Errorf("a consume event must have a position field (the message's offset or broker-assigned ID)")
	case e.Attempts > 0 && e.Sum == "" && !malformed:
		return fmt.Errorf("a consume event with an attempts field must have a checksum")
	}
	c.claims.consumed(by, e)
	c.flow.consumed(by, e)
	m := c.lookUpMessage(e.ID)
	sentHere := m != nil && m.topic == s.topic
	if place, isLog := c.run.placeOf(s.topic, e.Pos); isLog && (e.Attempts > 0 || malformed) {
		c.polling.consumed(s, by, place, sentHere && m.arrivals[s.slot].consumed && !m.arrivals[s.slot].finished, e)
		c.committing.consumed(s, place)
	}
	if !sentHere && e.ID != "" && !malformed {
		c.positions.stranger(s.topic, e)
	}
	switch {
	case m == nil && malformed:
		c.phantoms.found(causeUnknownDamagedBody, e)
	case m == nil && c.hasKnownProducer(e.ID) && c.early.hold(e):
	case m == nil:
		c.phantoms.found(causeNeverSent, e)
	default:
		c.checkConsume(m, s, by, e, malformed)
	}
	return nil
}

// checkConsume checks the delivery of a message that a producer has attempted to send.
func (c *Checker) checkConsume(m *message, s *stream, by *consumer, e *history.Event, malformed bool) {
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
	c.loss.fresh.delivered(m, s, by)
	c.arrive(m, s, by, e)
}

// hasKnownProducer reports whether id belongs to a producer in the plan, which may still
// attempt it.
func (c *Checker) hasKnownProducer(id string) bool {
	p, _ := c.run.sender(id)
	return p != nil
}

// arrive runs the property checks on a delivery of m on s and then records the delivery.
func (c *Checker) arrive(m *message, s *stream, by *consumer, e *history.Event) {
	position := fingerprint(e.Pos)
	conn := by.connectionTo(c.run.brokers.of(e.Target))
	live := e.Attempts > 0 // Events recovered from a killed client's state file have no attempt count, connection or true time.
	a := &m.arrivals[s.slot]
	first, done := !a.consumed, false
	by.present = true
	if live {
		c.run.recordActivity(m.firstAttempt(), &by.scope, by.links.of(conn.broker), c.run.onBrokers.of(conn.broker))
		c.run.deliveredDespiteDamage(conn.broker, m.firstAttempt())
		c.run.recordIdleness(s)
		c.recoveries.delivered(conn.broker, m.firstAttempt())
	}
	c.sight(m, fromRead, e)
	tracked := slices.Contains(m.positions, position)
	if !tracked && len(m.positions) < maxPositions {
		m.positions, tracked = append(m.positions, position), true
		c.claims.newPosition(m)
	}
	if !first {
		c.claims.duplicates++
	}
	c.consuming.consumed(m, s, e, first)
	c.drain.stranded.delivered(m, s)
	if first {
		c.ordering.firstConsume(m, s, by, conn, e)
		c.keys.firstConsume(m, s, by, conn, e)
		c.run.recordCatchUp(m, s)
	}
	if tracked {
		d := m.delivery(position, s.index)
		c.guarantee.delivered(m, d, s, by, conn, e, !first)
		if live {
			c.hazards.delivered(m, d, by, conn)
			c.ordering.checkRedelivery(m, d, s, by, conn, e)
			c.attempts.consumed(m, d, s, conn, e)
			c.notEarly.consumed(m, d, s, conn, e, first)
			c.punctual.consumed(m, d, s, conn, e, first)
			c.finality.consumed(m, d, s, conn, e)
			c.confirmed.consumed(s, e)
		}
		done = live && d.staleFinishBy == by
		c.recordDelivery(m, d, by, conn.broker, e)
	}
	if live {
		c.admin.consumed(m, s, by, conn, e)
		conn.delivered(m, e.T)
		s.lastDeliveredAt, s.newest = e.T, max(s.newest, m.firstAttempt())
	}
	a.consumed, s.exists = true, true
	if done {
		c.markFinished(m, a)
	}
}

// markFinished marks m as finished on one channel, given the message's state on that
// channel.
func (c *Checker) markFinished(m *message, a *arrival) {
	if a.finished {
		return
	}
	if a.expected() {
		m.missing--
	}
	a.finished = true
	c.complete(m)
}

// recordDelivery updates d with a new delivery. A delivery that was recovered from a killed
// client's state file has no known time. It therefore counts as the latest delivery only if
// no other is known.
func (c *Checker) recordDelivery(m *message, d *delivery, by *consumer, broker int, e *history.Event) {
	mayHoldOlder := d.consumes > 1 || d.consumes == 1 && d.by == by && maybeSameBroker(broker, d.broker)
	d.consumes++
	if by.index < maxConsumers {
		d.seenBy |= 1 << by.index
	}
	if e.Attempts > 0 && int32(e.Attempts) < d.attempts && broker == d.broker && c.run.disruptedSince(c.run.streams[d.stream], d.deliveredAt-noticeLag) == 0 {
		return // The broker sent this delivery before the previous one, but the client read it later.
	}
	came, sent := e.T, max(m.firstAttempt(), d.deliveredAt)
	if e.Attempts == 0 {
		if came = sent; d.consumes > 1 {
			return
		}
	}
	// One more redelivery is allowed if a REQ for an older delivery may have hit this one.
	// That happens if the message timed out before the REQ, or if the client sent the REQ
	// before it had read all deliveries.
	d.requeuedLate = d.staleRequeueBy == by || d.requeuedAt > 0 && (c.run.leaseOver(d.leased, d.requeuedAt) || int32(e.Attempts) < d.attempts)
	catchesUp := d.late && d.by == by && e.T < d.deliveredAt+noticeLag // It reads several old deliveries in a row.
	d.late = broker != d.broker || int32(e.Attempts) < d.attempts || catchesUp
	earlierDue := cmp.Or(d.due, c.run.leaseEnd(d.leased))
	d.leased, d.rivalDue = came, 0
	if sinceAsked := runnote.SinceAsked(e); sinceAsked > 0 && !c.cfg.Exact { // The message timeout may have started as soon as the consumer asked for the message.
		asked := max(sent, e.T-sinceAsked)
		d.leased = min(came, asked+transitAllowance(c.run.lease()))
	}
	if c.run.onPath(causesRedelivery, deliveryPath{by, broker, came - noticeLag}) != 0 { // A fault or lost connection may have delayed the delivery, so its message timeout may have started earlier.
		d.leased = sent
		if d.consumes > 1 && d.finished == 0 && broker != d.broker && int32(e.Attempts) <= d.attempts { // This broker may be a former leader that does not know of the earlier delivery.
			d.rivalDue = earlierDue
		}
	}
	d.by, d.broker, d.deliveredAt, d.attempts = by, broker, came, int32(e.Attempts)
	d.finished, d.requeuedAt, d.due, d.staleRequeueBy, d.staleFinishBy, d.certainty = 0, 0, 0, nil, nil, unsettled
	d.mayHoldOlder, d.ignored = mayHoldOlder, false
}

// recordResponse records that a consumer is about to finish, requeue or touch a message. The
// command may never reach the target.
func (c *Checker) recordResponse(e *history.Event) error {
	s, by, err := c.reader(e)
	if err != nil {
		return err
	}
	p, counter := c.run.sender(e.ID)
	if p == nil {
		return nil // No producer sent this ID, which no-phantom-messages has already reported.
	}
	m, position := p.open[counter], fingerprint(e.Pos)
	if m == nil {
		if _, topic := p.compactForm(counter); topic < 0 && !c.early.holds(e.ID) && c.run.lostLines == 0 {
			return fmt.Errorf("%s has not consumed this message", e.Src)
		}
		return nil
	}
	if m.topic != s.topic || len(m.positions) == maxPositions {
		return nil
	}
	d := m.delivery(position, s.index)
	if !d.seen(by) && !m.reopened && c.run.lostLines == 0 {
		return fmt.Errorf("%s has not consumed this message from position %.80q", e.Src, e.Pos)
	}
	if e.Ev == history.Requeue {
		c.polling.requeued(s, by, e)
	}
	if e.Ev != history.Touch {
		s.worksUntil = min(s.worksUntil, e.T)
	}
	if e.Ev == history.Finish || e.Ev == history.Requeue {
		s.answered = e.T
		c.drain.stranded.answered(m, s)
	}
	isForLatest := d.by == by && maybeSameBroker(c.run.brokers.of(e.Target), d.broker)
	switch {
	case e.Ev == history.Requeue && (!isForLatest || d.requeuedAt > 0): // The requeue is for an earlier delivery.
		d.staleRequeueBy = by
	case d.by == by && d.requeuedAt > 0: // This consumer already requeued its latest delivery, so the response is for an older one.
		// The FIN may be for a delivery from a newer leader, which the client read before the old leader's.
		toAnotherBroker := c.run.brokers.of(e.Target) != d.broker
		if e.Ev == history.Finish && (toAnotherBroker || c.requeueMayFail(d)) {
			c.markFinished(m, &m.arrivals[s.slot])
		} else if e.Ev == history.Finish {
			d.staleFinishBy = by
		}
	case e.Ev == history.Finish && d.by == by && d.ignored && d.mayHoldOlder: // The finish is for an older delivery, so the lease of this one may run on.
		c.markFinished(m, &m.arrivals[s.slot])
	case e.Ev == history.Finish:
		c.finish(m, d, s, by, e)
	case d.by != by: // Another consumer holds the message now.
	case e.What == history.NoteForgot:
		d.ignored = true
	case e.Ev == history.Touch && !isForLatest: // The touch is for an older delivery.
	case e.Ev == history.Touch:
		s.worksUntil = e.T + c.run.lease()
		if e.T < d.leased+c.run.lease()*9/10 { // A touch in the last tenth of the message timeout may reach the broker too late.
			d.leased = e.T
		}
	case e.Ev == history.Requeue:
		d.requeuedAt, d.due = e.T, e.T+e.Defer
	}
	return nil
}

// requeueMayFail reports whether the requeue of d may reach the broker after the lease has ended. A broker may
// then accept a late FIN from the same consumer.
func (c *Checker) requeueMayFail(d *delivery) bool {
	return c.run.leaseOver(d.leased, d.requeuedAt) || c.run.onPath(causesRedelivery, deliveryPath{d.by, d.broker, d.deliveredAt}) != 0
}

func (c *Checker) finish(m *message, d *delivery, s *stream, by *consumer, e *history.Event) {
	c.finality.finished(s, by, by.connectionTo(c.run.brokers.of(e.Target)), e)
	// A finish sent to another broker applies to that broker's delivery.
	toLatestBroker := maybeSameBroker(c.run.brokers.of(e.Target), d.broker)
	if d.by == by && d.finished == 0 && toLatestBroker {
		d.finished = e.T
		c.drain.worked(s, d.deliveredAt, e.T)
		c.consuming.worked(s, d.deliveredAt, e.T)
		s.settling = append(s.settling, settling{m.messageID, d.position, e.T})
	}
	if c.cfg.Exact && d.by != by && d.attempts > 0 && !d.late && toLatestBroker {
		// In simulation, a FIN to that broker counts only if it comes from the message's latest recipient.
		// That may be this consumer, if a redelivery to it is still unread.
		d.staleFinishBy = by
		return
	}
	c.markFinished(m, &m.arrivals[s.slot])
}

// settling is a recent FIN. It counts as durable only after settleTime has passed without a
// fault or lost connection.
type settling struct {
	messageID
	position uint64
	finished int64
}

// certainty is how sure the checker is that a finished message will not be redelivered.
type certainty uint8

const (
	unsettled certainty = iota // The FIN is recent: it may have been lost, or a redelivery may be in transit.
	unsure                     // The FIN is older than settleTime, but a crash, lost connection or former leader may have lost it.
	durable                    // The FIN is durable and no redelivery is in transit.
)

// settle decides, for each FIN older than settleTime, whether it is durable or may have
// been lost. A channel's FINs wait until neither the brokers nor its consumers have been
// disrupted for settleTime.
func (c *Checker) settle() {
	for _, s := range c.run.streams {
		for len(s.settling) > 0 && c.run.now >= s.settling[0].finished+settleTime && c.run.disruptedSince(s, c.run.now-settleTime) == 0 {
			c.settleFinish(s, s.settling[0])
			s.settling = s.settling[1:]
		}
	}
}

func (c *Checker) settleFinish(s *stream, f settling) {
	m := f.producer.open[f.counter]
	if m == nil {
		return
	}
	d := m.delivery(f.position, s.index)
	if d.finished != f.finished { // The message was redelivered after this finish.
		return
	}
	original := m.positions[0] == f.position
	proven := original && m.arrivals[s.slot].final > 0 // If later deliveries showed that the FIN was committed, a lost connection cannot undo it.
	toFormerLeader := d.rivalDue > 0                   // The new leader may still wait for the answer to its own delivery.
	mayBeLost := toFormerLeader || c.guarantee.finishedTooLate(d) || c.run.onPath(gone|lost, deliveryPath{d.by, d.broker, d.deliveredAt}) != 0
	mayBeLost = mayBeLost || c.run.failedToStoreFinish(d) != 0
	d.certainty = durable
	if !proven && mayBeLost {
		d.certainty = unsure
	} else if original {
		c.finality.prove(m, s, d.broker)
	}
	c.complete(m)
}

// reader returns the channel and the consumer that a consumer's event refers to.
func (c *Checker) reader(e *history.Event) (*stream, *consumer, error) {
	s := c.run.streamNamed(e.Topic, e.Channel)
	if s == nil {
		return nil, nil, fmt.Errorf("the plan has no channel %s/%s", e.Topic, e.Channel)
	}
	if e.Consumer != "" && e.Consumer != e.Src {
		return nil, nil, fmt.Errorf("the event names the consumer %s, which is not the process that recorded it", e.Consumer)
	}
	if by := c.run.consumerByName[e.Src]; by != nil && slices.Contains(by.streams, s) {
		return s, by, nil
	}
	return nil, nil, fmt.Errorf("the plan has no consumer %s on %s", e.Src, s)
}

// lookUpMessage returns the message with the given ID, rebuilding it if only its compact
// summary is left. It returns nil if no producer ever sent the ID.
func (c *Checker) lookUpMessage(id string) *message {
	p, counter := c.run.sender(id)
	if p == nil {
		return nil
	}
	if m := p.open[counter]; m != nil {
		return m
	}
	facts, topic := p.compactForm(counter)
	if topic < 0 {
		return nil
	}
	return c.reopen(p, counter, c.run.topics[topic], facts)
}

// reopen rebuilds a message from its compact form.
func (c *Checker) reopen(p *producer, counter uint64, t *topic, facts compactMessage) *message {
	p.dropCompacted(counter)
	sent := c.run.origin + int64(facts.sent)*sentUnit
	m := &message{
		messageID: messageID{producer: p, counter: counter}, topic: t,
		reopened: true, covered: true, foundInReadBack: facts.kept, sumPrint: facts.sum, inBatch: facts.inBatch,
		acked: 1, ackedLast: sent + noticeLag, tries: []try{{at: sent, outcome: acked}}, // The compact form has no ack time; assume that the ack soon followed the send.
	}
	if facts.position == 0 { // No channel had to receive the message.
		m.arrivals = append(m.arrivals, make([]arrival, len(t.streams))...)
		for i := range m.arrivals {
			m.arrivals[i].notExpected = true
		}
		p.open[counter] = m
		return m
	}
	m.positions, m.copies = []uint64{facts.position}, []knownCopy{{position: facts.position, from: fromRead}}
	for _, s := range t.streams {
		if facts.missed>>s.slot&1 == 1 {
			m.arrivals = append(m.arrivals, arrival{notExpected: true})
			continue
		}
		m.arrivals = append(m.arrivals, arrival{consumed: true, finished: true})
		*m.delivery(facts.position, s.index) = delivery{position: facts.position, stream: s.index,
			consumes: 1, by: &c.run.unknownConsumer, deliveredAt: sent, leased: sent, finished: sent, certainty: facts.rest}
	}
	p.open[counter] = m
	return m
}

// isFromSummary reports whether a delivery was rebuilt from the summary of an old message. Its
// consumer is then unknown, and its times are only lower bounds: those of the send.
func (r *run) isFromSummary(d *delivery) bool { return d.by == &r.unknownConsumer }
