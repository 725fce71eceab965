package campaign

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"pestle/campaign/selftest/bugs"
	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/platform"
	"pestle/reports"
	"pestle/reports/sdk"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/sim"
	"pestle/systems"
)

// FaultsName is the actuation journal's file in a run directory.
const FaultsName = "faults.ndjson"

// The worlds a plan can run in.
const (
	WorldSim     = scenarios.WorldSim
	WorldProcess = scenarios.WorldProcess
	WorldDocker  = scenarios.WorldDocker
)

// Options say where and how to run a plan.
type Options struct {
	World    string  // WorldSim, WorldProcess or WorldDocker
	Noise    uint64  // sim: seed of what the plan leaves open
	Dir      string  // run directory; must not exist, or be empty
	Command  string  // the line that reproduces the run, for the reports
	Lineage  Lineage // recorded in the verdict; a replay or a shrunk run passes that of its original
	Program  string  // process, docker: Pestle's own binary
	Progress func(driver.Progress)
	Line     func(string) // docker: gets a line for people when something takes long; nil: nobody wants them

	Until sim.Limit    // sim: where to stop; zero: at the end
	Log   func(string) // sim: gets every event and effect in words; nil: nobody wants them

	Observe func(sim.Moment) // sim: gets the same as Log, as typed moments; may be nil
}

// Result is what a run amounts to.
type Result struct {
	Dir     string // run directory; empty when a bare history was judged
	Run     reports.Run
	Verdict checker.Verdict
	Outcome reports.Outcome
	File    reports.VerdictFile
}

// carried is what a world has to say of a run beyond its history.
type carried struct {
	target      string // version of the system under test
	faults      []faults.Entry
	leftOut     []string // why faults of the plan were not carried out, as clauses
	interrupted bool
	traceHash   string // sim
}

// Run carries out one plan, judges it while it runs and writes the reports.
// The error is nil unless not even a verdict could be written: a failing
// harness is part of the result. It is ErrWorld when the plan is for another
// world, ErrProgram when it is for another build, and ErrInUse when the
// directory holds something. It is scenarios.ErrUnsupported when the system under
// test cannot carry the plan out.
func Run(ctx context.Context, plan scenarios.Plan, o Options) (Result, error) {
	if err := plan.RunsIn(o.World); errors.Is(err, scenarios.ErrUnsupported) {
		return Result{}, err
	} else if err != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrWorld, err)
	}
	if err := platform.RequireWorld(o.World); err != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrWorld, err)
	}
	if err := bugs.Check(plan.Target.Plant); err != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrProgram, err)
	}
	if err := makeDir(o.Dir); err != nil {
		return Result{}, err
	}
	began := time.Now()
	if len(plan.Target.Running) > 0 {
		plan = plan.Apart(strconv.FormatInt(began.UnixNano(), 36))
	}
	if err := scenarios.WritePlan(filepath.Join(o.Dir, driver.PlanName), plan); err != nil {
		return Result{}, err
	}
	check := checker.New(Config(plan, o.World))
	run := reports.Run{
		ID: filepath.Base(o.Dir), Scenario: plan.Scenario, Seed: plan.Seed, PlanHash: plan.Hash(),
		World: o.World, Noise: o.Noise, Command: o.Command, Settings: o.Lineage.Settings, Shrunk: o.Lineage.Shrunk,
		Started: began.UTC().Format(time.RFC3339),
	}
	var how carried
	var err error
	switch o.World {
	case WorldProcess, WorldDocker:
		how, err = runHosted(ctx, plan, o, check)
	case WorldSim:
		how, err = runSim(ctx, plan, o, check)
	default:
		err = fmt.Errorf("there is no world %q; the worlds are %s, %s and %s", o.World, WorldSim, WorldProcess, WorldDocker)
	}
	run.Elapsed = int64(time.Since(began))
	run.Environment = environment(how.target)
	run.Partial, run.LeftOut, run.FaultLog, run.TraceHash = how.interrupted, how.leftOut, how.faults, how.traceHash
	run.Faults = reports.NewFaultSummary(plan.Faults, how.faults, check.ContradictedFaults())
	return conclude(o, run, plan, check.Verdict(), err)
}

