package checker

import (
	"strings"

	"pestle/history"
)

// Duplication holds a target's own exceptions to delivery-guarantee. The zero value has none.
type Duplication struct {
	// KeyWindow is how long, in ns of its wall clock, the target remembers an idempotency key.
	// 0 means for the whole run.
	KeyWindow int64
	// IgnoresWallClock says that the window is measured on a clock that does not jump.
	IgnoresWallClock bool

	// A broker that restores the keys from its stored messages lacks those of removed messages.
	// These fields say that it removes a message once it is consumed, or at any time.
	ForgetsConsumed, ForgetsAny bool

	// Forwards says that the target moves messages between its own queues at least once, so a
	// redelivery needs no fault.
	Forwards bool
}

// deduplicates reports whether the target had to recognise every retry of a message.
func (r *run) deduplicates(id string) bool { return r.cfg.Idempotent && !r.forgottenKeys[id] }

// excuseForgottenKey handles the sighting e of a second copy of m. If the target may have forgotten
// the idempotency key, the message is from now on judged as if it had none.
func (p *deliveryGuarantee) excuseForgottenKey(m *message, e *history.Event) {
	if !p.run.deduplicates(e.ID) || len(m.tries)-m.failed-m.duplicates < 2 || !p.excuse(keyForgotten.when(p.mayHaveForgotten(m, e))) {
		return
	}
	if p.run.forgottenKeys == nil {
		p.run.forgottenKeys = map[string]bool{}
	}
	p.run.forgottenKeys[strings.Clone(e.ID)], m.keyForgotten = true, true
}

func (p *deliveryGuarantee) mayHaveForgotten(m *message, e *history.Event) bool {
	rules, from, stored := p.run.cfg.Duplication, m.firstUnrefusedTry(), e.T
	seen, isLog := p.run.placeOf(m.topic, e.Pos)
	acked, _ := p.run.placeOf(m.topic, m.ackedPos)
	precedesAcked := isLog && seen.log == acked.log && seen.offset < acked.offset
	if e.Ev != history.Ack && (precedesAcked || p.endedWithAck(m, from)) {
		stored = m.ackedLast // Both copies existed then, however late this one is read.
	}
	restoredSince := func(t int64) bool {
		return t <= stored && p.run.onBrokers.during(anyBroker, t, stored, gone|disruptiveCall) != 0
	}
	return rules.KeyWindow > 0 && (stored-from >= rules.KeyWindow || p.run.onBrokers.during(anyBroker, from, stored, clockJump.when(!rules.IgnoresWallClock)) != 0) ||
		rules.ForgetsAny && restoredSince(from) ||
		rules.ForgetsConsumed && m.firstRead.consumer != "" && restoredSince(m.firstRead.at)
}

// endedWithAck reports whether no try of m can have been stored after its last ack. One that had no answer
// can, if a fault since the time from has held it up on its way.
func (p *deliveryGuarantee) endedWithAck(m *message, from int64) bool {
	if m.acked == 0 || m.tries[len(m.tries)-1].at > m.ackedLast {
		return false
	}
	const delays = stalled | networkFault | badDisk
	wasHeldUp := p.run.onBrokers.during(anyBroker, from, m.ackedLast, delays)|m.producer.during(from, m.ackedLast, delays) != 0
	return m.acked+m.failed == len(m.tries) || !wasHeldUp
}
