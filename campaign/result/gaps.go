package result

import (
	"fmt"
	"slices"

	"pestle/checker"
	"pestle/reports"
)

// This file adds up what the runs of a campaign did not test.

// countedHazards returns the run's hazards with their status. Those of an inconclusive run apply, but
// are not tested.
func (r *Record) countedHazards() []checker.Hazard {
	var failures reports.HazardFailures
	for _, v := range r.Violations {
		if v.Explanation != nil {
			failures.Add(v.Explanation.HazardFailures)
		}
	}
	list := slices.Clone(r.Hazards)
	if r.Outcome == reports.Inconclusive {
		for i, h := range list {
			list[i] = checker.Hazard{Name: h.Name, Limit: h.Limit, Needs: h.Needs, Switch: h.Switch, Keys: h.Keys}
		}
	}
	return failures.Decide(list)
}

// addMissedFaults gives each scenario a gap for each planned kind of fault that took effect in none
// of its runs.
func addMissedFaults(list []Scenario) {
	for _, s := range list {
		if s.Subject != nil {
			s.Subject.AddGaps(s.FaultTotals().Gaps()...)
		}
	}
}

// advice returns the advice of the first inconclusive run that has any. A run that was too slow comes
// first, because it may lack other evidence only for that reason. workers is the most runs at once.
func (s *summary) advice(workers int) string {
	if slices.ContainsFunc(s.records, func(r *Record) bool { return r.TooSlow }) {
		return slowAdvice(workers)
	}
	for _, r := range s.records {
		if r.Outcome == reports.Inconclusive && r.Advice != "" {
			return r.Advice
		}
	}
	return ""
}

func slowAdvice(workers int) string {
	const slow = "the system or the machine was too slow for this scenario. "
	if workers > 1 {
		return fmt.Sprintf(slow+"Up to %d runs shared the machine, so repeat the campaign with --parallel %d", workers, workers/2)
	}
	return slow + "Repeat the campaign with --parallel 1 on a quieter machine, or see the logs of the run"
}
