package result

import (
	"slices"

	"pestle/reports/subject"
	"pestle/services/report"
)

// CloseBudgetGap removes the budget's gap if some runs have together tried all faults of the scenario.
func (s *Scenario) CloseBudgetGap(records []*Record) {
	if s.Subject == nil || !triedAllFaults(s.Name, records) {
		return
	}
	closed := *s.Subject
	closed.Gaps = slices.DeleteFunc(slices.Clone(closed.Gaps), func(g subject.Gap) bool { return g.Name == report.StandardBudget })
	s.Subject = &closed
}

// triedAllFaults reports whether the runs of a scenario have tried each of its standard faults. A run only
// counts those that it leaves out, so this is known only if all runs agree on the total.
func triedAllFaults(scenario string, records []*Record) bool {
	tried := map[string]bool{}
	totals := map[int]bool{}
	for _, r := range records {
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
