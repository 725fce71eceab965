package campaign

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/reports"
	"pestle/scenarios"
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

// addCallFaults counts the standard faults that the journal of faults does not have, because they act
// on a call or an input and not on a process. Either argument may be nil.
func addCallFaults(summary *reports.FaultSummary, application *reports.Application) {
	if summary == nil || application == nil {
		return
	}
	counted := slices.Clone(summary.Kinds) // a saved summary has them already
	for _, trial := range application.Trials {
		kind, _, _ := strings.Cut(trial.Name, "/")
		class := appnote.Trial{Name: trial.Name, Class: appnote.Class(trial.Class)}.ClassOrDefault()
		inJournal := class != appnote.FailedCall && class != appnote.SilentPeer && class != appnote.BadInput && kind != history.AtStepHold
		if inJournal || slices.ContainsFunc(counted, func(k reports.FaultKind) bool { return k.Kind == callKind(kind) }) {
			continue
		}
		if trial.TookEffect {
			summary.Add([]reports.FaultKind{{Kind: callKind(kind), Planned: 1, TookEffect: 1}}, nil)
		} else {
			summary.Add([]reports.FaultKind{{Kind: callKind(kind), Planned: 1}}, []reports.FaultReason{{Reason: faults.ReasonTriggerNotReached, Count: 1}})
		}
	}
}

// callKind keeps a fault on one call apart from a listed fault of the same name, such as silence.
func callKind(action string) string {
	if action == "input" {
		return "bad-input"
	}
	return "call-" + action
}
