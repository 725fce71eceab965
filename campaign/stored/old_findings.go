package stored

import (
	"slices"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/internal/rate"
)

// separateCauses makes each cause a finding of its own. Release 0.9.0 and earlier ones filed each run under one
// cause, and listed its others as "also seen". records may be nil.
func separateCauses(c *result.Campaign, records []result.Record) {
	filed := slices.Clone(c.Findings)
	for i := range c.Findings {
		c.Findings[i].WorstIn = c.Findings[i].Rate.K
		c.Findings[i].PerWhere = slices.Clone(c.Findings[i].PerWhere)
	}
	for _, under := range filed {
		for _, s := range under.AlsoSeen {
			f := findingOf(c, s, records)
			f.Rate = withRuns(f.Rate, s.Runs, under.Rate.N)
			for _, w := range under.PerWhere {
				if s.Scenarios == nil || slices.Contains(s.Scenarios, w.Scenario) { // without the list, it may have been in any
					addRuns(f, w, min(s.Runs, w.Rate.K))
				}
			}
		}
	}
	result.SortFindings(c.Findings)
}

// findingOf returns the campaign's finding with the cause of a symptom, and adds one if there is none.
func findingOf(c *result.Campaign, s result.Symptom, records []result.Record) *result.Finding {
	cause := checker.IdentifyCause(s.Property, s.Code, s.Cause).After(s.FaultClass)
	for i, f := range c.Findings {
		if checker.CurrentFingerprint(f.Fingerprint) == cause.Fingerprint && f.Bug == s.Bug {
			return &c.Findings[i]
		}
	}
	first := result.Example{Scenario: s.Scenario, Seed: s.Seed, Command: s.Command}
	for _, r := range records {
		for _, v := range r.Violations {
			if r.Scenario == s.Scenario && r.Seed == s.Seed && v.Fingerprint() == cause.Fingerprint {
				first.Dir, first.At, first.Detail, first.Explanation = r.Dir, v.At, v.Detail, v.Explanation
			}
		}
	}
	c.Findings = append(c.Findings, result.Finding{
		Fingerprint: cause.Fingerprint, Property: s.Property, Class: result.ClassOf(s.Property), Cause: cause.Text, Code: cause.Code,
		Bug: s.Bug, FaultClass: s.FaultClass, AlsoSeen: []result.Symptom{}, First: first, Shortest: first,
	})
	return &c.Findings[len(c.Findings)-1]
}

// addRuns adds runs to a finding's rate in the scenario of where.
func addRuns(f *result.Finding, where result.Where, runs int64) {
	i := slices.IndexFunc(f.PerWhere, func(w result.Where) bool { return w.Scenario == where.Scenario })
	if i < 0 {
		i, f.PerWhere = len(f.PerWhere), append(f.PerWhere, result.Where{Scenario: where.Scenario})
	}
	f.PerWhere[i].Rate = withRuns(f.PerWhere[i].Rate, runs, where.Rate.N)
}

func withRuns(r rate.Rate, more, of int64) rate.Rate { return rate.Of(min(r.K+more, of), of) }
