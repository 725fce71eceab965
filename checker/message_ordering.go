package checker

import (
	"cmp"
	"slices"

	"pestle/history"
)

// MessageOrdering is the name (slug) of the property message-ordering.
const MessageOrdering = "message-ordering"

const (
	causeDeliveredOutOfOrder   = "delivered-out-of-order"
	causeRedeliveredOutOfOrder = "redelivered-out-of-order"
)

func declareMessageOrdering() declaration {
	return declaration{
		Entry: Entry{
			Slug: MessageOrdering, Class: Safety,
			Statement:  "within one partition with a single consumer, a message that was acked before another was sent is delivered first",
			Needs:      "the run must check the order of two messages, with a fault that took effect between them",
			Exemptions: "order is not required of deferred and requeued messages, or of a message whose first delivery may have been lost to a fault, a message timeout, a wait for CPU by a broker that the workload needs, or a dead consumer that a rejoining broker revived",
			Headline:   "Message {id} was delivered after a message that was sent later",
		},
		causes: []Cause{
			{MessageOrdering, causeDeliveredOutOfOrder, "8a3d896e", nil, "message delivered after one that was sent later"},
			{MessageOrdering, causeRedeliveredOutOfOrder, "e1c0bb38", nil, "message redelivered out of order after a lost connection"},
		},
		counters: []Counter{
			{MessageOrdering, "first-deliveries", "first deliveries checked", "first delivery checked"},
			{MessageOrdering, "faults-between-ordered-messages", "faults between ordered messages", "fault between ordered messages"},
			{MessageOrdering, "redeliveries-after-disconnect", "redeliveries after a disconnect", "redelivery after a disconnect"},
		},
	}
}

// messageOrdering checks that if A was acked before B was attempted, A is first delivered
// before B. It applies within one partition of a channel that has a single consumer.
//
// The check runs when A arrives and needs one number per partition: the latest attempt time
// among the messages delivered so far. Only the first delivery of a message ID on the
// channel counts. These cases are exempt:
//
//   - A message that first arrives with attempts > 1, if there was a disruption since
//     shortly before it was sent. An earlier delivery never reached a handler, so its order
//     is unknown. With OrderUndisturbed this holds for any value of attempts, but a message that
//     was sent while the channel had no connection needs a disruption after a consumer has connected.
//   - A message that first arrives with attempts > 1, if a broker that the workload needs has waited
//     for CPU since it was sent. The consumer may have given up the request that the first delivery answered.
//   - With Config.RevivesConsumers, a message that first arrives with attempts > 1 while a broker
//     rejoins to which a consumer of the channel had been connected.
//   - A message that waited while its consumer had a half-open or cut connection beside a new one.
//   - An event recovered from a killed client's state file, which lacks the attempts field.
//   - A requeued message, because it was consumed before.
//   - A message that was reopened after compaction, because too little is known about it.
//   - A deferred message, and any message that overtakes one.
//   - Where any broker delivers: a message that a fault held up on one connection for about
//     a second, and that was overtaken on another connection of the same consumer.
//
// Messages in flight when a connection closes also keep their order. On the next connection
// to the same broker, each must arrive before all messages sent after its ack. This is
// checked only if both ends had time to notice the close, no other consumer received the
// message since, and its lease had not expired.
//
// If several tries of A may have stored a copy, the late copy may not be the acked one. The
// acked copy must then arrive too, so the violation is reported only if the channel drains
// with a single copy seen.
type messageOrdering struct {
	run *run
	findings
	streams   [][]partitionOrder // Ordering state, by channel index and partition index.
	suspects  []suspect
	excusable int64 // Number of first deliveries that are not counted in checked, because they had an excuse.
	checked   int64
	kept      int64 // Number of redeliveries after a disconnect that were checked.
	separated int64
}

// suspect is an out-of-order delivery. It is a violation unless a second copy of the
// message arrives.
type suspect struct {
	m         *message // It was sent several times, so the checker never reuses this struct for another message.
	stream    *stream
	violation Violation
}

// partitionOrder summarizes the first deliveries so far in one partition of one channel.
type partitionOrder struct {
	latest    messageID // Of the messages delivered so far, the one that was published last.
	attempted int64     // Time when the message in latest was first published.
	broker    int       // Broker that delivered it.
	delivered int64     // Time when the message in latest was first delivered.

	newest int64 // Like attempted, but it includes the deliveries that had an excuse.

	firstAcked int64 // Earliest ack time of any delivered message; 0 if none.
	separated  int64 // Time of the last fault that was counted as a test of message order.
}

// readAlone reports whether by is the only consumer that the channel has had so far.
func (s *stream) readAlone(by *consumer) bool {
	return len(s.consumers) == 1 || by.announced && !slices.ContainsFunc(s.consumers, func(other *consumer) bool { return other != by && other.present })
}

