package reports

import (
	"pestle/history"
	"pestle/scenarios"
	"pestle/sim"
)

// Failovers lists the kills of the leader that took effect in a merged history.
//
// Deprecated: Use [Tally.Failovers], which does not need the whole history in memory.
func Failovers(plan scenarios.Plan, events []history.Event) []Failover {
	return Count(plan, events).Failovers()
}

// moments returns r.Moments, or the deprecated r.Story if Moments is empty.
func (r Run) moments() []sim.Moment {
	if len(r.Moments) == 0 {
		return r.Story
	}
	return r.Moments
}
