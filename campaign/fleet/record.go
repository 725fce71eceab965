package fleet

import (
	"context"
	"fmt"
	"slices"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/campaign/shrink"
	"pestle/checker"
	"pestle/history"
	"pestle/history/random"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/scenarios"
	"pestle/sim"
)

// repeatPercent is the percentage of non-failing simulations that are run twice to check
// determinism.
const repeatPercent = 5

// repeated reports whether a non-failing seed is run twice. The choice depends only on the
// seed, so a resumed campaign makes the same choice.
func repeated(seed uint64) bool { return random.Mix(seed)%100 < repeatPercent }

// simulate runs a plan in memory and checks its history. If ctx ends it early, it returns an error,
// unless the run has a violation by then: that run is completed, so that it can be repeated.
func simulate(ctx context.Context, plan scenarios.Plan) (result.Record, error) {
	tally := reports.NewTally(plan)
	first, check, err := campaign.Simulate(ctx, sim.Options{Plan: plan, DiscardHistories: true, Sink: func(e *history.Event) error {
		tally.Observe(e)
		return nil
	}})
	switch {
	case err == nil || ctx.Err() == nil:
	case check.Verdict().Status == checker.Fail:
		return simulate(context.WithoutCancel(ctx), plan)
	default:
		return result.Record{}, fmt.Errorf("interrupted: %w", err)
	}
	run := reports.Run{World: scenarios.WorldSim, FaultLog: first.Faults, Faults: reports.NewFaultSummary(plan.Faults, first.Faults, check.ContradictedFaults())}
	if err != nil {
		run.HarnessError = err.Error()
	}
	verdict := check.Verdict()
	run.Measure(tally, verdict)
	run.Explain(plan, verdict, func(observe func(*history.Event) error) error {
		_, err := sim.Run(sim.Options{Plan: plan, DiscardHistories: true, Sink: observe})
		return err
	})
	r := newRecord(verdict, run)
	r.TraceHash, r.Events, r.Elapsed = traceText(first.TraceHash), first.Events, first.Elapsed
	for _, p := range first.Points {
		if p.Times > 0 {
			r.Points = append(r.Points, result.PointCount{Name: p.Name, Times: p.Times})
		}
	}
	r.Guards = map[string]int64{}
	for _, g := range first.Guards {
		r.Guards[g.Name] = g.Times
	}
	if r.Outcome == reports.Failed || r.Outcome == reports.HarnessError || repeated(plan.Seed) {
		repeat(plan, first, &r)
	}
	return r, nil
}

// traceText formats a trace hash as the reports do.
func traceText(hash uint64) string { return fmt.Sprintf("%016x", hash) }

// repeat reruns a plan to check determinism. If the trace differs, the record becomes a
// harness error, because its verdict cannot be reproduced.
func repeat(plan scenarios.Plan, first sim.Result, r *result.Record) {
	r.Repeated = true
	again, err := sim.Run(sim.Options{Plan: plan, DiscardHistories: true})
	if again.TraceHash == first.TraceHash && again.Events == first.Events {
		return // deterministic, even if both runs returned an error
	}
	r.Outcome, r.Diverged = reports.HarnessError, true
	r.Error = fmt.Sprintf("two runs of the same plan gave trace hash %s after %d events and %s after %d",
		traceText(first.TraceHash), first.Events, traceText(again.TraceHash), again.Events)
	if err != nil {
		r.Error += fmt.Sprintf(" (the second run failed: %v)", err)
	}
	r.Error += ": the simulation is not deterministic; " + firstDifference(plan)
}

// firstDifference describes the first event at which two runs of a plan diverge.
func firstDifference(plan scenarios.Plan) string {
	// Search several times. Nondeterministic runs may agree by chance, and the four runs of
	// one search may each diverge at a different event.
	const searches = 5
	words := "the difference could not be reproduced"
	for range searches {
		d, err := sim.Bisect(sim.Options{Plan: plan}, sim.Options{Plan: plan})
		switch {
		case err != nil:
			words = err.Error()
		case d.Event > 0 && d.A != d.B:
			return fmt.Sprintf("the first difference is event %d: %q in one run, %q in the other", d.Event, d.A, d.B)
		case d.Event > 0:
			words = fmt.Sprintf("the two runs first differ at event %d; the difference is in the event's data, and both runs describe the event as %q", d.Event, d.A)
		}
	}
	return words
}

