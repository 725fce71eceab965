package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pestle/campaign/result"
	"pestle/campaign/shrink"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/internal/format"
	"pestle/internal/platform"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/page"
)

// reproduceFindings saves run directories for each distinct failure: its first run, its
// shortest run and, if shrinking is enabled, a minimal reproduction.
func (f *fleet) reproduceFindings(ctx context.Context) error {
	if err := f.saveExamples(ctx); err != nil {
		return err
	}
	if f.Shrink == 0 {
		return nil
	}
	findings := slices.DeleteFunc(f.summarize().Findings, result.Finding.IsSecondary)
	for i, finding := range findings {
		if ctx.Err() != nil {
			return nil
		}
		if !f.shrinksInSimulator(finding.Shortest) {
			continue // shrinking real runs takes hours; leave that to pestle shrink
		}
		if finding.Shortest.Dir == "" {
			f.smallest[keyOf(finding)] = &result.Story{Error: "the run directory was not saved; use the reproduce command, which repeats the run and shrinks it"}
			continue
		}
		doing := fmt.Sprintf("shrinking finding %d of %d (%s)", i+1, len(findings), finding.Property)
		f.smallest[keyOf(finding)] = f.shrinkOne(ctx, finding, doing)
	}
	return nil
}

// keyOf identifies a finding among those of its campaign.
func keyOf(f result.Finding) string { return f.Fingerprint + f.Bug }

// shrinksInSimulator reports whether a run was simulated, or its failure may show in the simulator.
func (f *fleet) shrinksInSimulator(e result.Example) bool {
	world := f.Scenarios[f.scenarioIndex(e.Scenario)].World
	if worlds.IsSimulated(world) {
		return true
	}
	plan, err := stored.ReadPlan(filepath.Join(f.Dir, e.Dir))
	return err == nil && shrink.LeadsToSimulator(plan, world)
}

// saveExamples reruns the first and the shortest simulated run of each distinct failure to
// write their run directories.
func (f *fleet) saveExamples(ctx context.Context) error {
	var wanted []job
	for _, finding := range f.summarize().Findings {
		for _, e := range []result.Example{finding.First, finding.Shortest} {
			j := job{
				Scenario: f.scenarioIndex(e.Scenario), Seed: e.Seed, Command: e.Command,
				Keep: runDir(e.Scenario, e.Seed), Trace: e.TraceHash,
			}
			switch r := f.record(e.Scenario, e.Seed); {
			case r.Dir != "" || !worlds.IsSimulated(f.Scenarios[j.Scenario].World) || slices.Contains(wanted, j):
			case f.alreadySaved(e, j.Keep):
				r.Dir = j.Keep
			default:
				wanted = append(wanted, j)
			}
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	f.show("saving example runs of the findings", "")
	return f.runJobs(ctx, 1, func(give func(job) bool) {
		for _, j := range wanted {
			if !give(j) {
				return
			}
		}
	}, func(j job, again result.Record) (bool, error) {
		switch r := f.record(again.Scenario, again.Seed); {
		case again.Diverged:
			*r = again
		case again.Outcome == reports.HarnessError:
			return false, fmt.Errorf("save the run of %s, seed %d: %s", again.Scenario, again.Seed, again.Error)
		default:
			r.Dir = j.Keep
		}
		return true, nil
	})
}

func (f *fleet) record(scenario string, seed uint64) *result.Record {
	return f.Result(stored.Run{Scenario: scenario, Seed: seed})
}

// alreadySaved reports whether dir already holds the example run, saved before the campaign
// was interrupted.
func (f *fleet) alreadySaved(e result.Example, dir string) bool {
	v, err := stored.ReadVerdict(filepath.Join(f.Dir, dir))
	return err == nil && v.TraceHash == e.TraceHash && v.PlanHash == e.PlanHash
}

// shrunkSuffix is appended to a run directory's name to name its shrunk copy.
const shrunkSuffix = "-shrunk"

// shrinkOne minimizes the shortest run that shows a failure. If that goes wrong, the error
// is stored in the result and does not fail the campaign.
func (f *fleet) shrinkOne(ctx context.Context, finding result.Finding, doing string) *result.Story {
	from := finding.Shortest.Dir
	to := from + shrunkSuffix
	out := filepath.Join(f.Dir, to)
	// Shrinking removes faults, which may change their class.
	want := shrink.Fingerprint{Property: finding.Property, Cause: checker.IdentifyCause(finding.Property, finding.Code, finding.Cause).Text}
	report, done := readShrinkReport(out, want)
	if !done {
		if err := os.RemoveAll(out); err != nil {
			return &result.Story{Error: fmt.Sprintf("remove the files of an unfinished shrink: %v", err)}
		}
		f.show(doing, "")
		platform.TuneGCForSimulation()
		small, err := shrink.Run(ctx, shrink.RunOptions{
			Run: filepath.Join(f.Dir, from), Out: out, World: worlds.Sim, Want: want, CPU: f.Shrink,
			SkipOthers: finding.Shortest.TraceHash == "", // what only the simulator shows is no result of this campaign
			Progress: func(p shrink.Progress) {
				f.show(doing, fmt.Sprintf("shrunk the plan to %s and %s after %s",
					format.Counted(int64(p.Best.Faults), "fault"), format.Counted(int64(p.Best.Messages), "message"), format.Counted(int64(p.Runs), "run")))
			},
		})
		if missed, ok := errors.AsType[shrink.NotSimulatedError](err); ok {
			advice := " To shrink it with real processes: pestle shrink " + format.QuotedPath(filepath.Join(f.Dir, from))
			return &result.Story{Error: missed.Sentence + advice, Simulation: &missed.Simulation}
		}
		if err != nil {
			return &result.Story{Error: err.Error()}
		}
		report = small.Report
	}
	return &result.Story{
		Dir: to, Command: page.ReplayCommand(out), Told: report.Told, Timeline: report.Timeline, TraceHash: report.TraceHash,
		Faults: report.After.Faults, Messages: report.After.Messages,
		WasFaults: report.Before.Faults, WasMessages: report.Before.Messages, Simulation: report.Simulation,
	}
}

// readShrinkReport reads shrink.json in dir. It returns true if the report shows that the
// wanted failure was already minimized there.
func readShrinkReport(dir string, want shrink.Fingerprint) (r shrink.Report, done bool) {
	text, err := os.ReadFile(filepath.Join(dir, shrink.ReportName))
	if err != nil || json.Unmarshal(text, &r) != nil {
		return r, false
	}
	return r, r.Schema == shrink.ReportSchema && (r.Worth || shrink.NewFingerprint(r.Property, r.Code, r.Cause) == want)
}
