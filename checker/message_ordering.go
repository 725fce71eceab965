package checker

import "pestle/history"

// messageOrdering: if A was acked before B was attempted, A is first delivered
// before B, on every stream that one consumer reads, within one partition.
//
// It is judged when A comes: the latest attempt among the messages that were
// first delivered before it is enough to know, so one number per partition
// decides. Only the first consume of an id on the stream counts. What is never
// held against a target:
//
//   - a message first consumed with attempts > 1, if something was wrong since it
//     was sent, or shortly before: an earlier delivery went to a handler that
//     never ran, and the order of that is not known (with OrderUndisturbed, whatever
//     attempts says);
//   - a line rebuilt from a state file: attempts is not known;
//   - a message that was requeued: it was consumed before;
//   - one of which nobody had to get any more, and of which only a little is known;
//   - a deferred message, and one that passed a deferred message: the target
//     was asked for it.
//
// What a consumer held when its connection ended keeps its place, too: over the
// next connection to the same broker it comes before all that was sent after its
// ack. That is judged if both ends were told of the end and have had the time to hear
// of it, nobody else had it since and its lease was not over.
//
// Where more than one try of A may have left a copy, the one that comes late may
// be another than the acked one. But then that must come too: if the stream has
// reached its end and there was only one copy, it was in the wrong place.
type messageOrdering struct {
	*run
	findings
	streams   [][]partitionOrder // by stream, partition
	suspects  []suspect
	returned  doubts
	judged    int64
	kept      int64 // messages that a lost connection had returned
	separated int64
}

// suspect is a breach unless a second copy of its message comes.
type suspect struct {
	m      *message // it stays open: it had several tries
	stream *stream
	breach Violation
}

// partitionOrder is what the first deliveries of one partition of one stream
// were so far.
type partitionOrder struct {
	latest    messageID // first delivered, attempted last
	attempted int64     // when latest was attempted
	delivered int64     // when latest was first delivered

	firstAcked int64 // earliest ack among them; 0: there was none
	separated  int64 // time of the last fault that is counted in separated
}

func (p *messageOrdering) firstConsume(m *message, s *stream, conn *connection, e *history.Event) {
	if p.cfg.Order == OrderNone || len(s.consumers) != 1 || e.Attempts == 0 || m.deferral > 0 || m.reopened {
		return
	}
	sent := m.firstAttempt()
	if (e.Attempts > 1 || p.cfg.Order == OrderUndisturbed) && (p.leaseOver(sent, e.T) || p.disturbed(s, conn, sent-failoverLag, anything)) {
		return
	}
	o := p.orderOf(s, p.partition(s, e.Pos))
	p.judged++
	p.separate(o, m)
	if m.acked > 0 && m.ackedAt < o.attempted {
		breach := breach(e, causeDeliveredOutOfOrder,
			"%s, acked at %s, was first delivered on %s at %s; %s, sent only at %s, had been first delivered at %s",
			e.ID, p.at(m.ackedAt), s, p.at(e.T), o.latest, p.at(o.attempted), p.at(o.delivered))
		if m.ackedWhole(o.attempted) {
			p.add(breach)
		} else {
			p.suspects = append(p.suspects, suspect{m, s, breach})
		}
	}
	if begun := m.begun(); begun > o.attempted {
		o.latest, o.attempted, o.delivered = m.messageID, begun, e.T
	}
	if m.ackedWhole(e.T) && (o.firstAcked == 0 || m.ackedAt < o.firstAcked) {
		o.firstAcked = m.ackedAt
	}
}

// slowPacket is how long the end of a connection may be on its way without a fault, in
// nanoseconds.
const slowPacket = 150_000_000

// again judges a delivery of what its consumer had before, by what d was then.
func (p *messageOrdering) again(m *message, d *delivery, s *stream, by *consumer, conn *connection, e *history.Event) {
	if p.cfg.Order == OrderNone || m.deferral > 0 || d.consumes != 1 || d.attempts != 1 || d.returned > 0 ||
		d.by != by || d.broker != conn.broker || conn.made <= d.came || p.leaseOver(d.leased, e.T) ||
		len(s.partitions) > 1 || // each has an order of its own, and a connection that of all
		p.troubles.since(conn.broker, d.came-noticeLag, anything) ||
		e.T < conn.made+slowPacket { // the broker may have read the new connection first
		return
	}
	for _, other := range s.consumers {
		if other != by && (other.since(d.came-noticeLag, anything) || other.links.since(anyBroker, d.came-noticeLag, anything)) {
			return
		}
	}
	p.kept++
	if m.ackedWhole(e.T) && conn.newest > m.ackedLast {
		p.returned.add(e.T+noticeLag, []way{{by, conn.broker, d.came - noticeLag}}, anything&^gone&^lost&^resting, breach(e,
			causeRedeliveredOutOfOrder,
			"%s, acked at %s, was held by %s when its connection to %s ended, and came again on %s at %s, behind one over the same connection that was sent only at %s",
			e.ID, p.at(m.ackedLast), e.Src, e.Target, s, p.at(e.T), p.at(conn.newest)))
	}
}

// passed judges the deliveries that no later cause can explain any more.
func (p *messageOrdering) passed() { p.returned.settle(p.run, &p.findings) }

// separate counts the last fault if it came between the ack of a message that
// was delivered earlier and the delivery of m, and the two are ordered.
func (p *messageOrdering) separate(o *partitionOrder, m *message) {
	fault := p.faults.lastEffective
	if p.faults.effective > 0 && fault > o.separated && o.firstAcked > 0 &&
		o.firstAcked < fault && o.firstAcked < m.firstAttempt() {
		o.separated = fault
		p.separated++
	}
}

// passedOver reports whether s has received a message that was sent after m was
// acked. It is asked about messages that s has not received.
func (p *messageOrdering) passedOver(m *message, s *stream) bool {
	if int(s.index) >= len(p.streams) || m.deferral > 0 {
		return false
	}
	for _, o := range p.streams[s.index] {
		if m.ackedWhole(o.attempted) {
			return true
		}
	}
	return false
}

func (p *messageOrdering) orderOf(s *stream, index int) *partitionOrder {
	for len(p.streams) <= int(s.index) {
		p.streams = append(p.streams, nil)
	}
	for len(p.streams[s.index]) <= index {
		p.streams[s.index] = append(p.streams[s.index], partitionOrder{})
	}
	return &p.streams[s.index][index]
}

func (p *messageOrdering) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{
		"first-deliveries":                p.judged,
		"faults-between-ordered-messages": p.separated,
		"redeliveries-after-disconnect":   p.kept,
	}}
	p.returned.judge(p.run, &j.findings)
	for _, x := range p.suspects {
		if len(x.m.positions) == 1 && x.stream.ending.proven {
			j.findings.add(x.breach)
		}
	}
	switch {
	case p.judged == 0:
		j.missing = append(j.missing, "no first delivery was seen on a channel with one consumer")
	case p.separated == 0:
		j.missing = append(j.missing, "no fault separated two messages in order")
	}
	return j
}
