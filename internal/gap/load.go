package gap

import "strings"

// BusyMachine is the name of the gap of a run that the machine slowed down too much for a verdict.
const BusyMachine = "busy-machine"

// MissedRate is the name of the gap of a workload that did not reach the rate that its scenario sets.
const MissedRate = "missed-rate"

// IsAboutLoad reports whether the reason for an inconclusive run is that it was too slow. More
// faults cannot remove such a reason.
func IsAboutLoad(reason string) bool {
	return strings.Contains(reason, "the warm-up never ended") || strings.Contains(reason, "use a less loaded machine")
}

// BlamesMachine reports whether the reason for an inconclusive run is a measured lack of CPU time. It
// is false for a reason that only suggests another machine among other remedies.
func BlamesMachine(reason string) bool {
	return strings.Contains(reason, "; use a less loaded machine")
}
