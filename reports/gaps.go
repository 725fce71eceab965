package reports

import (
	"slices"

	"pestle/checker"
	"pestle/internal/gap"
	"pestle/reports/subject"
)

// This file collects what a run did not test. Everything is a gap, from which verdict.json's older
// fields are derived.

// Gaps returns what the run left out although its plan has it, and what an application's faults
// did not reach.
func (r Run) Gaps() []subject.Gap {
	return slices.Concat(r.Skipped, r.service(checker.Verdict{}).Gaps())
}

// notTested returns all gaps of the run, apart from the hazards.
func (r Run) notTested(v checker.Verdict) []subject.Gap {
	all := slices.Concat(r.Skipped, v.Gaps)
	if r.Subject != nil {
		for _, g := range r.Subject.Gaps {
			all = gap.Add(all, g)
		}
	}
	if f := r.Figures; f != nil && f.Load.IsMissed() {
		all = append(all, gap.New(gap.BelowRate, gap.MissedRate, f.Load.Shortfall()).WithSwitch(f.Load.Remedy()))
	}
	for _, g := range r.Faults.Gaps() {
		if !slices.ContainsFunc(all, func(o subject.Gap) bool { return o.Name == g.Name }) {
			all = append(all, g)
		}
	}
	return all
}

// Gaps returns a gap for each planned kind of fault that never took effect. s may be nil.
func (s *FaultSummary) Gaps() (gaps []subject.Gap) {
	if s == nil {
		return nil
	}
	for _, kind := range s.Kinds {
		if kind.TookEffect == 0 {
			gaps = append(gaps, gap.New(gap.Missed, kind.Kind, "no planned "+kind.Kind+" fault took effect"))
		}
	}
	return gaps
}
