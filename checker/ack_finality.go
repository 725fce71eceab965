package checker

import "pestle/history"

// AckFinality is the name (slug) of the property ack-finality.
const AckFinality = "ack-finality"

const causeRedeliveredAfterFinish = "redelivered-after-finish"

func declareAckFinality() declaration {
	return declaration{
		Entry: Entry{
			Slug: AckFinality, Class: Safety,
			Statement:  "a durably finished message is not delivered again on that channel, even after a crash or failover",
			Needs:      "the history must prove that some finish (FIN) was durable; if a delivering broker exited, the proof must come before that exit or a failover",
			Exemptions: "none; a fault can only delay the proof that a finish is durable, and time alone proves nothing for a finish that a disk error may have met",
			Headline:   "Message {id} was delivered again after its consumer had finished it",
		},
		causes: []Cause{
			{AckFinality, causeRedeliveredAfterFinish, "69eeb86f", nil, "message redelivered after it was durably finished"},
		},
		counters: []Counter{
			{AckFinality, "durable-finishes", "finishes proven durable", "finish proven durable"},
			{AckFinality, "durable-finishes-before-failover", "before a broker exit or failover", "before a broker exit or failover"},
		},
	}
}

// finishFlushBound is the longest time that a broker may buffer a consumer's FIN before it
// starts to persist it, in nanoseconds of the broker's clock.
const finishFlushBound = 20_000_000

// ackFinality checks that a message is not redelivered on a channel once its finish must be
// durable, even after a crash or a failover.
//
// A finish event only shows that the client was about to send FIN. Later deliveries on the
// same connection, which all come from one broker in one leadership period, prove in two
// steps that the FIN arrived and was persisted:
//
//  1. The FIN was processed. After the finish, the consumer received RDY+1 more
//     messages on the connection. Had the FIN still been pending when the last
//     was sent, all of them and the finished message would have been in flight
//     at once. No expired lease can have made room, because the message timeout
//     has not passed since the finished message was first attempted. RDY messages
//     would suffice, but a target that exceeds RDY by one must not fail here.
//  2. The finish is committed. The connection delivered a message first sent
//     finishFlushBound later, and then a second message sent after that delivery. A
//     channel has at most one log entry with finishes in flight. When the first message was
//     proposed, the finish was either proposed or waiting for the previous entry.
//     When the first message was delivered, all earlier entries were applied, so
//     the finish had been proposed. The second message therefore follows the
//     finish in the log, and its delivery shows that both are committed.
//
// A partitioned leader still accepts finishes and delivers its backlog for an election
// timeout while a new leader acks publishes. That does not affect step 2: its messages were
// sent after the FIN was processed, so only the same leader can have appended them, and a
// broker that loses leadership closes its connections.
//
// Every later leader has a committed entry and applies it before delivering. A redelivery
// is therefore a violation if the same leader sent it after the proof, or if a later leader
// sent it. Any of the following shows that:
//
//   - The connection has already delivered a message attempted after the proof. An earlier
//     leader has no such message.
//   - The connection goes to the broker that took the finish and was opened after the
//     proof. A broker's leadership periods do not overlap.
//   - The connection goes to another broker and later delivers a message attempted after
//     the proof. That broker is a later leader and had the finish whenever it sent the
//     redelivery.
//
// Where any broker delivers, one connection outlives several leaders. A finish then gets no
// proof if the leader changed while it was being proven, or if a fault may have kept it from
// the leader. A redelivery may also come from the previous leader if the proof closely
// followed an election.
//
// Deliveries prove nothing about a finish that the broker has refused, or had not answered when it
// seemed to be processed.
//
// A clock fault on the broker stretches finishFlushBound, so counting restarts when the
// fault ends.
//
// Elapsed time is also a proof. After settleTime without any disruption, the finish is
// durable and no copy is in transit, so any redelivery is a violation.
type ackFinality struct {
	run *run
	findings
	slowFinishes *slowFinishes
	// Whether each broker has delivered a message, by broker number.
	delivers []bool

	proven int64
	// Number of FINs that were proven durable before the latest failover or exit of a
	// delivering broker.
	beforeFailover int64
	// Number of exits of brokers that had delivered messages.
	downs int64
	// Time of the latest election that beforeFailover takes into account.
	electedAt int64
}

