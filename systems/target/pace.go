//det:ring0

package target

import "cmp"

// recoveryTimes holds rough times from a kill until a system serves again, in seconds. 0 means the usual time.
type recoveryTimes struct{ alone, cluster int64 }

// TypicalRecovery returns about how long the target needs to serve again after a kill, in ns. It sizes
// plans and estimates, and is never a deadline.
func (t Target) TypicalRecovery() int64 {
	const usualSeconds, second = 2, 1_000_000_000
	k, _ := Find(t.Kind) // a described system has the usual time
	seconds := k.pace.alone
	if t.Size() > 1 {
		seconds = k.pace.cluster
	}
	return cmp.Or(seconds, usualSeconds) * second
}