func (p *messageOrdering) firstConsume(m *message, s *stream, by *consumer, conn *connection, e *history.Event) {
	if p.run.cfg.Order == OrderNone || !s.readAlone(by) || !isComparable(m, e) {
		return
	}
	p.compare(p.orderOf(s, p.run.partition(s, e.Pos)), causeDeliveredOutOfOrder, m, s, by, conn, e)
}

// isComparable reports whether the first delivery of m has a place in the order.
func isComparable(m *message, e *history.Event) bool {
	return e.Attempts > 0 && m.deferral == 0 && !m.reopened
}

// compare checks the first delivery of m against the earlier ones that o summarizes, and adds it to them. A
// violation has the given cause.
func (p *messageOrdering) compare(o *partitionOrder, cause string, m *message, s *stream, by *consumer, conn *connection, e *history.Event) {
	sent := m.firstAttempt()
	overtaken := m.acked > 0 && m.ackedAt < o.newest
	o.newest = max(o.newest, m.firstUnrefusedTry())
	if e.Attempts > 1 || p.run.cfg.Order == OrderUndisturbed {
		excused := p.mayHaveMoved(sent, s, conn, e)
		if e.Attempts > 1 {
			excused |= p.run.onWorkload.since(sent, cpuStarved)
		}
		if e.Attempts > 1 && p.run.cfg.RevivesConsumers {
			excused |= p.revivedSince(s, sent-noticeLag)
		}
		if excused != 0 {
			p.excusable++
			if overtaken {
				p.excuse(excused)
			} else if e.Attempts == 1 { // The target kept the order although it had an excuse.
				p.separate(o, m)
			}
			return
		}
	}
	if overtaken && p.excuse(by.competedWithItself(sent)) {
		p.excusable++
		return
	}
	p.checked++
	p.separate(o, m)
	if m.acked > 0 && m.ackedAt < o.attempted && !p.excuse(p.heldUp(m, by, conn, o)) {
		violation := newViolation(e, cause,
			"%s, acked at %s, was first delivered on %s at %s, but %s, sent later at %s, had already been delivered at %s",
			e.ID, p.run.at(m.ackedAt), s, p.run.at(e.T), o.latest, p.run.at(o.attempted), p.run.at(o.delivered))
		if m.fullyAckedBefore(o.attempted) {
			p.add(violation)
		} else if p.run.cfg.Compacted && !p.run.cfg.Idempotent { // The late copy may have replaced the acked one.
			p.excuse(copyCompacted)
		} else if !p.run.mayHaveExpired(m.topic, sent, o.delivered) { // Otherwise the acked copy may have expired.
			p.suspects = append(p.suspects, suspect{m, s, violation})
		}
	}
	if begun := m.firstUnrefusedTry(); begun > o.attempted {
		o.latest, o.attempted, o.broker, o.delivered = m.messageID, begun, conn.broker, e.T
	}
}

// mayHaveMoved returns the causes for which a delivery before e may have been lost.
func (p *messageOrdering) mayHaveMoved(sent int64, s *stream, conn *connection, e *history.Event) excuseCause {
	leasedFrom, disruptedFrom := sent, sent-failoverLag
	if connected, wasUnread := s.unreadUntil(sent); wasUnread && e.Attempts == 1 {
		leasedFrom, disruptedFrom = connected, connected+1
	}
	return p.run.onStream(s, conn, disruptedFrom, anyDisruption) | messageTimeout.when(p.run.leaseOver(leasedFrom, e.T))
}

// competedWithItself returns networkDown if the broker may have served a dead connection of the consumer beside
// its new one since a send. The attempts need not show that: a crash resets them, and a relay may return a message.
func (by *consumer) competedWithItself(sent int64) excuseCause {
	f := by.abandonment
	return networkDown.when(f != nil && (f.ended == 0 || sent < f.ended+failoverLag))
}

// revivedSince returns rejoining if a broker that had served a consumer of s was rejoining its
// cluster at or after time t.
func (p *messageOrdering) revivedSince(s *stream, t int64) (found excuseCause) {
	for _, by := range s.consumers {
		for broker, conn := range by.connections {
			if conn != nil {
				found |= p.run.onBrokers.since(broker, t, rejoining)
			}
		}
	}
	return found
}

// stalledConnection is the shortest time for which a leader waits for a consumer's answer
// before it uses another of its connections, in nanoseconds.
const stalledConnection = 900_000_000

// heldUp returns the faults that may have delayed m on conn for so long that the leader sent
// the later messages over another connection.
func (p *messageOrdering) heldUp(m *message, by *consumer, conn *connection, o *partitionOrder) excuseCause {
	return p.run.onPath(stalled|networkFault|badClock, deliveryPath{by, conn.broker, o.delivered - stalledConnection}).
		when(p.run.leadership.relays() && o.broker != conn.broker && o.delivered >= m.firstAttempt()+stalledConnection)
}

