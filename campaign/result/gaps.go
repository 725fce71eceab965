package result

import (
	"pestle/checker"
	"pestle/reports"
)

// This file adds up what the runs of a campaign did not test.

// countedHazards returns the run's hazards. Those of an inconclusive run apply, but are not tested.
func (r *Record) countedHazards() []checker.Hazard {
	if r.Outcome != reports.Inconclusive || len(r.Hazards) == 0 {
		return r.Hazards
	}
	var list []checker.Hazard
	for _, h := range r.Hazards {
		list = append(list, checker.Hazard{Name: h.Name, Limit: h.Limit})
	}
	return list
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

// advice returns the advice of the first inconclusive run that has any.
func (s *summary) advice() string {
	for _, r := range s.records {
		if r.Outcome == reports.Inconclusive && r.Advice != "" {
			return r.Advice
		}
	}
	return ""
}