// finishTracker tracks the FINs sent on one connection until later deliveries prove that
// the broker has persisted them.
type finishTracker struct {
	consumes     int64    // Number of deliveries so far.
	lastDelivery finish   // Latest delivery. It is ignored if its channel is nil.
	id, pos      string   // Message ID and position of the latest delivery.
	sent         []finish // FINs sent but not yet known to be processed by the broker, in order.
	served       []finish // FINs processed by the broker but not yet known to be committed, in order.

	// When the newest message delivered on this connection was first sent by its producer.
	latest int64
	// FINs are proven durable in batches. The current batch has the FINs that the broker
	// processed well before this time (by finishFlushBound).
	round int64
	// The current batch of FINs is known to be durable once a message published at or after
	// this time is delivered.
	roundAt int64

	suspects []suspectRedelivery
}

// finish is the FIN of one message on one channel, not yet proven durable.
type finish struct {
	id        messageID
	stream    *stream
	attempted int64 // When the producer first sent the message.
	proof     int64 // Number of deliveries on the connection after which the broker must have processed the FIN.
	servedAt  int64 // Time of the delivery that proved the FIN was processed.
}

// suspectRedelivery is a redelivery of a finished message that the broker may have sent
// before the FIN was durable. It becomes a violation if its connection later delivers a
// message published after the FIN was proven durable.
type suspectRedelivery struct {
	since     int64
	violation Violation
}

// consumed checks and records a delivery on conn. Call it before d is updated with this
// delivery.
func (p *ackFinality) consumed(m *message, d *delivery, s *stream, conn *connection, e *history.Event) {
	if !conn.hasDelivered && p.anyDelivered(func(i int) bool { return !maybeSameBroker(i, conn.broker) }) {
		p.beforeFailover = p.proven // Another broker has taken over.
	}
	if at := p.run.onPartition.lastEnd(election); at != p.electedAt {
		p.electedAt, p.beforeFailover = at, p.proven
	}
	p.delivers = grown(p.delivers, conn.broker)
	p.delivers[conn.broker] = true
	original := m.positions[0] == d.position
	if original {
		p.checkRedelivery(m, d, s, conn, e)
	}
	p.confirmSuspects(conn, m.firstAttempt())
	a := &conn.finishTracker
	a.consumes++
	for len(a.sent) > 0 && a.sent[0].proof <= a.consumes {
		f := a.sent[0]
		a.sent = a.sent[1:]
		if p.run.now < f.attempted+p.run.lease() && p.run.onBrokers.since(conn.broker, f.attempted, badClock) == 0 {
			f.servedAt = p.run.now
			a.served = append(a.served, f)
		}
	}
	p.proveEarlierFinishes(conn, m.firstAttempt())
	a.lastDelivery = finish{}
	if original {
		a.lastDelivery = finish{id: m.messageID, stream: s, attempted: m.firstAttempt()}
		a.id, a.pos = e.ID, e.Pos
	}
}

// checkRedelivery checks whether a delivery repeats a message whose finish is proven durable.
func (p *ackFinality) checkRedelivery(m *message, d *delivery, s *stream, conn *connection, e *history.Event) {
	a := &m.arrivals[s.slot]
	if d.certainty != durable && a.final == 0 {
		return
	}
	finished := " by " + p.run.at(max(a.final, d.finished))
	if p.run.isFromSummary(d) && a.final == 0 {
		finished = ""
	}
	violation := newViolation(e, causeRedeliveredAfterFinish,
		"%s was redelivered to %s on %s at %s (position %.80q, attempts %d), although it had been durably finished on that channel%s",
		e.ID, e.Src, s, p.run.at(e.T), e.Pos, e.Attempts, finished)
	switch {
	case d.certainty == durable, conn.newest >= a.final, conn.broker == a.finalBy && conn.openedAt >= a.final:
		p.add(violation)
	case p.excuse(p.run.onPartition.during(a.final-staleLeadership, a.final, election)):
	case (p.run.electedSince(a.final) || !p.run.leadership.relays() && !maybeSameBroker(conn.broker, a.finalBy)) && len(conn.suspects) < MaxViolations:
		conn.suspects = append(conn.suspects, suspectRedelivery{since: a.final, violation: violation})
	}
}

// prove records that the FIN of message m on channel s is durable, as shown by later
// deliveries from the given broker.
func (p *ackFinality) prove(m *message, s *stream, broker int) {
	if m == nil || m.arrivals[s.slot].final > 0 {
		return // The FIN is already proven durable, or the checker has dropped the message's full state.
	}
	m.arrivals[s.slot].final, m.arrivals[s.slot].finalBy = p.run.now, broker
	p.proven++
}

