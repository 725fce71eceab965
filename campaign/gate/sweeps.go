package gate

import (
	"slices"

	"pestle/campaign/result"
	"pestle/reports"
)

// This file requires a result for each trial of a sweep.

// wholeSweep is the value of the policy key hazards that requires a sweep. allHazards does not include it.
const wholeSweep = "whole-sweep"

// runWholeSweep is the step for a sweep that lacks trials.
const runWholeSweep = "run the sweep without --seeds, --budget and files.only"

// checkSweeps reports each sweep that lacks trials, unless checkWholeSweep does.
func (g *evaluator) checkSweeps(t Target, of []part) {
	if slices.Contains(t.Hazards, wholeSweep) {
		return
	}
	for _, same := range groupParts(of, part.sameAs) {
		tried, trials := countTrials(same)
		if tried < trials {
			g.blockUnlessAccepted(t, result.UntriedPoints, ruleComplete, same[0].label()+" trials", runWholeSweep, "Only "+result.TrialShare(tried, trials)+" have a result.")
		}
	}
}

// checkWholeSweep requires a sweep, and a result for each trial of all sweeps.
func (g *evaluator) checkWholeSweep(t Target, of []part) {
	item := t.Kind + " hazard " + wholeSweep
	var tried, trials int64
	for _, same := range groupParts(of, part.sameAs) {
		own, all := countTrials(same)
		tried += own
		trials += all
	}
	if trials == 0 {
		g.addResult(ruleHazard, reports.Inconclusive, t.At, item, "run a scenario with faults: files", "no campaign has the trials of a sweep")
		return
	}
	g.check(tried >= trials, ruleHazard, reports.Inconclusive, t.At, item, runWholeSweep, "%s ran", result.TrialShare(tried, trials))
}

// countTrials is result.FileSweep.Tried for the campaigns of one scenario, such as its shards. A trial
// that several of them have run counts once.
func countTrials(same []part) (tried, trials int64) {
	type trial struct {
		seed uint64
		name string
	}
	distinct := map[trial]bool{}
	for _, s := range same {
		own, all := s.Files.Tried()
		tried = max(tried, own)
		trials = max(trials, all)
		for _, r := range s.in.records {
			isConclusive := r.Outcome == reports.Passed || r.Outcome == reports.Failed
			if s.includes(r) && isConclusive && r.FileTrial != nil && r.FileTrial.Name != "" {
				distinct[trial{r.FileTrial.Seed, r.FileTrial.Name}] = true
			}
		}
	}
	return max(tried, int64(len(distinct))), trials
}
