package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/internal/rundir"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/scenarios"
)

// Check runs the checker on a saved run and writes nothing. path is a run directory, or one
// NDJSON file with a merged history. A single file is checked against the guarantees common
// to all targets that preserve publish order.
//
// Facts known only to the live run, such as a process crash or an interrupt, are read from
// the directory's verdict.json, if it exists.
//
// Inspect also returns the problems found in the input files.
func Check(path string) (Result, error) {
	found, err := Inspect(context.Background(), path)
	return found.Result, err
}

// Inspection is the result of Check together with the problems found in the input files.
type Inspection struct {
	Result

	// Warnings describe input lines that were not checked. Each starts with the file and
	// line.
	Warnings []string
	// Invalid names the file and line of an impossible event, such as the ack of a message
	// that was never sent. The outcome is then reports.HarnessError.
	Invalid error
}

// Inspect is Check with the details of an Inspection. It ends when ctx does. Every other error is
// about the input: it is missing, unreadable or malformed.
func Inspect(ctx context.Context, path string) (Inspection, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return Inspection{}, fmt.Errorf("check: %w", err)
	case !info.IsDir():
		return checkFile(ctx, path)
	case !stored.IsRunDir(path):
		return Inspection{}, fmt.Errorf("check: the directory %s has no %s; name the directory of one run, or a history file", path, rundir.PlanName)
	}
	return checkRun(ctx, path)
}

// checkRun checks the history in a run directory.
func checkRun(ctx context.Context, path string) (Inspection, error) {
	plan, err := stored.ReadPlan(path)
	if err != nil {
		return Inspection{}, fmt.Errorf("check %s: %w", path, err)
	}
	run, untested, err := loadRun(path, plan)
	if err != nil {
		return Inspection{}, err
	}
	if untested != "" {
		return unchecked(path, run, plan, untested), nil
	}
	if err := requireAllStreams(path, plan, run); err != nil {
		return Inspection{}, err
	}
	saved, err := stream.OpenRun(path)
	if err != nil {
		return Inspection{}, err
	}
	saved.StopWith(ctx)
	return checkHistory(path, run, plan, Config(plan, run.World), saved)
}

// unchecked returns the result of a run whose history proves nothing.
func unchecked(dir string, run reports.Run, plan scenarios.Plan, reason string) Inspection {
	verdict := checker.New(Config(plan, run.World)).Verdict()
	verdict.Status, verdict.Reason = checker.Inconclusive, reason
	run.Faults = reports.NewFaultSummary(plan.Faults, nil, nil)
	return Inspection{Result: newResult(dir, run, verdict, reports.NewTally(plan))}
}

// wasCutLater reports whether a run's history has fewer sends or deliveries than its verdict has counted.
func wasCutLater(dir string, now reports.Totals) bool {
	old, err := stored.ReadVerdict(dir)
	return err == nil && (now.Attempts < old.Totals.Attempts || now.Consumes < old.Totals.Consumes)
}

// requireAllStreams returns an error if a finished run lacks the history file of any
// process. Checking an incomplete history would blame the target for the missing events.
func requireAllStreams(dir string, plan scenarios.Plan, run reports.Run) error {
	early := len(run.Skipped) > 0 && endedEarly(dir)
	if !run.Partial && !early && run.HarnessError == "" {
		for _, name := range scenarios.Streams(plan) {
			path := rundir.History(dir, name)
			if _, err := os.Stat(path); err != nil {
				return fmt.Errorf("check %s: the run finished, but the history file of one of its processes is missing: %w", dir, err)
			}
		}
	}
	return nil
}

// endedEarly reports whether the harness ended a run before its last phase, in which case some
// processes may never have started.
func endedEarly(dir string) bool {
	saved, err := stream.OpenFile(rundir.History(dir, scenarios.Harness))
	if err != nil {
		return false
	}
	verified := false
	err = saved.Walk(func(e *history.Event) error {
		verified = verified || e.Ev == history.Phase && e.What == history.PhaseVerify
		return nil
	})
	return err == nil && !verified
}

