package oldtopics

import "pestle/internal/finding"

// Run answers the checks' questions about the rest of the history. Times are in ns.
type Run interface {
	// Now returns the time of the latest event.
	Now() int64
	// At formats a time.
	At(t int64) string
	// Disturbed returns those of the given causes that the brokers may have felt between two times.
	Disturbed(from, to int64, of finding.Excuse) finding.Excuse
	// Lasted reports whether the causes applied to the brokers for at least a length of time in a period.
	Lasted(from, to, length int64, of finding.Excuse) bool
	// UnexcusedUntil returns when a length of time has passed in which none of the causes applied.
	UnexcusedUntil(from, length int64, of finding.Excuse) int64
	// WrongClock returns the clock faults that may have shortened a wait by an amount.
	WrongClock(from, to, amount int64) finding.Excuse
	// Due returns a deadline of the brokers as a slow machine extends it, and the causes of the extension.
	Due(from, allowed int64) (int64, finding.Excuse)
	// EarliestTimeout returns when a delivery at time t may first time out.
	EarliestTimeout(t, timeout int64) int64
}

// Causes holds the sets of causes that the checks tell apart.
type Causes struct {
	Disturbance finding.Excuse // all causes that can make the brokers forget an answer or move a partition
	HoldUp      finding.Excuse // those under which a broker runs, but may be slow or cut off
	SlowBroker  finding.Excuse // those of HoldUp that matter only if they last
	Failover    finding.Excuse // those under which another broker takes over

	ClockJump, DataDamaged, SlowCluster, TCPBackoff finding.Excuse
	ConnectionLost, MessageTimeout, StaleDelivery   finding.Excuse
}

type run struct {
	Run
	Causes
}

// commitWithin is how long healthy brokers may take to commit a consumer's answer, in ns.
const commitWithin = 1_000_000_000

// uncommitted returns the causes that may have kept the brokers from committing the answer to
// a delivery, given the times of both. Call it only when the answer has had an effect, or is
// old enough.
func (r *run) uncommitted(consumedAt, answeredAt int64) finding.Excuse {
	return r.Disturbed(consumedAt, answeredAt+commitWithin, r.Disturbance)
}

// reconnected returns the excuse of a consumer that joined or left between two times. c may be nil.
func (r *run) reconnected(c *consumer, from, to int64) finding.Excuse {
	return r.ConnectionLost.When(c != nil && c.changedBetween(from, to))
}
