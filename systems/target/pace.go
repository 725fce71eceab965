//det:ring0

package target

import "cmp"

// recoveryTimes holds rough times from a kill until a system serves again, in seconds. 0 means the usual time.
type recoveryTimes struct {
	alone, cluster int64
	notice         int64 // see Target.NoticesDeathWithin; 0 if the recovery bound is enough
}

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

// MovesLeaders reports whether the target makes a given broker the leader on request.
func (t Target) MovesLeaders() bool {
	k, _ := Find(t.Kind)      // a described system does not
	if t.Kind == "rabbitmq" { // it takes the same calls as a read of the replicas
		_, isRefused := t.Refuses("", ReplicaRead)
		return !isRefused
	}
	return k.MovesLeaders
}

// SlowElection returns the earliest and the latest time, in ns, at which the brokers notice a silent peer, if
// that can take longer than a usual election, and otherwise zeros. Classic queues wait for Erlang's
// net_ticktime of a minute, and for the next of its four ticks.
func (t Target) SlowElection() (earliest, latest int64) {
	const second = 1_000_000_000
	if t.Kind == "rabbitmq" && t.ConfiguredByOwner() && t.mayHave("queues", "classic", "mirrored") {
		return 60 * second, 75 * second
	}
	return 0, 0
}