// loadRun reads a run's metadata from verdict.json. If there is no history to check, as when
// the system under test was not installed, the result named untested holds the reason.
func loadRun(dir string, plan scenarios.Plan) (run reports.Run, untested string, err error) {
	run = reports.Run{
		ID: filepath.Base(dir), Scenario: plan.Scenario, Seed: plan.Seed, PlanHash: plan.Hash(),
		Command: page.ReplayCommand(dir), Omissions: plan.Omissions, Assumes: plan.Assumes(),
	}
	old, err := stored.ReadVerdict(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		// The harness was killed before the run finished.
		run.World, run.Partial = WorldProcess, true
		if isIncomplete(dir) {
			run.World, run.Partial, untested = WorldSim, false, incompleteHistory
		}
		return run, untested, nil
	case err != nil:
		return run, "", err
	}
	if err := stored.CheckPlanHash(dir, plan, old); err != nil {
		return run, "", fmt.Errorf("check %s: %w", dir, err)
	}
	if old.Environment.Build == buildID() { // another build may have drawn another plan from the seed
		run.Command = old.Command
	}
	run.Started, run.Elapsed = old.Started, old.Elapsed
	run.ExactRepeat = old.ExactRepeat
	run.Remedies, run.Setup = old.Remedies, old.Setup
	run.Settings, run.Shrunk, run.Replayed, run.Subject = old.Settings, old.Shrunk, old.Replayed, old.Subject
	run.World, run.Noise, run.TraceHash = old.World, old.Noise, old.TraceHash
	run.Environment, run.Partial, run.HarnessError = old.Environment, old.Partial, old.HarnessError
	run.Timeline, run.Client = old.Timeline, old.Client
	run.Skipped = gap.Of(old.NotTested, gap.Unavailable, gap.NotReached)
	if run.VM = old.VM; run.VM != nil {
		run.VM.Origin = old.Origin
	}
	// Origin is the time of the first event, so 0 means that the run never started.
	// Simulated runs are the exception: they always start, and their clock begins at 0.
	if old.Status == reports.Inconclusive && old.Origin == 0 && !worlds.IsSimulated(old.World) {
		untested = old.Reason
	}
	if isIncomplete(dir) {
		untested = incompleteHistory
	}
	run.Simulation, err = readSimulation(dir)
	return run, untested, err
}

// checkFile checks a single history file that has no run directory.
func checkFile(ctx context.Context, path string) (Inspection, error) {
	saved, err := stream.OpenFile(path)
	if err != nil {
		return Inspection{}, err
	}
	saved.StopWith(ctx)
	config, err := inferConfig(saved.Walk)
	if err != nil {
		return Inspection{}, err
	}
	run := reports.Run{ID: filepath.Base(path), World: "history", Command: "pestle check " + format.QuotedPath(path)}
	return checkHistory("", run, scenarios.Plan{}, config, saved)
}

// checkHistory runs the checker over a saved history. dir is empty for a standalone history
// file. Only read failures are returned as errors; an impossible event is reported in the
// Inspection.
func checkHistory(dir string, run reports.Run, plan scenarios.Plan, config checker.Config, saved *stream.Saved) (Inspection, error) {
	check, tally := checker.New(config), reports.NewTally(plan)
	var found Inspection
	var invalid error
	empty := true
	err := saved.Walk(func(e *history.Event) error {
		empty = false
		tally.Observe(e)
		if invalid == nil {
			if err := check.Observe(e); err != nil {
				what := strings.Join(strings.Fields(string(e.Ev)+" "+e.What+" "+e.ID), " ")
				invalid = fmt.Errorf("%s: invalid event %.120q: %w", saved.Place(), what, cmp.Or(errors.Unwrap(err), err))
			}
		}
		return nil
	})
	if err != nil {
		return Inspection{}, err
	}
	if dir != "" && wasCutLater(dir, tally.Totals) {
		return unchecked(dir, run, plan, "the history is incomplete: it has fewer events than the run recorded; copy the run's directory again"), nil
	}
	verdict := besideStoredFailure(dir, withDiskGaps(run, trustedVerdict(run, check.Verdict())))
	run.Faults, found.Warnings = savedFaultSummary(dir, plan, tally, check)
	for _, place := range saved.Torn() {
		warning := fmt.Sprintf("%s: the last line is cut off and was not checked", place)
		found.Warnings = append(found.Warnings, warning)
		// A torn last line in a run directory hides nothing, because Pestle's processes
		// record an event before acting on it. A standalone history file (dir == "") has no
		// such guarantee.
		if dir == "" && verdict.Status != checker.Fail {
			verdict.Status, verdict.Reason = checker.Inconclusive, warning+"; complete or delete it"
		}
	}
	switch {
	case empty && dir == "" && len(found.Warnings) == 0:
		verdict.Reason = "the file is empty: it has no events"
	case invalid == nil:
	case run.HarnessError != "": // the live run already reported a harness error
	case verdict.Status == checker.Fail:
		found.Warnings = append(found.Warnings, invalid.Error()+"; only the lines before it were checked")
	default:
		found.Invalid, run.HarnessError = invalid, invalid.Error()
	}
	run.Measure(tally, verdict)
	found.Warnings = append(found.Warnings, addEvidence(dir, &run, plan, tally, verdict)...)
	run.KnownBugs = matchKnownBugs(dir, run, plan, verdict)
	diagnose(dir, &run, plan, verdict)
	found.Result = newResult(dir, run, verdict, tally)
	return found, nil
}

func newResult(dir string, run reports.Run, verdict checker.Verdict, tally *reports.Tally) Result {
	return Result{
		Dir: dir, Run: run, Verdict: verdict, Outcome: run.Outcome(verdict),
		File: reports.NewVerdictFile(run, verdict, tally),
	}
}

// Worse returns the more severe of two outcomes. From most to least severe, they are:
// failed, harness error, inconclusive, passed.
func Worse(a, b reports.Outcome) reports.Outcome {
	for _, o := range []reports.Outcome{reports.Failed, reports.HarnessError, reports.Inconclusive} {
		if a == o || b == o {
			return o
		}
	}
	return reports.Passed
}