// newRecord builds a run's record from its verdict and measurements.
func newRecord(v checker.Verdict, run reports.Run) result.Record {
	r := result.Record{
		Outcome: run.Outcome(v), Judged: true, Error: run.HarnessError,
		ModelChecks: result.ModelChecksOf(v), Hazards: v.Hazards, Assumes: run.Assumes,
	}
	r.SetFigures(run.Figures)
	if r.Outcome == reports.Inconclusive {
		r.Missing = missing(v, run)
		for _, g := range gap.Of(v.Gaps, gap.NoBacklog) {
			r.Advice = g.Switch
		}
	}
	for _, p := range v.Properties {
		if p.Status != checker.Pass {
			if r.NotPassed == nil {
				r.NotPassed = map[string]checker.Status{}
			}
			r.NotPassed[p.Slug] = p.Status
		}
	}
	for _, s := range shrink.Symptoms(v) {
		for _, first := range firstInEachClass(v, s) {
			r.Violations = append(r.Violations, result.Violation{
				Property: s.Property, Cause: first.Identify(s.Property).Text, Code: first.Code, At: first.T - run.Origin, Detail: first.Detail,
				Bug: run.KnownBugOf(s.Property, first.Code), FaultClass: first.FaultClass, Effect: first.Effect,
				Explanation: run.ExplanationOf(s.Property, first.Code),
			})
		}
	}
	for _, c := range v.Claims {
		if c.Reached {
			r.Claims = append(r.Claims, c.Name)
		}
	}
	r.SetEpisodes(run.Episodes)
	if run.Faults != nil {
		r.SetFaults(run.Faults)
		r.SetFaultRoles(run.FaultLog, run.Faults)
	}
	return r
}

// recordOfReal builds the record of a run of real processes.
func recordOfReal(carried campaign.Result) result.Record {
	r := newRecord(carried.Verdict, carried.Run)
	r.Elapsed, r.Version = carried.Run.Elapsed, carried.Run.Environment.Target
	r.TooSlow = r.Outcome == reports.Inconclusive && gap.IsAboutLoad(carried.Run.Reason(carried.Verdict))
	r.Overloaded = r.TooSlow || r.Outcome == reports.Inconclusive && carried.Run.Starved
	// A busy machine causes the other gaps of the run, so the record names only that reason, after a possible loss.
	busy := slices.IndexFunc(carried.Run.Skipped, isBusyMachine)
	if busy >= 0 {
		r.Missing = slices.DeleteFunc([]string{carried.Verdict.PossibleLoss(), carried.Run.Skipped[busy].Reason}, func(clause string) bool { return clause == "" })
	}
	r.OnlyGaps = carried.Verdict.OnlyGaps && carried.Run.Outcome(checker.Verdict{Status: checker.Pass}) == reports.Passed
	if r.Outcome == reports.Passed || r.OnlyGaps {
		service := carried.Run.Service(carried.Verdict)
		r.SetWarnings(service.CampaignWarnings(carried.Run.Warnings))
		state := service.State()
		r.Trials, r.OverBudget = state.Begun, state.OverBudget
	}
	if s := carried.Run.Subject; s != nil {
		r.Gaps, r.Version = slices.DeleteFunc(slices.Clone(s.Gaps), isBusyMachine), s.Version // the seed is run again
		r.Rewritten = s.Rewritten
		r.Unverified = s.Unverified
		if r.Outcome == reports.Passed || r.Outcome == reports.Failed { // another run may not have got to writing its files
			r.Used = slices.DeleteFunc(slices.Clone(s.Parts), func(p subject.Part) bool { return !p.Observed })
		}
	}
	for i := range r.Violations {
		if v := &r.Violations[i]; carried.Run.Client.MayExplain(v.Property) {
			v.Detail += carried.Run.Client.Suspicion()
		}
	}
	addFileTrial(&r, carried.Run, carried.Verdict)
	return r
}

func isBusyMachine(g gap.Gap) bool { return g.Name == gap.BusyMachine }

// missing returns the reasons why a run is inconclusive: one clause for each property or
// reachability claim that lacks evidence.
func missing(v checker.Verdict, run reports.Run) []string {
	list := v.Missing()
	if len(list) == 0 {
		list = []string{run.Reason(v)}
	}
	return list
}

// firstInEachClass returns a symptom's violation, and one with its cause for each other class of faults.
func firstInEachClass(verdict checker.Verdict, s shrink.Symptom) []checker.Violation {
	list := []checker.Violation{s.Violation}
	for _, p := range verdict.Properties {
		for _, v := range p.Violations {
			listed := slices.ContainsFunc(list, func(o checker.Violation) bool { return o.FaultClass == v.FaultClass })
			if p.Slug == s.Property && v.Code == s.Violation.Code && !listed {
				list = append(list, v)
			}
		}
	}
	return list
}
