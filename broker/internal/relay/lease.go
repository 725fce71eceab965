package relay

import (
	"container/list"

	"pestle/broker/internal/delivery"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// lease is a relayed message that a consumer has received and not answered.
type lease struct {
	delivery.Claim
	relay   *Relay
	tap     *tap
	place   *list.Element // in tap.held
	started int64         // monotonic time of the delivery
	timeout int64         // in ns
	size    int64         // stored bytes; 0 if the message was delivered directly
	serial  uint64        // see Subscription.Serial
	batch   *batch        // nil outside a pool
	timer   step.Deadline
}

// answer is a requeue, a postponement, a rejection or a timeout.
type answer struct {
	delivery.Claim
	timedOut bool
	inBatch  bool // other messages of its pull were unanswered at the timeout
	inPlace  bool // see step.Answer
	action   step.Action
	reason   string
	due      int64 // monotonic time at which a requeued message is due
}

// delayMS returns the remaining delay of a requeue, rounded up.
func (x answer) delayMS(now step.Time) int64 {
	return (max(0, x.due-now.Mono) + step.Millisecond - 1) / step.Millisecond
}

// send passes the answer to the tap's leader.
func (x answer) send(now step.Time, t *tap) {
	if x.inBatch || x.inPlace {
		t.group.stream.write(&record{verb: verbAlone, tap: t.id})
	}
	t.group.stream.write(x.record(now, t))
}

func (x answer) record(now step.Time, t *tap) *record {
	switch {
	case x.timedOut:
		return &record{verb: verbTimeOut, tap: t.id, claim: x.Claim}
	case x.action == step.Reject:
		return &record{verb: verbReject, tap: t.id, claim: x.Claim, reason: x.reason}
	case x.action == step.Postpone:
		return &record{verb: verbPostpone, tap: t.id, claim: x.Claim, timeout: x.delayMS(now)}
	}
	return &record{verb: verbRequeue, tap: t.id, claim: x.Claim, timeout: x.delayMS(now)}
}

// arrived passes a relayed message to the client, unless its credit was revoked.
func (r *Relay) arrived(now step.Time, t *tap, x *record) {
	s := t.sub
	if x.round != t.round {
		return
	}
	if t.lent == 0 || s.Relayed() >= r.wanted(s) { // the client has just lowered its RDY count or sent CLS
		r.revokeNow(t)
		return
	}
	if s.lapsed.finishing[positionOf(t.ch, x.claim.Offset)] { // the message has crossed its late finish
		r.revokeNow(t)
		return
	}
	size := int64(len(x.stored)) + int64(nsq.MessageFrame)
	if r.overflows(s, size) {
		r.revokeNow(t)
		return
	}
	s.noteSize(size)
	t.received, t.receivedBytes = t.received+1, t.receivedBytes+size
	r.setLent(t, t.lent-1)
	s.singly = max(0, s.singly-1)
	r.review(t)
	l := r.hold(t, x.claim, now.Mono)
	l.size = int64(len(x.stored))
	s.heldBytes += l.size
	pull := s.servedPull()
	if pull != nil {
		l.timeout, l.serial = pull.Lease, r.Token()
	}
	r.Deadlines.After(&l.timer, now, l.timeout, l)
	s.client.Message(x.logTime, x.reported, t.ch.ID(x.claim.Offset), x.stored, x.sum)
	s.own.Framed += size
	s.own.Delivered++
	if pull != nil {
		r.countPulled(now, pull, l)
	}
}

// hold records that the consumer has a message, in place of any earlier delivery of it. The
// caller sets the timer.
func (r *Relay) hold(t *tap, x delivery.Claim, started int64) *lease {
	s, position := t.sub, positionOf(t.ch, x.Offset)
	if earlier := s.leases[position]; earlier != nil {
		r.release(earlier)
	}
	if s.leases == nil {
		s.leases = map[uint64]*lease{}
	}
	l := &lease{Claim: x, relay: r, tap: t, started: started, timeout: s.client.Timeout()}
	s.leases[position], l.place = l, t.held.PushBack(l)
	return l
}

// release ends a lease, which frees its credit.
func (r *Relay) release(l *lease) {
	t := l.tap
	r.Work++
	r.Deadlines.Cancel(&l.timer)
	t.held.Remove(l.place)
	delete(t.sub.leases, positionOf(t.ch, l.Offset))
	t.sub.heldBytes -= l.size
	if b := l.batch; b != nil {
		b.worker.stats.InFlight--
		t.sub.workers.release(r.Now, b.worker, 1)
	}
	t.sub.freedAt = t
	r.change(t.sub)
}

// Expire returns the message to its leader when the lease has run out.
func (l *lease) Expire(now step.Time, _ *step.Effects) {
	if s := l.tap.sub; l.batch == nil {
		s.own.TimedOut(s.prefetch())
	} else { // a smaller window would slow the pool's other workers
		l.relay.noteLapse(now, l)
	}
	l.relay.giveBack(now, l, answer{Claim: l.Claim, timedOut: true, inBatch: l.batch != nil && l.batch.unanswered > 1})
}

// giveBack ends a lease with a requeue or a timeout.
func (r *Relay) giveBack(now step.Time, l *lease, x answer) {
	r.release(l)
	switch t := l.tap; {
	case t.sub.direct():
		r.answerDirectly(now, t, x)
	case t.open:
		x.send(now, t)
		r.keepAnswer(t, x)
	default:
		t.owed = append(t.owed, x)
	}
}

// answerDirectly applies a requeue or timeout of a message that an earlier leader delivered.
func (r *Relay) answerDirectly(now step.Time, t *tap, x answer) {
	own := t.sub.own
	if r.delivery.Adopt(now, own, delivery.Lease{Claim: x.Claim, Started: now.Mono, Until: now.Mono}) && !x.timedOut {
		r.delivery.GiveBack(now, own, t.ch.ID(x.Offset), step.Answer{Action: x.action, DelayMS: x.delayMS(now), Reason: x.reason, InPlace: x.inPlace})
		own.Requeued-- // Relay.requeue has counted it
	}
}

// leaseOf returns the lease of a message that the subscription holds, or nil.
func (s *Subscription) leaseOf(id nsq.MessageID) *lease {
	if position, ok := id.Position(); ok {
		return s.leases[position]
	}
	return nil
}

// maxLateBacklog is the number of unacknowledged bytes in a session at which a FIN for a
// message that is not in flight fails without asking the leader.
const maxLateBacklog = 1 << 20

// Finish handles FIN, and reports false if the consumer does not hold the message. Only the
// leader knows whether a FIN after a timeout still counts, so Client.FinishFailed may be
// called later instead.
func (r *Relay) Finish(now step.Time, s *Subscription, id nsq.MessageID) bool {
	if s.own == nil {
		return false
	}
	if s.direct() && r.delivery.Finish(now, s.own, id) {
		return true
	}
	l := s.leaseOf(id)
	if l == nil {
		return r.finishLate(s, id)
	}
	t := l.tap
	s.own.Answered(s.prefetch(), now.Mono-l.started)
	l.batch.countAnswer(step.Finish)
	r.release(l)
	s.own.Finished++
	r.remember(t.group, t.ch, l.Epoch, l.Offset)
	if s.direct() {
		r.delivery.FinishClaimed(now, t.ch, l.Epoch, spanOf(l.Offset, 1))
	} else if t.open {
		t.group.stream.write(&record{verb: verbFinish, tap: t.id, claim: l.Claim})
	}
	return true
}

func (r *Relay) finishLate(s *Subscription, id nsq.MessageID) bool {
	position, ok := id.Position()
	t := s.tapOf(position)
	if !ok || t == nil || !t.open || len(t.group.stream.out) >= maxLateBacklog {
		return false
	}
	t.group.stream.write(&record{verb: verbFinishLate, tap: t.id, claim: delivery.Claim{Offset: position & offsetMask}})
	return true
}

// Answer applies any answer to a message, and returns the cause if that fails. Postpone and Reject
// need feature level 3.
func (r *Relay) Answer(now step.Time, s *Subscription, id nsq.MessageID, a step.Answer) (cause nsq.Code) {
	var held bool
	switch {
	case a.Action == step.Finish:
		held = r.Finish(now, s, id)
	case a.Action == step.Extend:
		held = r.Extend(now, s, id)
	case a.Action == step.Reject && r.lacksDeadLetterTopic(s, id):
		return nsq.CodeNoDeadLetterTopic
	default:
		held = r.requeue(now, s, id, a)
	}
	if !held {
		return nsq.CodeLeaseLost
	}
	return ""
}

// lacksDeadLetterTopic reports whether the consumer holds a message that cannot be rejected.
func (r *Relay) lacksDeadLetterTopic(s *Subscription, id nsq.MessageID) bool {
	if l := s.leaseOf(id); l != nil {
		return l.tap.ch.Policy.DeadLetterTopic == ""
	}
	return s.own != nil && r.delivery.Holds(s.own, id) && s.own.Channel.Policy.DeadLetterTopic == ""
}

// requeue handles REQ, POSTPONE or REJECT, and reports whether the message was in flight to the
// consumer.
func (r *Relay) requeue(now step.Time, s *Subscription, id nsq.MessageID, a step.Answer) bool {
	if s.own == nil {
		return false
	}
	if s.direct() && r.delivery.GiveBack(now, s.own, id, a) {
		return true
	}
	l := s.leaseOf(id)
	if l != nil {
		s.own.Requeued++
		s.own.Answered(s.prefetch(), now.Mono-l.started)
		l.batch.countAnswer(a.Action)
		r.giveBack(now, l, answer{Claim: l.Claim, action: a.Action, inPlace: a.InPlace, reason: a.Reason, due: now.Mono + step.Nanos(a.DelayMS)})
	}
	return l != nil
}

// Extend handles TOUCH, and reports whether the message was in flight to the consumer.
func (r *Relay) Extend(now step.Time, s *Subscription, id nsq.MessageID) bool {
	if s.own == nil {
		return false
	}
	if s.direct() && r.delivery.Extend(now, s.own, id) {
		return true
	}
	l := s.leaseOf(id)
	if l != nil {
		r.Deadlines.Set(&l.timer, min(now.Mono+l.timeout, l.started+step.Nanos(r.Config.Limits.MaxMsgTimeoutMS)), l)
	}
	return l != nil
}
