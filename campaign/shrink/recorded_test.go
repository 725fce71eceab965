package shrink

import (
	"context"
	"testing"
	"time"

	"pestle/checker"
	"pestle/faults"
	"pestle/scenarios"
)

// realOptions returns the options of a search with real processes, in which each run takes a
// second of the budget.
func realOptions(f *fake, budget time.Duration) func(*Options) {
	return func(o *Options) {
		var spent time.Duration
		o.Coarse = true
		o.Accept = Acceptance{Runs: 3, Hits: 2}
		o.CPU = budget
		o.Spent = func() time.Duration { return spent }
		o.Oracle = func(ctx context.Context, p scenarios.Plan, noise uint64) (Trial, error) {
			spent += time.Second
			trial, err := f.try(ctx, p, noise)
			trial.TraceHash = ""
			return trial, err
		}
	}
}

func failsWithKill(p scenarios.Plan, _ uint64) checker.Verdict {
	if has(p, faults.Kill, "broker") {
		return failing(wanted)
	}
	return failing()
}

func TestIdleAndLateFaultsGoFirstWhateverTheBudget(t *testing.T) {
	f := &fake{t: t, verdict: func(scenarios.Plan, uint64) checker.Verdict { return failing(wanted) }}
	recorded, _ := f.try(t.Context(), example(t), 0)
	for i := range recorded.Faults {
		recorded.Faults[i].Effective = int64(i) * second
	}
	recorded.Faults[1].Effective = faults.Never
	recorded.Verdict.Properties[0].Violations[0].T = 3*second + 1
	r, err := searched(t, f, func(o *Options) {
		realOptions(f, time.Second)(o)
		o.Recorded = &recorded
	})
	if err != nil {
		t.Fatal(err)
	}
	if r.Runs != 1 {
		t.Errorf("%d runs, want 1", r.Runs)
	}
	if r.Before.Faults != len(recorded.Faults) || r.After.Faults != 3 {
		t.Errorf("%d faults became %d, want %d and 3", r.Before.Faults, r.After.Faults, len(recorded.Faults))
	}
	if r.Minimal {
		t.Error("the result is called minimal, although no fault is needed")
	}
}

func TestOnlyAProvenResultIsMinimal(t *testing.T) {
	runs := 0
	flaky := func(p scenarios.Plan, noise uint64) checker.Verdict {
		runs++
		if runs%3 == 0 {
			return failing()
		}
		return failsWithKill(p, noise)
	}
	for name, c := range map[string]struct {
		verdict func(scenarios.Plan, uint64) checker.Verdict
		budget  time.Duration
		want    bool
	}{
		"a finished search":                    {failsWithKill, 0, true},
		"a search that ran out of time":        {failsWithKill, 2 * time.Second, false},
		"a failure that some runs do not show": {flaky, 0, false},
	} {
		f := &fake{verdict: c.verdict}
		r, err := searched(t, f, realOptions(f, c.budget))
		if err != nil {
			t.Fatal(err)
		}
		if r.Minimal != c.want {
			t.Errorf("%s: minimal is %v with %d faults", name, r.Minimal, r.After.Faults)
		}
	}
}

func TestTheSuspectsOfALossFollowItsAck(t *testing.T) {
	entry := func(ref int, kind faults.Kind, target string, at int64) faults.Entry {
		return faults.Entry{Ref: ref, Kind: kind, Target: target, Effective: at * second, Ended: at*second + 1}
	}
	b := best{
		symptom: Symptom{Fingerprint: wanted, Violation: checker.Violation{ID: "producer-1-1", T: 60 * second}},
		trial: Trial{Acked: map[string]int64{"producer-1-1": 10 * second}, Faults: []faults.Entry{
			entry(1, faults.Kill, "broker-1", 5), entry(2, faults.Kill, "producer-1", 11), entry(3, faults.Latency, "broker-1", 12),
			entry(4, faults.PowerLoss, "broker-1", 13), entry(5, faults.Kill, "broker-1", 30),
		}},
	}
	if got := b.suspects()[0].Ref; got != 4 {
		t.Errorf("the first suspect of a loss is fault %d, want 4", got)
	}
	b.symptom.Fingerprint = another
	if got := b.suspects()[0].Ref; got != 5 {
		t.Errorf("the first suspect of another violation is fault %d, want 5", got)
	}
}
