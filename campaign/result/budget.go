package result

import (
	"slices"

	"pestle/reports/subject"
	"pestle/services/report"
)

// closeBudgetGaps removes the budget's gap from each scenario whose seeds have together tried all faults.
func (s *summary) closeBudgetGaps(list []Scenario) {
	isBudget := func(g subject.Gap) bool { return g.Name == report.StandardBudget }
	for _, scenario := range list {
		if scenario.Subject != nil && s.triedAllFaults(scenario.Name) {
			scenario.Subject.Gaps = slices.DeleteFunc(slices.Clone(scenario.Subject.Gaps), isBudget)
		}
	}
}

// triedAllFaults reports whether the runs of a scenario have tried each of its standard faults. A run only
// counts those that it leaves out, so this is known only if all runs agree on the total.
func (s *summary) triedAllFaults(scenario string) bool {
	tried := map[string]bool{}
	totals := map[int]bool{}
	for _, r := range s.records {
		if r.Scenario != scenario || len(r.Trials) == 0 {
			continue
		}
		totals[len(r.Trials)+r.OverBudget] = true
		for _, name := range r.Trials {
			tried[name] = true
		}
	}
	return len(totals) == 1 && totals[len(tried)]
}
