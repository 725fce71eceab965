package checker

import (
	"math"

	"pestle/history"
)

// slowFinishes remembers the finishes that a broker did not take at once. Until a broker has taken
// a finish, the message can still time out.
type slowFinishes struct {
	// The values are the times at which the broker took the finishes, or stillPending.
	recent, older map[finishKey]int64
}

// finishKey identifies the delivery that a finish answers.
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
		f.recent = map[finishKey]int64{}
	}
	taken := e.T
	if e.What == history.NoteFinishPending {
		taken = stillPending
	}
	f.recent[finishKey{s.index, fingerprint(e.Pos), e.Attempts}] = taken
}

func (f *slowFinishes) takenAt(key finishKey) (at int64, wasSlow bool) {
	at, wasSlow = f.recent[key]
	if !wasSlow {
		at, wasSlow = f.older[key]
	}
	return at, wasSlow
}

// finishedTooLate reports whether the broker has not taken the finish of d within the lease.
func (p *deliveryGuarantee) finishedTooLate(d *delivery) bool {
	taken, wasSlow := p.slowFinishes.takenAt(finishKey{d.stream, d.position, int(d.attempts)})
	return wasSlow && (taken == stillPending || p.run.leaseOver(d.leased, taken))
}

// timeoutBeforeFinish returns a function that says whether the delivery d may have timed out before
// the broker took its finish, and so explains the redelivery e. The evidence may follow the redelivery.
func (p *deliveryGuarantee) timeoutBeforeFinish(m *message, d *delivery, s *stream, e *history.Event) func() excuseCause {
	key := finishKey{s.index, fingerprint(e.Pos), int(d.attempts)}
	sent, leased, redelivered := m.firstAttempt(), d.leased, e.T
	return func() excuseCause {
		taken, wasSlow := p.slowFinishes.takenAt(key)
		began := leased
		if taken >= redelivered-crossingTime { // The two may have crossed, so the broker may also have been slow to deliver.
			began = sent
		}
		return messageTimeout.when(wasSlow && p.run.leaseOver(began, min(taken, redelivered)))
	}
}
