package fleet

import (
	"fmt"
	"slices"

	"pestle/campaign"
	"pestle/campaign/result"
	"pestle/campaign/shrink"
	"pestle/checker"
	"pestle/history"
	"pestle/history/random"
	"pestle/history/stream"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/sim"
)

// repeatPercent of the runs in which nothing fails are run twice.
const repeatPercent = 5

// repeated tells whether a seed in which nothing fails is run twice. It depends on
// the seed alone, so that a campaign that is gone on with chooses the same.
func repeated(seed uint64) bool { return random.Mix(seed)%100 < repeatPercent }

// simulate runs a plan in memory, and judges it.
func simulate(plan scenarios.Plan) result.Record {
	check := checker.New(campaign.Config(plan, campaign.WorldSim))
	var w watch
	first, err := sim.Run(sim.Options{Plan: plan, Sink: func(e *history.Event) error {
		w.observe(*e)
		return check.Observe(e)
	}})
	run := reports.Run{Faults: reports.NewFaultSummary(plan.Faults, first.Faults, check.ContradictedFaults())}
	if err != nil {
		run.HarnessError = err.Error()
	}
	r := judged(check.Verdict(), run, &w)
	r.TraceHash, r.Events, r.Elapsed = traceText(first.TraceHash), first.Events, first.Elapsed
	for _, p := range first.Points {
		if p.Times > 0 {
			r.Points = append(r.Points, result.PointCount{Name: p.Name, Times: p.Times})
		}
	}
	if r.Outcome == reports.Failed || r.Outcome == reports.HarnessError || repeated(plan.Seed) {
		repeat(plan, first, &r)
	}
	return r
}

// traceText writes a trace hash as every report does.
func traceText(hash uint64) string { return fmt.Sprintf("%016x", hash) }

// repeat runs a plan again. When it does not go as before, the record becomes
// a harness error: whatever else it says cannot be repeated either.
func repeat(plan scenarios.Plan, first sim.Result, r *result.Record) {
	r.Repeated = true
	again, err := sim.Run(sim.Options{Plan: plan})
	if again.TraceHash == first.TraceHash && again.Events == first.Events {
		return // also when both failed: they did so alike
	}
	r.Outcome, r.Diverged = reports.HarnessError, true
	r.Error = fmt.Sprintf("two runs of one plan have the traces %s after %d events and %s after %d",
		traceText(first.TraceHash), first.Events, traceText(again.TraceHash), again.Events)
	if err != nil {
		r.Error += fmt.Sprintf(" (it failed: %v)", err)
	}
	r.Error += ": it is not deterministic; " + firstDifference(plan)
}

// firstDifference finds where two runs of a plan begin to differ, in words.
func firstDifference(plan scenarios.Plan) string {
	// What is not deterministic may go alike for once, and differ elsewhere in
	// each of the four runs that a search needs.
	const searches = 5
	words := "the difference did not come again"
	for range searches {
		d, err := sim.Bisect(sim.Options{Plan: plan}, sim.Options{Plan: plan})
		switch {
		case err != nil:
			words = err.Error()
		case d.Event > 0 && d.A != d.B:
			return fmt.Sprintf("the first difference is event %d: %q in one run, %q in the other", d.Event, d.A, d.B)
		case d.Event > 0:
			words = fmt.Sprintf("the first difference is event %d, in what its words do not tell: %q", d.Event, d.A)
		}
	}
	return words
}

// judged is the record of a verdict.
func judged(v checker.Verdict, run reports.Run, w *watch) result.Record {
	r := result.Record{
		Outcome: run.Outcome(v), Judged: true, Error: run.HarnessError,
		Recovery: w.recovery, Acks: w.acks, Latency: w.latency(),
	}
	if r.Outcome == reports.Inconclusive {
		r.Missing = missing(v, run)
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
		r.Violations = append(r.Violations, result.Violation{
			Property: s.Property, Cause: s.Cause, Code: s.Violation.Code, At: s.Violation.T - w.origin, Detail: s.Violation.Detail,
		})
	}
	for _, c := range v.Claims {
		if c.Reached {
			r.Claims = append(r.Claims, c.Name)
		}
	}
	if run.Faults != nil {
		r.SetFaults(run.Faults)
	}
	return r
}

// missing lists why a run is inconclusive, a clause for each property and claim.
func missing(v checker.Verdict, run reports.Run) []string {
	list := v.Missing()
	if len(list) == 0 {
		list = []string{run.Reason(v)}
	}
	return list
}

// watch looks at a history for what the checker does not tell: when it began,
// how long after its faults the broker took to ack again, and how long sends took
// that met a fault.
type watch struct {
	any      bool
	origin   int64        // time of the first event
	active   map[int]bool // faults, by Ref
	waiting  bool         // for an ack, since the last fault ended
	kind     string
	since    int64
	recovery *result.Slowest

	acks int64
	open map[string]sending // sends without an answer, by id
	took []int64            // of those that met a fault
}

// sending is a try that waits for its answer.
type sending struct {
	at    int64
	fault bool // it met one
}

func (w *watch) observe(e history.Event) {
	if !w.any {
		w.any, w.origin = true, e.T
	}
	switch e.Ev {
	case history.Fault:
		if e.Edge == history.EdgeEffective {
			// One on several links has a line for each of them, and ends with a single one.
			if w.active == nil {
				w.active = map[int]bool{}
			}
			w.active[e.Ref] = true
			w.waiting = false
			for id, s := range w.open {
				s.fault = true
				w.open[id] = s
			}
			return
		}
		delete(w.active, e.Ref)
		w.waiting, w.kind, w.since = len(w.active) == 0, e.What, e.T
	case history.Phase:
		if e.What == history.PhaseDrain {
			w.waiting = false // the producers stop
		}
	case history.Attempt:
		if w.open == nil {
			w.open = map[string]sending{}
		}
		w.open[e.ID] = sending{at: e.T, fault: len(w.active) > 0}
	case history.Fail:
		delete(w.open, e.ID)
	case history.Ack:
		w.acks++
		if s, ok := w.open[e.ID]; ok && s.fault {
			w.took = append(w.took, e.T-s.at)
		}
		delete(w.open, e.ID)
		if w.waiting {
			w.waiting = false
			if took := e.T - w.since; w.recovery == nil || took > w.recovery.Took {
				w.recovery = &result.Slowest{Kind: w.kind, Took: took}
			}
		}
	}
}

// latency is what 99 in 100 of the sends that met a fault kept to; 0 when there was
// none.
func (w *watch) latency() int64 {
	if len(w.took) == 0 {
		return 0
	}
	slices.Sort(w.took)
	return w.took[(len(w.took)*99+99)/100-1]
}

// history observes a saved one.
func (w *watch) history(dir string) error {
	events, err := stream.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range events {
		w.observe(e)
	}
	return nil
}
