package checker

import (
	"cmp"
	"math"

	"pestle/history"
)

// slowFinishes remembers the finishes that a broker did not take at once. Until a broker has taken
// a finish, the message can still time out.
type slowFinishes struct {
	recent, older map[finishKey]*slowFinish // The latest finish with each key.
}

// slowFinish is a finish that the broker was slow to take, or has refused.
type slowFinish struct {
	noted int64 // Time of the consumer's first note about it.
	taken int64 // Time at which the broker took it, or stillPending.

	redelivered bool // Its message has been delivered again since.
}

// finishKey identifies the delivery that a finish answers. Several deliveries share one if the
// system does not count them, or counts them wrongly. Only their times then tell them apart.
type finishKey struct {
	stream   int32
	position uint64
	attempts int
}

const (
	stillPending = math.MaxInt64

	// crossingTime is how much later a client may read a delivery than an answer that was sent after it.
	crossingTime = 100_000_000

	// keptSlowFinishes bounds the memory. At least this many of the latest finishes are known.
	keptSlowFinishes = 1 << 16
)

func (f *slowFinishes) note(s *stream, e *history.Event) {
	if f.recent == nil || len(f.recent) == keptSlowFinishes {
		f.older = f.recent
		f.recent = map[finishKey]*slowFinish{}
	}
	key := finishKey{s.index, fingerprint(e.Pos), e.Attempts}
	x := f.latest(key, 0)
	if x == nil || e.What == history.NoteFinishPending {
		x = &slowFinish{noted: e.T, taken: stillPending}
		f.recent[key] = x
	}
	if e.What == history.NoteFinishTaken {
		x.taken = e.T
	}
}

// latest returns the latest slow finish with a key, or nil if none has been noted since the given time.
func (f *slowFinishes) latest(key finishKey, since int64) *slowFinish {
	x := cmp.Or(f.recent[key], f.older[key])
	if x == nil || x.noted < since {
		return nil
	}
	return x
}

func finishKeyOf(d *delivery) finishKey { return finishKey{d.stream, d.position, int(d.attempts)} }

// of returns the finish of d if that was slow, and otherwise nil.
func (f *slowFinishes) of(d *delivery) *slowFinish { return f.latest(finishKeyOf(d), d.deliveredAt) }

// ofSummary is like of for a delivery that was rebuilt from a summary, which lacks its count. next is
// the count of the redelivery, which is the same if the system does not count.
func (f *slowFinishes) ofSummary(d *delivery, next int) *slowFinish {
	for _, attempts := range []int{next - 1, next} {
		if x := f.latest(finishKey{d.stream, d.position, attempts}, d.deliveredAt); x != nil && !x.redelivered {
			return x
		}
	}
	return nil
}

// finishedTooLate reports whether the broker has not taken the finish of d within the lease.
func (p *deliveryGuarantee) finishedTooLate(d *delivery) bool {
	x := p.slowFinishes.of(d)
	return x != nil && (x.taken == stillPending || p.run.leaseOver(d.leased, x.taken))
}

// timeoutBeforeFinish returns a function that says whether the delivery d may have timed out before
// the broker took its finish, and so explains the redelivery e. The evidence may follow the redelivery.
func (p *deliveryGuarantee) timeoutBeforeFinish(m *message, d *delivery, e *history.Event) func() excuseCause {
	known, key := p.slowFinishes.of(d), finishKeyOf(d)
	if p.run.isFromSummary(d) {
		known = p.slowFinishes.ofSummary(d, e.Attempts)
	}
	if known != nil {
		known.redelivered = true
	}
	sent, leased, redelivered := m.firstAttempt(), d.leased, e.T
	// A later note with the same key is about the redelivery, unless the first finish was too recent to be noted.
	mayFollow := e.Attempts != key.attempts || d.finished == 0 || d.finished >= redelivered-crossingTime
	return func() excuseCause {
		x := known
		if x == nil && mayFollow {
			x = p.slowFinishes.latest(key, redelivered)
		}
		if x == nil {
			return 0
		}
		began := leased
		if x.taken >= redelivered-crossingTime { // The two may have crossed, so the broker may also have been slow to deliver.
			began = sent
		}
		return messageTimeout.when(p.run.leaseOver(began, min(x.taken, redelivered)))
	}
}
