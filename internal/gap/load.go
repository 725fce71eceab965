package gap

import "regexp"

// BusyMachine is the name of the gap of a run that the machine slowed down too much for a verdict.
const BusyMachine = "busy-machine"

var aboutLoad = regexp.MustCompile(`the warm-up never ended|use a less loaded machine`)

// IsAboutLoad reports whether the reason for an inconclusive run is that it was too slow. More
// faults cannot remove such a reason.
func IsAboutLoad(reason string) bool { return aboutLoad.MatchString(reason) }
