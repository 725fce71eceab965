package gate

import (
	"slices"
	"strings"

	"pestle/campaign/result"
	"pestle/internal/format"
	"pestle/reports"
)

// checkStopped reports the error that stopped a campaign.
func (g *evaluator) checkStopped(c Campaign) {
	if c.Error != "" {
		g.addResult(ruleHarness, reports.HarnessError, "", c.Dir, "fix the cause, then resume the campaign: "+c.Command,
			"the campaign stopped after %s of %s: %s", format.Number(c.Runs.Done), format.Counted(c.Planned(), "run"), c.Error)
	}
}

// stillRunning is the value of Campaign.unfinished while a process holds the campaign's lock.
const stillRunning = "is still running"

// isStopped reports whether the campaign had an error or has not finished.
func (c *Campaign) isStopped() bool { return c.Error != "" || c.unfinished != "" }

// endedBeforeItsFirstResult reports whether a budget or a signal ended the campaign before any run had finished.
func (c *Campaign) endedBeforeItsFirstResult() bool { return c.Runs.Done == 0 && c.Resumable() }

// markFailedAttempts notes which of the runs that were killed had proved a violation.
func (c *Campaign) markFailedAttempts() {
	for i, a := range c.Attempts {
		failed := slices.ContainsFunc(c.unrecorded, func(r result.Record) bool { return r.Scenario == a.Scenario && r.Seed == a.Seed })
		if failed && a.CutOff == result.CutByKill {
			c.Attempts[i].Outcome = reports.Failed
		}
	}
}

// checkFinished reports a campaign that has no summary. Its violations count like any others.
func (g *evaluator) checkFinished(c Campaign) {
	if c.unfinished == "" {
		return
	}
	next := "resume it: " + c.Command
	if c.unfinished == stillRunning {
		next = "wait for it to end"
	}
	listed := ""
	if note := c.AttemptsNote(); note != "" {
		listed = "; " + strings.TrimSuffix(note, ".")
	}
	g.addResult(ruleComplete, reports.Inconclusive, "", c.Dir, next, "the campaign %s, after %s%s", c.unfinished, format.Counted(c.Runs.Done, "finished run"), listed)
}

// checkComplete reports runs that are missing, since any of them might have failed. Runs
// are missing if a campaign was interrupted, or if a shard is absent or stopped early.
// Scenarios that are meant to fail (controls) are exempt, because they need only one
// failing run.
func (g *evaluator) checkComplete() {
	for i, s := range g.counted {
		c := s.in
		partial := c.Ended == result.EndedInterrupted || c.Shard != nil && c.Runs.Done < c.Planned()
		if partial && !c.isStopped() && !slices.ContainsFunc(g.counted[:i], func(o part) bool { return o.in == c }) {
			g.addResult(ruleComplete, reports.Inconclusive, "", c.Dir, c.Command,
				"the campaign is incomplete: %s of %s finished", format.Number(c.Runs.Done), format.Counted(c.Planned(), "run"))
		}
		if doubt := s.Files.Doubt(); doubt != "" && !partial {
			g.addResult(ruleComplete, reports.Inconclusive, "", c.Dir+" "+s.Name, c.Command, "in %s, %s", s.Name, doubt)
		}
		sameWhole := func(o part) bool {
			return o.sameAs(s) && s.originDiffers(o) == "" && o.in.Shard != nil && o.in.WholeRange() == c.WholeRange()
		}
		if c.Shard != nil && !slices.ContainsFunc(g.counted[:i], sameWhole) {
			g.checkAllShards(s)
		}
	}
}

// checkAllShards reports the seeds of a sharded campaign that none of the given shards ran.
// Shards run with a different binary or scenario file do not count.
func (g *evaluator) checkAllShards(s part) {
	var have []result.Range
	unfit := ""
	for _, o := range g.counted {
		switch why := s.originDiffers(o); {
		case !o.sameAs(s):
		case why != "":
			unfit = "; " + o.in.Dir + " was run with " + why
		default:
			have = append(have, o.in.Range())
		}
	}
	var missing []string
	for _, gap := range s.in.WholeRange().Without(have) {
		missing = append(missing, gap.String())
	}
	if len(missing) > 0 {
		g.addResult(ruleComplete, reports.Inconclusive, "", s.Name+" in "+s.in.Dir, "run all shards, combine them with pestle merge, and run the gate on the result",
			"this campaign is only shard %s, and no campaign has %s%s", s.in.Shard, strings.Join(missing, " or "), unfit)
	}
}

// unrecorded reports a requirement that cannot be checked because an older release
// did not record the measurement, and returns whether it did so.
func (g *evaluator) unrecorded(rule, measure string, t Target, of []part) bool {
	i := slices.IndexFunc(of, func(s part) bool { return slices.Contains(s.Unrecorded, measure) })
	if i >= 0 {
		g.addResult(rule, reports.Inconclusive, t.At, t.Kind+" "+measure, "run the campaign again in a new directory, or remove "+measure+" from the policy",
			"%s was run by an older release, which did not record this measurement", of[i].in.Dir)
	}
	return i >= 0
}
