package shrink

import (
	"context"
	"slices"

	"pestle/faults"
	"pestle/scenarios"
)

// tally counts the runs of one plan.
type tally struct {
	runs       int      // all runs, including those with a harness error
	hits       int      // runs that showed the failure
	passedWith []uint64 // scheduler seeds of the runs that reached a verdict without it
}

// proveMinimal reports whether every fault of the best plan is needed: without any one of them,
// no run shows the failure. It removes the faults that turn out not to be needed.
func (s *search) proveMinimal(ctx context.Context) bool {
	s.step = "checking that every fault is needed"
	for slices.ContainsFunc(s.withoutOneFault(), func(p scenarios.Plan) bool { return s.try(ctx, p) }) {
		continue // the best plan has changed, so each of its faults is in question again
	}
	if len(s.best.plan.Faults) == 0 {
		return true
	}
	for _, p := range s.withoutOneFault() {
		_, rejected := s.known[p.Hash()]
		t := s.tallies[p.Hash()]
		if s.canRun(p) && (!rejected || t.hits > 0 || len(t.passedWith) == 0) {
			return false
		}
	}
	return true
}

// withoutOneFault returns a plan for each fault of the best plan, which lacks that fault.
func (s *search) withoutOneFault() (plans []scenarios.Plan) {
	for _, dropped := range s.best.plan.Faults {
		plans = append(plans, keepFaults(s.best.plan, s.best.trial, func(f faults.Fault) bool { return f.Ref != dropped.Ref }))
	}
	return plans
}
