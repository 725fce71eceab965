package promise

import (
	"math"

	"pestle/broker/step"
	"pestle/sim/invariant"
)

// lease is the latest delivery of a message.
type lease struct {
	holder         step.FactConsumer
	hasHolder      bool  // the holder may still finish the message
	adopted        bool  // it began under another leader or session
	inOrder        bool  // it began while the channel was ordered
	isOutlived     bool  // the message's own time to live had ended when it was sent
	started, until int64 // monotonic times; meaningless if the holder is relayed

	// After a timeout that was a failure, the connection may finish the message until it is sent again.
	lateHolder   step.FactConsumer
	lateAttempts uint16 // 0 if there is no such connection
}

func (x *record) isWith(c step.FactConsumer) bool {
	return (x.phase == assigned || x.phase == sent) && x.holder == c
}

// accepts reports whether an answer from a consumer must succeed.
func (x *record) accepts(c step.FactConsumer, action step.Action) bool {
	if x.phase == sent {
		return x.holder == c
	}
	isLateHolder := x.lateAttempts != 0 && x.lateAttempts == x.attempts && x.lateHolder.Node == c.Node && x.lateHolder.Conn == c.Conn
	return action == step.Finish && (x.phase == waiting || x.phase == dying) && (x.hasHolder && x.holder == c || isLateHolder)
}

func (l *leader) lend(x *record, f *step.Fact) {
	x.holder, x.hasHolder, x.scheduled, x.adopted = f.Consumer, true, false, f.Kind == step.FactAdopted
	x.inOrder, x.isOutlived = l.policy.Ordered, false
	l.watermark = max(l.watermark, x.offset+1)
}

func (l *leader) sent(x *record, f *step.Fact) {
	l.enter(x, sent, assigned)
	x.started, x.until = f.Mono, later(f.Mono, f.Timeout)
	if f.Attempts != x.attempts {
		l.blame(invariant.Attempts, x.offset, "is delivered as attempt %d, although this is its delivery number %d", f.Attempts, x.attempts)
	}
	l.checkDeliverable(x, f)
	if l.policy.Ordered && !x.inOrder {
		l.blame(invariant.InTurn, x.offset, "is delivered on an ordered channel, although it got its consumer before the channel became ordered")
	}
	x.isOutlived = l.outlived(x.message, f.Clock)
	if x.isOutlived && !f.IsReference {
		l.blameOutlived(x)
	}
}

func (l *leader) blameOutlived(x *record) {
	l.blame(invariant.RemovalReason, x.offset, "is delivered although its own time to live has ended")
}

// adopted records that a consumer still holds a message. A deposed leader may have delivered it, so the
// attempt count can be higher than known. Without a consumer, the message is about to be finished.
func (l *leader) adopted(x *record, f *step.Fact) {
	l.enter(x, sent, waiting)
	if f.Attempts < x.attempts && f.Consumer != (step.FactConsumer{}) {
		l.blame(invariant.Attempts, x.offset, "returns to the consumer of attempt %d, although attempt %d is on record", f.Attempts, x.attempts)
	}
	l.lend(x, f)
	x.attempts, x.started, x.until = f.Attempts, f.Started, f.Until
}

func (l *leader) takenBack(x *record) {
	l.enter(x, waiting, assigned, sent)
	if x.hasHolder = false; x.attempts < math.MaxUint16 {
		x.attempts--
	}
}

func (l *leader) checkAccepted(x *record, f *step.Fact, action step.Action) {
	if !x.accepts(f.Consumer, action) {
		l.blame(invariant.Leases, x.offset, "is %s, but an answer is accepted from a consumer that does not hold it", x.phase)
	}
	// An answer shows that a reference has reached its consumer, unless it may belong to an earlier delivery.
	if x.phase == sent && x.isOutlived && x.attempts == 1 {
		l.blameOutlived(x)
	}
}

func (l *leader) finished(x *record, f *step.Fact) {
	l.checkAccepted(x, f, step.Finish)
	x.phase, x.exit, x.retrying = done, finished.String(), false
}

func (l *leader) answered(x *record, f *step.Fact) {
	if l.checkAccepted(x, f, f.Answer.Action); f.Answer.Action == step.Extend {
		x.until = min(later(f.Mono, f.Timeout), later(x.started, f.MaxTimeout))
		return
	}
	l.givenBack(x, f)
}

func (l *leader) timedOut(x *record, f *step.Fact) {
	if !x.holder.Relayed && f.Mono < x.until {
		l.blame(invariant.Leases, x.offset, "times out %s early", span(x.until-f.Mono))
	}
	l.enter(x, waiting, sent, abandoned)
	if x.excused || !l.policy.IsSet() {
		x.eligible, x.excused = dueTime{clock: f.Clock}, false
		return
	}
	l.countFailure(x, f, "timeout", 0)
	x.lateHolder, x.lateAttempts = f.Consumer, x.attempts
}
