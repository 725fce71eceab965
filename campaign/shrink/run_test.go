package shrink_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/campaign"
	"pestle/campaign/shrink"
	"pestle/campaign/stored"
	"pestle/internal/testsize"
	"pestle/reports"
	"pestle/scenarios"
)

// many returns a plan with many faults, few of which matter, for a broker that acknowledges
// before writing to disk.
func many(t testing.TB, seed uint64, set ...string) scenarios.Plan {
	t.Helper()
	s, err := scenarios.Load("testdata/many.yaml", set)
	if err != nil {
		t.Fatal(err)
	}
	p, err := scenarios.Expand(s, seed)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// light returns settings for many that make a search cheap: there are few messages, and they wait
// in the broker, so that a loss does not depend on timing.
func light() []string {
	return testsize.Choose([]string{"workload.producers.rate=2/s", "workload.consume=after-chaos", "phases.warm_up.acks=3",
		"workload.channels=[{name: a, consumers: 2}]", "faults.4.target=producer", "faults.9.target=producer"}, nil)
}

// acceptance limits the scheduler seeds per candidate, because most of a search's time goes to
// candidates that fail with none of them.
func acceptance() shrink.Acceptance {
	return testsize.Choose(shrink.Acceptance{Runs: 2, Hits: 1}, shrink.Simulated())
}

// A broker that acknowledges before writing to disk loses messages when it crashes. The
// plan must shrink to one kill or power loss and the lost message.
func TestShrinkALoss(t *testing.T) {
	testsize.Slow(t)
	for seed := uint64(1); seed <= testsize.Choose[uint64](1, 2); seed++ {
		o := shrink.Options{
			Plan: many(t, seed, light()...), World: scenarios.WorldSim, Oracle: shrink.Simulate, Accept: acceptance(),
		}
		small, err := shrink.Shrink(t.Context(), o)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if small.Symptom.Property != "no-data-loss" || !small.Complete ||
			small.After.Faults > 3 || small.After.Messages > 10 || small.After.Faults >= small.Before.Faults {
			t.Errorf("seed %d: %+v became %+v, complete %v: %v\n%s", seed, small.Before, small.After, small.Complete, small.Symptom, small.Plan.Timetable())
		}
		trial, err := shrink.Simulate(t.Context(), small.Plan, small.Noise)
		if err != nil || trial.TraceHash != small.TraceHash {
			t.Errorf("seed %d: the smallest plan has the trace %s, when it was found %s; error %v", seed, trial.TraceHash, small.TraceHash, err)
		}
		if symptoms := shrink.Symptoms(trial.Verdict); len(symptoms) == 0 || symptoms[0].Fingerprint != small.Symptom.Fingerprint {
			t.Errorf("seed %d: the smallest plan shows %v", seed, symptoms)
		}
		if seed > 1 {
			continue
		}
		again, err := shrink.Shrink(t.Context(), o)
		if err != nil || again.Plan.Hash() != small.Plan.Hash() || again.TraceHash != small.TraceHash {
			t.Errorf("seed %d: shrunk again it is plan %s with trace %s, before %s with %s; error %v",
				seed, again.Plan.ShortHash(), again.TraceHash, small.Plan.ShortHash(), small.TraceHash, err)
		}
	}
}

// Shrinking writes an ordinary run directory whose report has a failure timeline.
func TestShrinkARunDirectory(t *testing.T) {
	testsize.Slow(t)
	dir := t.TempDir()
	run, out := filepath.Join(dir, "run"), filepath.Join(dir, "small")
	if _, err := campaign.Run(t.Context(), many(t, 1, light()...), campaign.Options{World: campaign.WorldSim, Noise: 3, Dir: run}); err != nil {
		t.Fatal(err)
	}
	var last shrink.Progress
	small, err := shrink.Run(t.Context(), shrink.RunOptions{Run: run, Out: out, Accept: acceptance(), Progress: func(p shrink.Progress) { last = p }})
	if err != nil {
		t.Fatal(err)
	}
	verdict, err := stored.ReadVerdict(out)
	if err != nil || verdict.Status != reports.Failed || verdict.TraceHash != small.TraceHash || verdict.Noise != small.Noise || verdict.Command != "pestle replay "+out {
		t.Errorf("%v: status %s, trace %s, noise %d, %s; want fail, %s, %d", err, verdict.Status, verdict.TraceHash, verdict.Noise, verdict.Command, small.TraceHash, small.Noise)
	}
	plan, err := scenarios.ReadPlan(filepath.Join(out, "plan.json"))
	if err != nil || plan.Hash() != small.Plan.Hash() || plan.Hash() != small.Report.PlanHash {
		t.Errorf("%v: plan %s, want %s", err, plan.ShortHash(), small.Plan.ShortHash())
	}
	for _, name := range []string{"report.html", "faults.ndjson", "history/producer-1.ndjson", shrink.ReportName} {
		if _, err := os.Stat(filepath.Join(out, name)); err != nil {
			t.Error(err)
		}
	}
	// The reports of the failing run and of its shrunk version both start with the failure
	// timeline, and the former links to the latter.
	for _, row := range []struct{ dir, link string }{{out, ""}, {run, `href="../small/report.html"`}} {
		text, err := os.ReadFile(filepath.Join(row.dir, reports.ReportName))
		if err != nil {
			t.Fatal(err)
		}
		id := small.Symptom.Violation.ID
		for _, want := range []string{"broker-1 acknowledged message " + id + ", but channel ", small.Smallest.Takes(), "producer-1 sends the message", row.link, " --message " + id} {
			if !strings.Contains(string(text), want) {
				t.Errorf("%q is missing in the report of %s", want, row.dir)
			}
		}
	}
	if last.Runs != small.Runs || last.Best != small.After {
		t.Errorf("the last that was told is %+v; in the end %d runs, %+v", last, small.Runs, small.After)
	}
	for i, other := range small.Report.Others {
		kept, err := stored.ReadVerdict(filepath.Join(out, other.Dir))
		if err != nil || kept.Status != reports.Failed {
			t.Errorf("another failure, %v, in %s: status %s, error %v", small.Others[i].Fingerprint, other.Dir, kept.Status, err)
		}
	}
	if _, err := shrink.Run(t.Context(), shrink.RunOptions{Run: run, Out: out, CPU: time.Nanosecond}); !errors.Is(err, campaign.ErrInUse) {
		t.Errorf("into a directory in use: %v", err)
	}
}

func TestShrinkAPass(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	if _, err := campaign.Run(t.Context(), many(t, 1, append(light(), "target.durability=fsync")...), campaign.Options{World: campaign.WorldSim, Dir: dir}); err != nil {
		t.Fatal(err)
	}
	_, err := shrink.Run(t.Context(), shrink.RunOptions{Run: dir, Out: dir + "-small"})
	if !errors.Is(err, shrink.ErrNoFailure) {
		t.Errorf("a run that passes: %v", err)
	}
	if _, err := os.Stat(dir + "-small"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a directory is left behind: %v", err)
	}
}

// Simulate returns a panic as a harness error instead of crashing.
func TestSimulateRecoversFromPanic(t *testing.T) {
	p := many(t, 1)
	p.Workload.Producers[0].Interval = 0 // makes the plan invalid
	if _, err := shrink.Simulate(context.Background(), p, 0); err == nil {
		t.Error("a plan that cannot be run is run")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := shrink.Simulate(ctx, many(t, 1), 0); !errors.Is(err, context.Canceled) {
		t.Errorf("a run asked to end goes on: %v", err)
	}
}
