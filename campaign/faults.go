package campaign

import (
	"pestle/checker"
	"pestle/faults"
	"pestle/reports"
	"pestle/scenarios"
)

// savedFaultSummary says what became of the planned faults of a saved run. It is nil for
// a bare history, which has no directory and no plan. If the harness was killed before
// it wrote the fault journal, the history still shows which faults took effect.
func savedFaultSummary(dir string, plan scenarios.Plan, tally *reports.Tally, check *checker.Checker) *reports.FaultSummary {
	if dir == "" {
		return nil
	}
	journal, err := readFaults(dir)
	if err != nil {
		for _, f := range plan.Faults {
			e := faults.Entry{Ref: f.Ref, Effective: faults.Never, Reason: faults.ReasonUnknown}
			if tally.TookEffect(f.Ref) {
				e.Effective = 0
			}
			journal = append(journal, e)
		}
	}
	return reports.NewFaultSummary(plan.Faults, journal, check.ContradictedFaults())
}