// conclude writes the reports of a run that ended, with err if the harness
// failed.
func conclude(o Options, run reports.Run, plan scenarios.Plan, verdict checker.Verdict, err error) (Result, error) {
	dir := o.Dir
	missing := errors.Is(err, systems.ErrMissing)
	if missing {
		verdict.Status, verdict.Reason = checker.Inconclusive, err.Error()
	} else if err != nil {
		run.HarnessError = sentence(err)
	}
	extract := reports.NewExtract(plan, verdict)
	if !missing {
		// A run that failed before its first line has no history.
		early := run.Partial // it was given up, maybe before it began
		if extract, err = extracted(dir, plan, verdict); err != nil && run.HarnessError == "" && !(early && errors.Is(err, stream.ErrNone)) {
			run.HarnessError = err.Error()
		}
	}
	if o.World == WorldSim && run.HarnessError == "" && !run.Partial {
		if run.Moments, err = moments(plan, o, verdict, extract.Lines, run.TraceHash); err != nil {
			run.HarnessError = sentence(err)
		}
	}
	run.Failovers = failovers(run.World, extract.Tally)
	if story, ok := reports.NewStory(run, verdict, extract.Lines); ok {
		run.Timeline = story.Timeline()
	}
	if err := writeFaults(dir, run.FaultLog); err != nil {
		return Result{}, first(run, err)
	}
	result := newResult(dir, run, verdict, extract.Tally)
	if err := reports.WriteVerdict(dir, result.File); err != nil {
		return Result{}, first(run, err)
	}
	if err := sdk.Write(dir, plan, result.File, extract.Lines); err != nil {
		return Result{}, first(run, err)
	}
	if result.Outcome == reports.Passed {
		if err := os.RemoveAll(filepath.Join(dir, "data")); err != nil {
			return Result{}, fmt.Errorf("remove the broker's files after a pass: %w", err)
		}
	}
	if err := reports.WriteHTML(dir, run, plan, verdict, extract); err != nil {
		return Result{}, first(run, err)
	}
	return result, nil
}

// extracted takes from the history of a run what its reports need: nothing when it is damaged.
func extracted(dir string, plan scenarios.Plan, verdict checker.Verdict) (*reports.Extract, error) {
	extract := reports.NewExtract(plan, verdict)
	err := stream.Walk(dir, func(e *history.Event) error {
		extract.Observe(e)
		return nil
	})
	if err != nil {
		return reports.NewExtract(plan, verdict), err
	}
	return extract, nil
}

// sentence puts an error on one line: several that are joined are a line each.
func sentence(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }

// failovers measures what the kills of leaders cost. An engine of containers
// takes a tenth of a second or more to carry a kill out, and the history has the
// moment before: a figure of that would flatter the target.
func failovers(world string, tally *reports.Tally) []reports.Failover {
	if world == WorldDocker {
		return nil
	}
	return tally.Failovers()
}

// first puts what broke the run before what the reports failed of: on a full
// disk the one is the other's cause.
func first(run reports.Run, err error) error {
	if run.HarnessError == "" {
		return err
	}
	return fmt.Errorf("%s; then: %w", run.HarnessError, err)
}

func environment(target string) reports.Environment {
	return reports.Environment{
		Go: runtime.Version(), OS: runtime.GOOS, Arch: runtime.GOARCH, CPUs: runtime.NumCPU(),
		Pestle: release, Target: target, Build: buildID(),
	}
}

// ErrWorld means that the world cannot carry the plan out.
var ErrWorld = errors.New("this plan is not for that world")

// ErrProgram means that this program lacks what the plan names.
var ErrProgram = errors.New("this plan is not for this program")

// ErrInUse means that a run directory holds another run.
var ErrInUse = errors.New("the directory is not empty")

// makeDir makes the run directory, or takes an empty one.
func makeDir(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("make the run directory: %w", err)
	}
	held, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("read the run directory: %w", err)
	}
	if len(held) > 0 {
		return fmt.Errorf("run directory %s: %w; name another with --out, or remove it", dir, ErrInUse)
	}
	return nil
}

func writeFaults(dir string, entries []faults.Entry) error {
	var lines []byte
	for _, e := range entries {
		lines = faults.AppendEntry(lines, e)
	}
	if err := os.WriteFile(filepath.Join(dir, FaultsName), lines, 0o644); err != nil {
		return fmt.Errorf("write the actuation journal: %w", err)
	}
	return nil
}
