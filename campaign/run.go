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
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/sdk"
	"pestle/reports/subject"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/sim"
	"pestle/systems"
	"pestle/systems/target"
)

// FaultsName is the name of the file in a run directory that records the outcome of each
// planned fault.
const FaultsName = rundir.FaultsName

// The worlds in which a plan can run.
const (
	WorldSim     = scenarios.WorldSim
	WorldProcess = scenarios.WorldProcess
	WorldDocker  = scenarios.WorldDocker
	WorldVM      = scenarios.WorldVM
)

// Options say where and how to run a plan.
type Options struct {
	World    string  // WorldSim, WorldProcess, WorldDocker or WorldVM
	Noise    uint64  // scheduler seed; WorldSim and WorldVM only
	Dir      string  // run directory; must not exist, or be empty
	Command  string  // command that reproduces the run, shown in the reports
	Lineage  Lineage // how the plan was derived from its scenario; recorded in verdict.json
	Subject  string  // the user's label for what is tested, such as a commit; may be ""
	Program  string  // path of the pestle binary; not needed for simulation
	Progress func(driver.Progress)
	Line     func(string) // receives progress messages during slow Docker steps; may be nil

	// Gaps holds what the scenario leaves out of every plan, for the verdict; see scenarios.Scenario.Gaps.
	Gaps []subject.Gap

	Until sim.Limit    // where to stop the simulation; zero runs it to the end
	Log   func(string) // receives each event of the simulation trace as text; may be nil

	Observe func(history.Moment) // receives each event of the simulation trace as a struct; may be nil

	// Replay is the directory of an earlier run in WorldVM, or "". The run then gets that run's
	// image instead of this machine's present files. With the same plan and noise, it repeats exactly.
	Replay string

	secrets   []secret.Known // what the run has learned besides the secrets of the plan
	repeating bool           // the run repeats the fault of another one, and is not repeated itself
	detour    time.Duration  // the real time of the runs with coarse jumps that this one replaces, or 0
}

// Result holds the verdict and metadata of one run.
type Result struct {
	Dir     string // run directory; empty when a standalone history file was checked
	Run     reports.Run
	Verdict checker.Verdict
	Outcome reports.Outcome
	File    reports.VerdictFile
}

// worldResult holds what the simulator or the real-process driver reports about a run,
// apart from the history.
type worldResult struct {
	target      string // version of the system under test
	faults      []faults.Entry
	skipped     []subject.Gap // the parts of the plan that the run could not carry out
	notes       []subject.Gap // what the run tested less than it seems to
	setup       *target.Setup
	remedies    []string // see driver.Outcome
	interrupted bool
	traceHash   string // hash of the trace; simulation only
	vm          *reports.VM
	secrets     []secret.Known // those of a Compose project
}

// Run executes one plan, checks it while it runs, and writes the reports. A harness failure
// is part of the result; an error is returned only if no verdict could be written:
//
//   - ErrWorld if the plan cannot run in the world that o.World selects
//   - ErrProgram if the plan needs another build
//   - ErrInUse if the directory is not empty
//   - scenarios.ErrUnsupported if the system under test does not support the plan
//   - scenarios.ErrMissingSecret if the plan refers to a secret whose value is not known
func Run(ctx context.Context, plan scenarios.Plan, o Options) (Result, error) {
	if err := plan.RunsIn(o.World); errors.Is(err, scenarios.ErrUnsupported) {
		return Result{}, err
	} else if err != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrWorld, err)
	}
	if err := requirePlatform(plan, o.World); err != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrWorld, err)
	}
	if err := bugs.Check(plan.Target.Plant); err != nil {
		return Result{}, fmt.Errorf("%w: %w", ErrProgram, err)
	}
	plan = plan.Sealed()
	revealed, err := plan.Revealed()
	if err != nil {
		return Result{}, err
	}
	plan.Secrets = revealed.Secrets
	if err := makeDir(o.Dir); err != nil {
		return Result{}, err
	}
	began := time.Now()
	if len(plan.Target.Running) > 0 {
		plan = plan.Apart(strconv.FormatInt(began.UnixNano(), 36))
	}
	if err := scenarios.WritePlan(rundir.Plan(o.Dir), plan); err != nil {
		return Result{}, err
	}
	check := checker.New(Config(plan, o.World))
	tested, finishSubject := subjectOfRun(ctx, plan, o)
	demands := plan.Demands()
	run := reports.Run{
		ID: filepath.Base(o.Dir), Scenario: plan.Scenario, Seed: plan.Seed, PlanHash: plan.Hash(),
		World: o.World, Noise: o.Noise, Command: commandOnRelease(o.Command, plan.Target), Settings: o.Lineage.Settings, Shrunk: o.Lineage.Shrunk, Replayed: o.Lineage.Replayed,
		Started: began.UTC().Format(time.RFC3339), Omissions: plan.Omissions, Subject: tested,
		Assumes: plan.Assumes(), BuiltinApplication: demands.HasService && !demands.IsUsers,
	}
	how, err := runners[o.World](ctx, plan, o, check) // plan.RunsIn refused an unknown world
	settingsFiles := finishSubject()
	plan = withTwin(plan, how.setup)
	run.Setup = how.setup
	locateDangers(plan, run.Setup)
	if run.Subject != nil {
		run.Subject.AddGaps(twinGaps(plan)...)
	}
	o.secrets = append(how.secrets, secretsOf(settingsFiles)...)
	run.Client, err = clientProgramOf(o.Dir, err)
	if run.Client != nil && err == nil && !how.interrupted {
		err = unusableClient(o.Dir, plan, check.Verdict())
		run.Client.Broken = err != nil
	}
	if run.Client != nil {
		run.Client.SideEffectsChecked = demands.IsUsers
	}
	if err == nil && !how.interrupted {
		repeat, jumpCaused := repeatExactly(ctx, plan, o, check.Verdict())
		if jumpCaused {
			return runAgainExactly(ctx, plan, o, began)
		}
		run.ExactRepeat = repeat
	}
	run.Warnings = detourWarnings(o.detour)
	run.Elapsed = int64(time.Since(began))
	run.Environment = environment(how.target)
	run.Partial, run.FaultLog, run.TraceHash = how.interrupted, how.faults, how.traceHash
	run.Skipped = how.skipped
	run.VM = how.vm
	run.Faults = reports.NewFaultSummary(plan.Faults, how.faults, check.ContradictedFaults())
	verdict := trustedVerdict(run, check.Verdict())
	if !worlds.IsSimulated(o.World) {
		err = blameBusyMachine(&run, verdict, measureLoad(o.Dir), err)
	}
	addWorldNotes(&run, plan, verdict, how.notes)
	if verdict.Status == checker.Fail {
		run.Remedies = how.remedies
	}
	return conclude(o, run, plan, withDiskGaps(run, verdict), err)
}

