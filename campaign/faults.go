package campaign

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/faults"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/services/report"
)

// savedFaultSummary summarizes which planned faults of a saved run took effect. It returns
// nil for a standalone history, which has no plan. If faults.ndjson is missing (the harness
// was killed) or damaged, the counts come from the history. Damage also produces a warning.
func savedFaultSummary(dir string, plan scenarios.Plan, tally *reports.Tally, check *checker.Checker) (summary *reports.FaultSummary, warnings []string) {
	if dir == "" {
		return nil, nil
	}
	journal, err := stored.ReadFaults(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		warnings = append(warnings, fmt.Sprintf("%v; the file is damaged, so the faults were counted from the history", err))
	}
	if err != nil {
		for _, f := range plan.Faults {
			e := faults.Entry{Ref: f.Ref, Effective: faults.Never, Reason: faults.ReasonUnknown}
			if tally.TookEffect(f.Ref) {
				e.Effective = 0
			}
			journal = append(journal, e)
		}
	}
	return reports.NewFaultSummary(plan.Faults, journal, check.ContradictedFaults()), warnings
}

// addCallFaults counts the faults on a service that the journal of faults does not have. summary may be nil.
func addCallFaults(summary *reports.FaultSummary, calls []report.CallFault) {
	if summary == nil {
		return
	}
	counted := slices.Clone(summary.Kinds) // a saved summary has them already
	for _, call := range calls {
		if slices.ContainsFunc(counted, func(k reports.FaultKind) bool { return k.Kind == call.Kind }) {
			continue
		}
		if call.TookEffect {
			summary.Add([]reports.FaultKind{{Kind: call.Kind, Planned: 1, TookEffect: 1}}, nil)
		} else {
			summary.Add([]reports.FaultKind{{Kind: call.Kind, Planned: 1}}, []reports.FaultReason{{Reason: faults.ReasonTriggerNotReached, Count: 1}})
		}
	}
}
