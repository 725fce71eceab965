package gate

import (
	"maps"
	"slices"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/hazards"
	"pestle/internal/form"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/services"
	"pestle/services/check"
	"pestle/services/report"
)

func acceptKey() form.Key {
	choices := []string{changedSubject, gap.BusyMachine, gap.MissedRate, gap.TopicsUnseen, result.UntriedPoints, report.StepFaults, report.StandardBudget, check.GapLongWaits, check.GapRepeatsHidden, check.GapUnproven}
	for _, entry := range hazards.All() {
		choices = append(choices, entry.Name)
	}
	return form.Key{
		Path: "targets[].accept", Shape: form.Choices, Choices: append(choices, services.SkippedParts()...),
		About: "the gaps and untested hazards that do not block the gate, by the names that it prints; docs/reference/subject.md explains each",
	}
}

// closeBudgetGaps removes the gap of the standard faults that were left to other seeds, if other campaigns of
// the scenario have tried them.
func (g *evaluator) closeBudgetGaps() {
	for _, same := range groupParts(g.counted, part.sameAs) {
		var records []*result.Record
		for _, s := range same {
			for i, r := range s.in.records {
				if s.includes(r) {
					records = append(records, &s.in.records[i])
				}
			}
		}
		for _, s := range same {
			s.CloseBudgetGap(records)
		}
	}
}

// acceptGaps returns copies of the campaigns in which a run counts as passed if it lacks only evidence that
// the policy does without. checkGaps reports the waiver.
func (p Policy) acceptGaps(campaigns []Campaign) []Campaign {
	campaigns = slices.Clone(campaigns)
	for i := range campaigns {
		c := &campaigns[i]
		c.records = slices.Clone(c.records)
		c.Scenarios = slices.Clone(c.Scenarios)
		for j := range c.Scenarios {
			for _, t := range p.Targets {
				if t.Kind == c.Scenarios[j].Target {
					part{in: c, Scenario: &c.Scenarios[j]}.passAccepted(t.Accept)
				}
			}
		}
	}
	return campaigns
}

func (p part) passAccepted(accepted []string) {
	before := p.Runs
	var conclusive []result.Record
	for i := range p.in.records {
		r := &p.in.records[i]
		if !p.includes(*r) {
			continue
		}
		if lacksOnly(accepted, r) {
			markPassed(r)
			p.Runs.Inconclusive--
			p.Runs.Passed++
		}
		if r.Outcome == reports.Passed || r.Outcome == reports.Failed {
			conclusive = append(conclusive, *r)
		}
	}
	if p.Runs != before {
		p.Conclusive = new(p.in.EvidenceOf(*p.Scenario, conclusive))
	}
}

// lacksOnly reports whether a run is inconclusive for no other reason than some of the named gaps.
func lacksOnly(names []string, r *result.Record) bool {
	unproven := slices.DeleteFunc(slices.Clone(r.Gaps), func(g subject.Gap) bool { return !g.Unproven })
	hasOther := slices.ContainsFunc(unproven, func(g subject.Gap) bool { return !slices.Contains(names, g.Name) })
	return r.Outcome == reports.Inconclusive && r.OnlyGaps && len(unproven) > 0 && !hasOther
}

func markPassed(r *result.Record) {
	r.Outcome = reports.Passed
	r.NotPassed = maps.Clone(r.NotPassed)
	for _, p := range check.Properties() {
		if p.ByClass && r.NotPassed[p.Slug] == checker.Inconclusive {
			delete(r.NotPassed, p.Slug)
		}
	}
}
