// Package overload holds the rules that a cluster must keep while it is offered more than it can take,
// and no fault is active. It checks what the simulator observes, and knows nothing of how a broker
// controls its flow. Every bound follows from a rule and from the capacities.
//
//	overload-stable      no election, and no unready node, unless that node lags (Stability)
//	overload-throughput  the cluster acknowledges most of what it can carry (Usage)
//	overload-fair        a topic below its fair share is served (CheckServed)
//	overload-recovery    soon after the load, nothing is refused and latency is as before (CheckRecovered)
//
// Times are in ns, and nodes are identified by their IDs.
//
//det:ring0
package overload

import (
	"fmt"

	"pestle/sim/invariant"
)

const (
	millisecond = int64(1_000_000)
	second      = 1000 * millisecond
)

func breach(name, format string, args ...any) *invariant.Breach {
	return &invariant.Breach{Name: name, Detail: fmt.Sprintf(format, args...)}
}
