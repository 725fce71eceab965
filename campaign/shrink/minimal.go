package shrink

import (
	"context"
	"slices"

	"pestle/faults"
	"pestle/internal/worlds"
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
	return !s.Coarse || worlds.Has(s.World, worlds.Emulated) || s.failsEveryTime(ctx)
}

// withoutOneFault returns a plan for each fault of the best plan, which lacks that fault.
func (s *search) withoutOneFault() (plans []scenarios.Plan) {
	for _, dropped := range s.best.plan.Faults {
		plans = append(plans, keepFaults(s.best.plan, s.best.trial, func(f faults.Fault) bool { return f.Ref != dropped.Ref }))
	}
	return plans
}

// failsEveryTime reports whether Accept.Runs runs of the best plan all show the failure.
// Otherwise a smaller plan may have passed by chance.
func (s *search) failsEveryTime(ctx context.Context) bool {
	hash := s.best.plan.Hash()
	for t := s.tallies[hash]; t.hits == t.runs; t = s.tallies[hash] {
		if t.runs >= s.Accept.Runs {
			return true
		}
		if s.exhausted(ctx) {
			return false
		}
		s.runOnce(ctx, s.best.plan, s.best.noise)
	}
	return false
}
