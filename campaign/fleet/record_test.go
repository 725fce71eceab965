package fleet

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/sim"
)

// One in twenty non-failing seeds is run twice to check determinism.
func TestRepeated(t *testing.T) {
	n := 0
	for seed := range uint64(100_000) {
		if repeated(seed) {
			n++
		}
	}
	if n < 4_800 || n > 5_200 {
		t.Errorf("%d of 100000 seeds, want about 5 %%", n)
	}
}

func planOf(t *testing.T, text string, seed uint64) scenarios.Plan {
	t.Helper()
	s, err := scenarios.Parse("tiny.yaml", []byte(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s, seed)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

// A run whose repeat has a different trace becomes a harness error, whatever its first
// outcome.
func TestRepeatFindsDivergence(t *testing.T) {
	plan := planOf(t, losing, 1)
	first, err := sim.Run(sim.Options{Plan: plan})
	if err != nil {
		t.Fatal(err)
	}
	r := result.Record{Outcome: reports.Failed}
	if repeat(plan, first, &r); !r.Repeated || r.Diverged || r.Outcome != reports.Failed || r.Error != "" {
		t.Errorf("a run and itself: %+v", r)
	}
	first.TraceHash++ // simulate a nondeterministic first run
	if repeat(plan, first, &r); !r.Diverged || r.Outcome != reports.HarnessError ||
		!strings.Contains(r.Error, "two runs of the same plan gave trace hash "+traceText(first.TraceHash)) ||
		!strings.HasSuffix(r.Error, "the simulation is not deterministic; the difference could not be reproduced") {
		t.Errorf("two runs: %+v", r)
	}
}

// A run's record contains the relevant parts of its verdict.
func TestRecordHoldsTheVerdict(t *testing.T) {
	verdict := checker.Verdict{
		Status: checker.Inconclusive,
		Reason: "the warm-up never ended; no-data-loss: drain not proven; seen too little; claim gave-up was not reached",
		Properties: []checker.Property{
			{Slug: "no-data-corruption", Required: true, Status: checker.Pass},
			{Slug: "message-ordering", Status: checker.NotApplicable},
			{Slug: "no-data-loss", Required: true, Status: checker.Inconclusive, Reason: "drain not proven; seen too little"},
			{Slug: "consumer-progress", Status: checker.Fail, Violations: []checker.Violation{{Cause: "late"}}},
		},
		Claims: []checker.Claim{{Name: "gave-up", Required: true}, {Name: "retried", Reached: true}, {Name: "resumed"}},
	}
	planned := []faults.Fault{{Ref: 1, Kind: faults.Reset}, {Ref: 2, Kind: faults.Kill}, {Ref: 3, Kind: faults.Kill}}
	happened := []faults.Entry{
		{Ref: 1, Effective: faults.Never, Reason: faults.ReasonNoEffect}, {Ref: 2, Effective: 5}, {Ref: 3, Effective: faults.Never, Reason: faults.ReasonNoEffect},
	}
	got := newRecord(verdict, reports.Run{Faults: reports.NewFaultSummary(planned, happened, nil)}, &runMetrics{})
	want := result.Record{
		Outcome: reports.Inconclusive, Judged: true, MissedFaults: map[faults.Reason]int64{faults.ReasonNoEffect: 2},
		Missing: []string{"the warm-up never ended", "no-data-loss: drain not proven; seen too little", "claim gave-up was not reached"},
		NotPassed: map[string]checker.Status{
			"message-ordering": checker.NotApplicable, "no-data-loss": checker.Inconclusive, "consumer-progress": checker.Fail,
		},
		Faults: []result.FaultCount{{Kind: "kill", Planned: 2, Effective: 1}, {Kind: "reset", Planned: 1}},
		Claims: []string{"retried"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("inconclusive:\n%s", diff)
	}

	verdict.Status, verdict.Reason = checker.Fail, ""
	verdict.Properties[3].Required = true
	verdict.Properties[3].Violations = []checker.Violation{{Cause: "late", T: 70, Detail: "a"}, {Cause: "late", T: 80}, {Cause: "stuck", T: 75, Detail: "b"}}
	got = newRecord(verdict, reports.Run{}, &runMetrics{origin: 50})
	violations := []result.Violation{
		{Property: "consumer-progress", Cause: "late", At: 20, Detail: "a"},
		{Property: "consumer-progress", Cause: "stuck", At: 25, Detail: "b"},
	}
	if diff := cmp.Diff(violations, got.Violations); got.Outcome != reports.Failed || diff != "" {
		t.Errorf("failed: outcome %s\n%s", got.Outcome, diff)
	}

	got = newRecord(verdict, reports.Run{HarnessError: "no disk"}, &runMetrics{})
	if got.Outcome != reports.Failed || got.Error != "no disk" {
		t.Errorf("a violation, then a broken harness: %+v", got)
	}
}

// Latency under faults is the 99th percentile of only those sends that overlapped a fault.
func TestLatencyUnderFaults(t *testing.T) {
	var w runMetrics
	at := func(t int64, kind history.Kind, id string) { w.observe(history.Event{T: t, Ev: kind, ID: id}) }
	fault := func(t int64, edge string) {
		w.observe(history.Event{T: t, Ev: history.Fault, What: "pause", Edge: edge})
	}
	at(0, history.Attempt, "quiet")
	at(900, history.Ack, "quiet")
	at(950, history.Attempt, "met")
	at(960, history.Attempt, "refused")
	at(970, history.Fail, "refused")
	at(980, history.Attempt, "tried again")
	fault(1000, history.EdgeEffective)
	fault(1005, history.EdgeEffective) // the same fault takes effect on a second link
	at(1010, history.Attempt, "tried again")
	at(1040, history.Ack, "tried again")
	fault(1100, history.EdgeEnded)
	at(1150, history.Ack, "met")
	at(1200, history.Attempt, "after")
	at(9000, history.Ack, "after")
	if got := w.latency(); w.acks != 4 || len(w.took) != 2 || got != 200 {
		t.Errorf("%d acks, under faults %v: %d; want 4, 30 and 200: 200", w.acks, w.took, got)
	}
	w.took = nil
	for n := range int64(1000) {
		w.took = append(w.took, 1000-n)
	}
	if got := w.latency(); got != 990 {
		t.Errorf("99 in 100 of 1 to 1000 take up to %d, want 990", got)
	}
}

// Recovery time is measured from the end of the last active fault to the next ack.
func TestSlowestRecovery(t *testing.T) {
	type line = history.Event
	refs := map[string]int{"kill": 1, "loss": 2, "pause": 3, "reset": 4}
	effective := func(at int64, kind string) line {
		return line{T: at, Ev: history.Fault, What: kind, Edge: history.EdgeEffective, Ref: refs[kind]}
	}
	ended := func(at int64, kind string) line {
		return line{T: at, Ev: history.Fault, What: kind, Edge: history.EdgeEnded, Ref: refs[kind]}
	}
	ack := func(at int64) line { return line{T: at, Ev: history.Ack} }
	drain := line{T: 90, Ev: history.Phase, What: history.PhaseDrain}
	for _, c := range []struct {
		name   string
		events []line
		want   *result.Slowest
	}{
		{"no fault", []line{ack(1), ack(9)}, nil},
		{"one", []line{effective(10, "kill"), ack(15), ended(20, "kill"), ack(27), ack(40)}, &result.Slowest{Kind: "kill", Took: 7}},
		{"the slowest of two", []line{effective(1, "kill"), ended(2, "kill"), ack(3), effective(4, "reset"), ended(5, "reset"), ack(15)},
			&result.Slowest{Kind: "reset", Took: 10}},
		{"another one is still active", []line{effective(1, "kill"), effective(2, "loss"), ended(3, "kill"), ack(20), ended(30, "loss"), ack(31)},
			&result.Slowest{Kind: "loss", Took: 1}},
		{"on two links", []line{effective(1, "loss"), effective(2, "loss"), ended(3, "loss"), ack(20)}, &result.Slowest{Kind: "loss", Took: 17}},
		{"the next one comes first", []line{effective(1, "kill"), ended(2, "kill"), effective(3, "pause"), ended(50, "pause"), ack(52)},
			&result.Slowest{Kind: "pause", Took: 2}},
		{"the producers stop first", []line{effective(1, "kill"), ended(2, "kill"), drain, ack(99)}, nil},
	} {
		var w runMetrics
		for _, e := range c.events {
			w.observe(e)
		}
		if diff := cmp.Diff(c.want, w.recovery); diff != "" {
			t.Errorf("%s:\n%s", c.name, diff)
		}
	}
}
