package gate

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/internal/worlds"
	"pestle/reports"
)

// This file decides which runs are evidence. A violation counts even in a run that is none.

// newPart returns a scenario of a campaign, with the evidence of its recent runs that no earlier
// part has. seen holds the runs of those parts.
func (g *evaluator) newPart(c *Campaign, s *result.Scenario, seen map[string]bool) part {
	p := part{in: c, Scenario: s, evidence: s.Evidence()}
	var kept []result.Record
	for _, r := range c.records {
		if !p.includes(r) || r.Outcome == reports.HarnessError {
			continue
		}
		old := r.At != 0 && g.ageOf(time.Unix(r.At, 0)) > g.MaxAge
		switch key := p.runKey(r); {
		case r.Outcome == reports.Inconclusive:
			if old {
				p.oldInconclusive++
			} else if slices.ContainsFunc(r.Missing, gap.BlamesMachine) {
				p.busy++
			}
		case old:
			p.old++
		case seen[key]:
			p.repeated++
		default:
			seen[key], kept = true, append(kept, r)
			p.failedRecently = p.failedRecently || r.Outcome == reports.Failed
		}
	}
	if p.old+p.repeated > 0 {
		all := p.evidence
		p.evidence = c.EvidenceOf(*s, kept)
		p.evidence.Recovery, p.evidence.Latency, p.evidence.Timings = all.Recovery, all.Latency, all.Timings // an exceeded limit is like a violation
	}
	return p
}

// includes reports whether the scenario's totals include a run. A campaign's directory also keeps
// the runs of earlier commands with other seeds.
func (p part) includes(r result.Record) bool {
	return r.Scenario == p.Name && r.Seed >= p.in.From && r.Seed-p.in.From < p.in.Seeds
}

// sharesSeeds reports whether two campaigns may both have run some seed. One that ended early has
// not run all of its range.
func (p part) sharesSeeds(o part) bool {
	if int64(len(p.in.records)) < p.in.Runs.Done || int64(len(o.in.records)) < o.in.Runs.Done {
		return o.in.From < p.in.From+p.in.Seeds && p.in.From < o.in.From+o.in.Seeds
	}
	ran := map[uint64]bool{}
	for _, r := range p.in.records {
		if p.includes(r) && o.includes(r) {
			ran[r.Seed] = true
		}
	}
	return slices.ContainsFunc(o.in.records, func(r result.Record) bool { return ran[r.Seed] && o.includes(r) })
}

// runKey is equal for two runs if one repeats or copies the other. A run under another label is evidence for
// another subject, and so repeats nothing.
func (p part) runKey(r result.Record) string {
	if worlds.Repeats(p.World) {
		return fmt.Sprintln(p.World, r.Seed, cmp.Or(r.TraceHash, r.PlanHash, r.Scenario), r.Version, p.tested().Label)
	}
	return fmt.Sprintln(r.Scenario, r.Seed, r.PlanHash, r.At, r.Worked)
}

// ageOf returns the number of days from the day of a time to that of the decision.
func (g *evaluator) ageOf(t time.Time) int {
	return int(g.day.Sub(t.Truncate(24*time.Hour)).Hours() / 24)
}

// countRuns returns the number of runs that are evidence, and clauses about the other conclusive
// runs.
func countRuns(parts []part) (counted int64, others string) {
	var old, repeated int64
	for _, s := range parts {
		old, repeated = old+s.old, repeated+s.repeated
	}
	if old > 0 {
		others += "; not counted: " + format.Counted(old, "run") + " older than max_age_days"
	}
	if repeated > 0 {
		others += "; not counted: " + format.Counted(repeated, "repeated run")
	}
	return max(0, totalRuns(parts).Conclusive()-old-repeated), others
}

// checkRecords reports a campaign whose old runs cannot be told from its recent ones.
func (g *evaluator) checkRecords(c Campaign) {
	oldest, err := time.Parse(time.RFC3339, c.Oldest)
	if err == nil && g.ageOf(oldest) > g.MaxAge && int64(len(c.records)) < c.Runs.Done {
		g.addResult(ruleNewRun, reports.Inconclusive, "", c.Dir+" records", "give the gate the campaign's whole directory",
			"the oldest run is from %s, and %s is needed to find the recent ones", oldest.Format(time.DateOnly), stored.ResultsName)
	}
}

// checkScenarios requires evidence from each scenario of the campaigns, and from each that the
// policy lists.
func (g *evaluator) checkScenarios() {
	for _, same := range groupParts(g.counted, part.sameAs) {
		s, runs := same[0], totalRuns(same)
		recent := filter(same, func(o part) bool { return o.Runs.Conclusive() > o.old })
		switch {
		case len(recent) > 0 || stopped(same) || s.in.Runs.Done == 0: // checkFresh reports an empty campaign
		case runs.Done == 0:
			g.addResult(ruleScenario, reports.Inconclusive, "", s.label(), s.in.Command, "no run of this scenario finished")
		case runs.Conclusive() > 0:
			g.addResult(ruleScenario, reports.Inconclusive, "", s.label(), s.in.afresh(), "all its conclusive runs are older than max_age_days")
		case slices.ContainsFunc(same, func(o part) bool { return o.oldInconclusive > 0 }):
			g.addResult(ruleScenario, reports.Inconclusive, "", s.label(), s.in.afresh(), "none of its runs was conclusive")
		}
	}
	for _, t := range g.Targets {
		for _, name := range t.Scenarios {
			counted, others := countRuns(filter(g.counted, func(s part) bool { return s.Name == name && s.Target == t.Kind }))
			g.check(counted > 0, ruleScenario, reports.Inconclusive, t.At, t.Kind+" scenario "+name, "run the scenario, or remove it from the policy",
				"%s (minimum 1)%s", format.Counted(counted, "conclusive run"), others)
		}
	}
}