// conclude writes the verdict and reports of a finished run. err is the harness failure, if
// any.
func conclude(o Options, run reports.Run, plan scenarios.Plan, verdict checker.Verdict, err error) (Result, error) {
	dir := o.Dir
	hider := hiderOf(plan, o)
	if err := scrubRun(dir, hider); err != nil {
		return Result{}, err
	}
	err = hider.Error(err)
	run.Settings = scenarios.SealSettings(run.Settings)
	missing := errors.Is(err, systems.ErrMissing)
	if missing {
		verdict.Status, verdict.Reason = checker.Inconclusive, err.Error()
	} else if err != nil {
		run.HarnessError = oneLine(err)
	}
	extract := reports.NewExtract(plan, verdict)
	if !missing {
		// A run that stopped before its first event has no history.
		early := run.Partial || wasTooBusy(run) // it has ended, possibly before the first event
		if extract, err = extractHistory(dir, plan, verdict); err != nil && run.HarnessError == "" && !(early && errors.Is(err, stream.ErrNone)) {
			run.HarnessError = err.Error()
		}
	}
	if worlds.IsSimulated(o.World) && run.HarnessError == "" && !run.Partial {
		if run.Moments, err = moments(plan, o, verdict, extract.Lines, run.TraceHash); err != nil {
			run.HarnessError = oneLine(err)
		}
	}
	if totals := extract.Tally.Totals; run.Client != nil {
		run.Client.DeliveredNothing = totals.Acks > 0 && totals.Consumes == 0
	}
	if run.VM != nil {
		run.VM.Origin = extract.Tally.Origin
	}
	run.Measure(extract.Tally, verdict)
	addEvidence(dir, &run, plan, extract.Tally, verdict) // pestle check prints the warnings
	completeSubject(&run, verdict)
	run.KnownBugs = matchKnownBugs(dir, run, plan, verdict)
	diagnose(dir, &run, plan, verdict)
	if run.Remedies == nil { // the run itself has shown no cause
		run.Remedies = projectRemedies(dir, plan, verdict)
	}
	if story, ok := reports.NewStory(run, verdict, extract.Lines); ok {
		run.Timeline, run.What = story.Timeline(), story.What
	}
	run, verdict = withoutSecrets(run, hider), secret.HideIn(hider, verdict)
	if err := writeFaults(dir, withTrueTimes(dir, run.FaultLog)); err != nil {
		return Result{}, withHarnessError(run, err)
	}
	result := newResult(dir, run, verdict, extract.Tally)
	if err := reports.WriteVerdict(dir, result.File); err != nil {
		return Result{}, withHarnessError(run, err)
	}
	if err := sdk.Write(dir, plan, result.File, extract.Lines); err != nil {
		return Result{}, withHarnessError(run, err)
	}
	if result.Outcome == reports.Passed {
		if err := os.RemoveAll(filepath.Join(dir, rundir.DataDir)); err != nil {
			return Result{}, fmt.Errorf("remove the broker's files after a pass: %w", err)
		}
	} else {
		rundir.ShareData(dir)
	}
	if err := reports.WriteHTML(dir, run, plan, verdict, extract); err != nil {
		return Result{}, withHarnessError(run, err)
	}
	return result, nil
}

// extractHistory reads the parts of a run's history that the reports need. If the history
// is damaged, it returns an empty extract and the error.
func extractHistory(dir string, plan scenarios.Plan, verdict checker.Verdict) (*reports.Extract, error) {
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

// oneLine formats an error on one line, separating joined errors with semicolons.
func oneLine(err error) string { return strings.ReplaceAll(err.Error(), "\n", "; ") }

// withHarnessError prefixes a report-writing error with the run's harness error, if any.
// The two often share a cause, such as a full disk.
func withHarnessError(run reports.Run, err error) error {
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

// ErrWorld means that the plan cannot run in the selected world.
var ErrWorld = errors.New("the plan cannot run with this --world")

// ErrProgram means that the plan tests a deliberately planted bug that was not compiled
// into this binary.
var ErrProgram = errors.New("the plan needs a different binary")

// ErrInUse means that a run directory holds another run.
var ErrInUse = errors.New("the directory is not empty")

// makeDir creates the run directory. An existing directory must be empty.
func makeDir(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("create the run directory: %w", err)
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
		return fmt.Errorf("write the fault journal: %w", err)
	}
	return nil
}
