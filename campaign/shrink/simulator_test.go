package shrink

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/campaign"
	"pestle/checker"
	"pestle/reports"
	"pestle/scenarios"
)

func TestLookFor(t *testing.T) {
	for name, c := range map[string]struct {
		shown     map[uint64]Fingerprint // by scheduler seed
		outOfTime bool
		want      reports.Simulation
	}{
		"at once":              {shown: map[uint64]Fingerprint{0: wanted}, want: reports.Simulation{Result: reports.SimulationSame, Runs: 1}},
		"long after another":   {shown: map[uint64]Fingerprint{1: another, 12: wanted}, want: reports.Simulation{Result: reports.SimulationSame, Runs: 13, Noise: 12}},
		"only another failure": {shown: map[uint64]Fingerprint{3: another, 5: another}, want: reports.Simulation{Result: reports.SimulationOther, Runs: 20, Noise: 3}},
		"no failure":           {want: reports.Simulation{Result: reports.SimulationPasses, Runs: 20}},
		"one run without time": {outOfTime: true, want: reports.Simulation{Result: reports.SimulationPasses, Runs: 1}},
	} {
		f := fake{t: t, verdict: func(_ scenarios.Plan, noise uint64) checker.Verdict {
			if failure, fails := c.shown[noise]; fails {
				return failing(failure)
			}
			return failing()
		}}
		seen, err := lookFor(t.Context(), f.try, example(t), wanted, func() bool { return c.outOfTime })
		if err != nil {
			t.Fatal(err)
		}
		got := seen.describe()
		got.Sentence = ""
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// losingPlan returns a small plan that loses messages whatever the timing.
func losingPlan(t *testing.T) scenarios.Plan {
	t.Helper()
	s, err := scenarios.Load("testdata/many.yaml", []string{"workload.producers.rate=2/s", "workload.consume=after-chaos", "phases.warm_up.acks=3",
		"workload.channels=[{name: a, consumers: 2}]", "faults.4.target=producer", "faults.9.target=producer"})
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

// failureInDocker returns the options that shrink a saved run which has failed in the docker world.
func failureInDocker(t *testing.T) RunOptions {
	t.Helper()
	o := RunOptions{Run: filepath.Join(t.TempDir(), "run"), Out: filepath.Join(t.TempDir(), "small"), CPU: time.Nanosecond}
	result, err := campaign.Run(t.Context(), losingPlan(t), campaign.Options{World: campaign.WorldSim, Dir: o.Run})
	if err != nil {
		t.Fatal(err)
	}
	result.File.World = campaign.WorldDocker
	result.File.TraceHash = ""
	if err := reports.WriteVerdict(o.Run, result.File); err != nil {
		t.Fatal(err)
	}
	return o
}

func requireInReport(t *testing.T, dir string, texts ...string) {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(dir, reports.ReportName))
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range texts {
		if !strings.Contains(string(page), text) {
			t.Errorf("the report lacks %q", text)
		}
	}
}

func TestAFailureInDockerIsShrunkInTheSimulator(t *testing.T) {
	o := failureInDocker(t)
	small, err := Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if small.Final.Run.World != campaign.WorldSim {
		t.Errorf("the smallest run used the world %s", small.Final.Run.World)
	}
	requireInReport(t, o.Run, "The simulator shows the same failure", "small/report.html", "How it happened in this run", "--world sim")
}

func TestAnotherFailureInTheSimulatorDoesNotStandInForTheWantedOne(t *testing.T) {
	o := failureInDocker(t)
	o.World = campaign.WorldSim
	o.Want = another
	_, err := Run(t.Context(), o)
	if !errors.As(err, new(NotSimulatedError)) {
		t.Fatalf("got the error %v", err)
	}
	requireInReport(t, o.Run, "The simulator does not show this failure in 1 run", "It shows another one: no-data-loss")
}

func TestShrinkingFallsBackToTheRecordedWorld(t *testing.T) {
	o := failureInDocker(t)
	o.Want = another
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var expected Estimate
	o.Starting = func(e Estimate) {
		expected = e
		interrupt() // before any container is started
	}
	if _, err := Run(ctx, o); !errors.Is(err, ErrInterrupted) {
		t.Errorf("got the error %v", err)
	}
	if expected.World != campaign.WorldDocker {
		t.Errorf("the estimate is %+v", expected)
	}
}

func TestRemainingTimeFollowsTheRunsOrTheBudget(t *testing.T) {
	e := Estimate{Runs: 10}
	for name, c := range map[string]struct {
		progress     Progress
		budget, want time.Duration
	}{
		"the runs end first":    {Progress{Runs: 2, CPU: time.Second}, time.Minute, 8 * time.Minute},
		"the budget ends first": {Progress{Runs: 2, CPU: 40 * time.Second}, time.Minute, time.Minute},
		"beyond the estimate":   {Progress{Runs: 12, CPU: 30 * time.Second}, time.Minute, 2 * time.Minute},
		"no budget":             {Progress{Runs: 2, CPU: time.Hour}, 0, 8 * time.Minute},
	} {
		if got := e.left(c.progress, 2*time.Minute, c.budget); got != c.want {
			t.Errorf("%s: %v left, want %v", name, got, c.want)
		}
	}
}

func TestTheLossOfAClusterShowsAlthoughAnInvariantBreaksFirst(t *testing.T) {
	s, err := scenarios.Parse("cluster.yaml", []byte(`
name: cluster
target: {kind: pestle, nodes: 3, durability: memory}
workload: {producers: {count: 1, rate: 5/s}, defer: {share: 100%, by: 1s..2s}}
phases: {warm_up: {acks: 3}, chaos: 3s}
faults: [{kind: power-loss, target: brokers, for: 500ms}]
properties: [no-data-loss]
`), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	loss := NewFingerprint(checker.NoDataLoss, "acked-message-lost", "")
	seen, err := lookFor(t.Context(), Simulate, plan, loss, func() bool { return false })
	if err != nil {
		t.Fatal(err)
	}
	if !seen.same {
		t.Errorf("the simulator shows %v instead of the loss", seen.failure)
	}
	if !seen.pastInvariants {
		t.Error("no invariant broke before the loss")
	}
}

func TestAFileInPlaceOfTheOutputDirectorySurvives(t *testing.T) {
	o := failureInDocker(t)
	o.Want = another
	if err := os.WriteFile(o.Out, []byte("notes"), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := Run(t.Context(), o); err == nil {
		t.Error("a file was accepted as the output directory")
	}
	if _, err := os.Stat(o.Out); err != nil {
		t.Error(err)
	}
}