// slowPacket is the longest time that a connection close takes to reach the peer without a
// fault, in nanoseconds.
const slowPacket = 150_000_000

// checkRedelivery checks the order of a redelivery to a consumer that has reconnected. Call
// it before d is updated with this delivery.
func (p *messageOrdering) checkRedelivery(m *message, d *delivery, s *stream, by *consumer, conn *connection, e *history.Event) {
	if p.run.cfg.Order == OrderNone || m.deferral > 0 || d.consumes != 1 || d.attempts != 1 || d.requeuedAt > 0 ||
		d.by != by || d.broker != conn.broker || conn.openedAt <= d.deliveredAt ||
		p.run.leaseOver(min(d.leased, d.deliveredAt), e.T) || // A touch may have been lost with the connection.
		len(s.partitions) > 1 || // Order holds per partition, but conn.newest covers all partitions.
		p.run.onSource(conn.broker, d.deliveredAt-noticeLag, anyDisruption) != 0 ||
		by.onLink(conn.broker, conn.openedAt+1, connectionLost) != 0 || // The delivery came on a connection that is not noted yet.
		e.T < conn.openedAt+slowPacket { // The broker may have seen the new connection before the old one closed.
		return
	}
	for _, other := range s.consumers {
		if other != by && other.onLink(anyBroker, d.deliveredAt-noticeLag, anyDisruption) != 0 {
			return
		}
	}
	p.kept++
	if m.fullyAckedBefore(e.T) && conn.newest > m.ackedLast {
		p.run.suspectOnPaths(&p.findings, noticeLag, newViolation(e,
			causeRedeliveredOutOfOrder,
			"%s, acked at %s, was in flight to %s when its connection to %s closed, and was redelivered on %s at %s, after a message that was sent later, at %s",
			e.ID, p.run.at(m.ackedLast), e.Src, e.Target, s, p.run.at(e.T), p.run.at(conn.newest)),
			anyDisruption&^gone&^lost&^resting, deliveryPath{by, conn.broker, d.deliveredAt - noticeLag})
	}
}

// separate counts the latest fault as a test of message order if it could have reordered
// two messages. That requires a fault after an earlier message's ack and before the
// delivery of m.
func (p *messageOrdering) separate(o *partitionOrder, m *message) {
	fault := p.run.faults.lastEffective
	if p.run.faults.effective > 0 && fault > o.separated && o.firstAcked > 0 &&
		o.firstAcked < fault && o.firstAcked < m.firstAttempt() {
		o.separated = fault
		p.separated++
	}
	if m.fullyAckedBefore(p.run.now) && (o.firstAcked == 0 || m.ackedAt < o.firstAcked) {
		o.firstAcked = m.ackedAt
	}
}

// recordAck handles the ack of a message that was delivered first, as nearly all are if acks wait
// for a periodic sync. Such a message must precede the later ones too. Its partition is not
// known here, so this applies only to a channel with one.
func (p *messageOrdering) recordAck(m *message) {
	if m.deferral > 0 || m.reopened || !m.fullyAckedBefore(p.run.now+1) {
		return
	}
	for _, s := range m.topic.streams {
		delivered := s.slot < len(m.arrivals) && m.arrivals[s.slot].consumed
		if delivered && int(s.index) < len(p.streams) && len(p.streams[s.index]) == 1 {
			o := &p.streams[s.index][0]
			o.firstAcked = cmp.Or(o.firstAcked, p.run.now)
		}
	}
}

// passedOver reports whether s has received a message that was sent after m was acked. Call
// it only for messages that s has not received.
func (p *messageOrdering) passedOver(m *message, s *stream) bool {
	if int(s.index) >= len(p.streams) || m.deferral > 0 {
		return false
	}
	for _, o := range p.streams[s.index] {
		if m.fullyAckedBefore(o.attempted) {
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

// addSuspects adds the violations that no second copy has explained.
func (p *messageOrdering) addSuspects(found *findings) {
	for _, x := range p.suspects {
		if len(x.m.positions) == 1 && x.stream.ending.proven {
			found.add(x.violation)
		}
	}
}

func (p *messageOrdering) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), exposure: counts{
		"first-deliveries":                p.checked,
		"faults-between-ordered-messages": p.separated,
		"redeliveries-after-disconnect":   p.kept,
	}}
	j.checked = p.checked + p.excusable + p.kept - j.findings.excused.total()
	p.addSuspects(&j.findings)
	switch {
	case p.checked == 0 && p.separated == 0:
		j.missing = append(j.missing, "order could not be checked, because no message was delivered on a channel with a single consumer")
	case p.separated == 0:
		j.missing = append(j.missing, "order was not tested under faults: no fault took effect between two messages whose order was checked")
	}
	return j
}