// confirmSuspects rechecks the earlier redeliveries on conn when it delivers a message
// published at the given time. A redelivery is a violation if its FIN was already durable
// at that time.
func (p *ackFinality) confirmSuspects(conn *connection, sent int64) {
	kept := conn.suspects[:0]
	for _, d := range conn.suspects {
		if sent >= d.since {
			p.add(d.violation)
		} else {
			kept = append(kept, d)
		}
	}
	conn.suspects = kept
}

// finished records that the consumer sent FIN. Only a FIN for the latest delivery on conn
// is tracked.
func (p *ackFinality) finished(s *stream, by *consumer, conn *connection, e *history.Event) {
	a := &conn.finishTracker
	if by.ready > 0 && a.lastDelivery.stream == s && a.id == e.ID && a.pos == e.Pos {
		a.lastDelivery.proof = a.consumes + by.ready + 1
		a.sent = append(a.sent, a.lastDelivery)
	}
	a.lastDelivery = finish{}
}

// proveEarlierFinishes runs when conn delivers a message that was published at the given
// time. The message is committed, so the FINs that precede it in the broker's Raft log are
// committed too.
func (p *ackFinality) proveEarlierFinishes(conn *connection, sent int64) {
	a := &conn.finishTracker
	if p.run.onSource(conn.broker, sent-finishFlushBound, badClock) != 0 {
		return
	}
	a.latest = max(a.latest, sent)
	if sent < a.roundAt {
		return
	}
	kept := a.served[:0]
	for _, f := range a.served {
		if f.servedAt+finishFlushBound > a.round {
			kept = append(kept, f)
		} else if p.reachedLeader(f, conn) && p.wasTaken(f) {
			p.prove(f.id.producer.open[f.id.counter], f.stream, conn.broker)
		}
	}
	a.served = kept
	a.round, a.roundAt = a.latest, p.run.now
}

// wasTaken reports whether the broker had taken a FIN when it seemed to be processed, as far as the
// consumer knows.
func (p *ackFinality) wasTaken(f finish) bool {
	m := f.id.producer.open[f.id.counter]
	if m == nil {
		return true
	}
	x := p.slowFinishes.of(m.delivery(m.positions[0], f.stream.index))
	return x == nil || x.taken <= f.servedAt
}

// noteSlowFinish withdraws the proof of a FIN, if the consumer's note that it is pending comes late.
func (p *ackFinality) noteSlowFinish(s *stream, e *history.Event) {
	by, counter := p.run.sender(e.ID)
	if by == nil || e.What != history.NoteFinishPending {
		return
	}
	m := by.open[counter]
	if m == nil || m.topic != s.topic || len(m.positions) == 0 || m.positions[0] != fingerprint(e.Pos) {
		return
	}
	finished := m.delivery(m.positions[0], s.index).finished
	if a := &m.arrivals[s.slot]; finished > 0 && a.final > finished {
		a.final = 0
		p.proven--
		p.beforeFailover = min(p.beforeFailover, p.proven)
	}
}

// reachedLeader reports whether the leader that delivered a message must have received its
// FIN, and must have sent the later deliveries too.
func (p *ackFinality) reachedLeader(f finish, conn *connection) bool {
	if p.run.electedSince(max(f.attempted, f.servedAt-staleLeadership)) {
		return false
	}
	return !p.run.leadership.relayedBy(conn.broker) || p.run.onSource(conn.broker, max(f.attempted, f.servedAt-failoverLag), networkFault|stalled|badClock) == 0
}

// wentDown records that a broker exited, because of a fault or on its own.
func (p *ackFinality) wentDown(broker int) {
	if p.anyDelivered(func(i int) bool { return maybeSameBroker(i, broker) }) {
		p.downs++
		p.beforeFailover = p.proven
	}
}

// anyDelivered reports whether any broker selected by which has delivered a message.
func (p *ackFinality) anyDelivered(which func(broker int) bool) bool {
	for i, delivers := range p.delivers {
		if delivers && which(i) {
			return true
		}
	}
	return false
}

func (p *ackFinality) result() rawResult {
	j := rawResult{findings: p.clone(), checked: p.proven, bounds: Bounds{boundSettleTime: settleTime}, exposure: counts{
		"durable-finishes":                 p.proven,
		"durable-finishes-before-failover": p.beforeFailover,
	}}
	switch {
	case p.proven == 0:
		j.missing = append(j.missing, "no finish (FIN) was proven to be durable, so redelivery after a finish could not be checked")
	case p.downs > 0 && p.beforeFailover == 0:
		j.missing = append(j.missing, "no finish (FIN) was proven to be durable before a broker exit or a failover, so the run cannot show that finishes survive one")
	}
	return j
}
