package shrink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pestle/campaign"
	"pestle/checker"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/format"
	"pestle/internal/platform"
	"pestle/internal/rundir"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/scenarios"
)

// RunOptions select the saved run to shrink and the output directory.
type RunOptions struct {
	Run     string // directory of the failing run
	Out     string // output run directory; must be empty or not exist
	Program string // path of the pestle binary; not needed for simulation
	// World is where the reduced plans run: sim, process, docker or vm. If it is "", they run
	// where the failing run did. Elsewhere, the plan may need several scheduler seeds to
	// fail, or may fail for a different reason.
	World string

	Want   Fingerprint // failure to shrink; zero selects data loss, or else the earliest violation
	Accept Acceptance  // how reliably a reduced plan must fail; zero means 1 of 20 runs in sim, 1 of 2 in vm, and otherwise 2 of 3
	CPU    time.Duration

	// Command returns the command line that replays the run in dir, for use in reports. If
	// it is nil, "pestle replay DIR" is used.
	Command  func(dir string) string
	Progress func(Progress)
}

// Shrunk describes the run directory that holds the minimal reproduction of a failure.
type Shrunk struct {
	Result
	Report   Report
	Final    campaign.Result  // result of the run saved in the directory
	Smallest reports.Smallest // summary of the minimal reproduction, added to the original run's report
}

// Run minimizes a saved failing run and writes the result to o.Out as an ordinary run
// directory, with shrink.json and a run directory for each other failure found. It also
// adds the result to the top of the failing run's report. Outside the simulation, it may
// take several tries to save a run that fails. Run returns ErrNoFailure if the saved plan
// does not fail with this build.
func Run(ctx context.Context, o RunOptions) (Shrunk, error) {
	if o.Command == nil {
		o.Command = page.ReplayCommand
	}
	plan, err := scenarios.ReadPlan(rundir.Plan(o.Run))
	if err != nil {
		return Shrunk{}, fmt.Errorf("shrink %s: %w", o.Run, err)
	}
	if plan.Standard != nil {
		return Shrunk{}, fmt.Errorf("%w: standard faults are not shrunk; %s repeats the failing one alone", errors.ErrUnsupported, page.ReplayCommand(o.Run))
	}
	recorded, err := reports.ReadVerdict(o.Run)
	if err != nil {
		return Shrunk{}, fmt.Errorf("shrink %s: %w", o.Run, err)
	}
	search := Options{
		Plan: plan, Noise: recorded.Noise, World: cmp.Or(o.World, recorded.World),
		Want: o.Want, Accept: o.Accept, CPU: o.CPU, Progress: o.Progress, Oracle: Simulate,
	}
	if err := platform.RequireWorld(search.World); err != nil {
		return Shrunk{}, fmt.Errorf("%w: %w", campaign.ErrWorld, err)
	}
	if search.World != recorded.World {
		if err := plan.RunsIn(search.World); err != nil {
			return Shrunk{}, fmt.Errorf("%w: %w", campaign.ErrWorld, err)
		}
		search.Elsewhere = true
		if failed := Symptoms(recorded.Verdict()); len(failed) > 0 && o.Want == (Fingerprint{}) {
			search.Want = failed[0].Fingerprint
		}
	}
	if !worlds.IsSimulated(search.World) {
		search.Coarse = true
		search.Oracle = Processes{World: search.World, Program: o.Program, image: o.imageFor(search)}.Try
	}
	if search.Coarse && !search.Elsewhere && !worlds.Repeats(search.World) {
		search.Recorded = recordedTrial(o.Run)
		if _, err := campaign.Relocate(&plan, o.Run, recorded.Subject); err != nil {
			return Shrunk{}, fmt.Errorf("shrink %s: %w", o.Run, err)
		}
		search.Plan = campaign.OnRecordedRelease(plan, recorded)
	}
	if o.Accept == (Acceptance{}) {
		search.Accept = Simulated()
		if worlds.Has(search.World, worlds.Emulated) {
			search.Accept = Acceptance{Runs: 2, Hits: 1} // one failure is enough, because it repeats
		} else if search.Coarse {
			search.Accept = Acceptance{Runs: 3, Hits: 2}
		}
	}
	result, err := Shrink(ctx, search)
	if errors.Is(err, ErrNoFailure) && !search.Elsewhere {
		return Shrunk{}, fmt.Errorf("%w: %s was recorded by pestle %s with status %s, but this build does not reproduce a failure", err, o.Run, recorded.Environment.Pestle, recorded.Status)
	}
	if err != nil {
		return Shrunk{}, err
	}
	lineage := campaign.LineageOf(o.Run, recorded)
	lineage.Shrunk = true
	return o.write(ctx, result, search, lineage)
}

// imageFor returns the run whose image the search's runs get, or "" if they use this machine's
// present files. The recorded image makes the original failure repeat.
func (o RunOptions) imageFor(search Options) string {
	if search.Elsewhere || !worlds.Has(search.World, worlds.Emulated) {
		return ""
	}
	return o.Run
}

// write runs the smallest plan once more and saves it in the output directory.
func (o RunOptions) write(ctx context.Context, r Result, search Options, lineage campaign.Lineage) (Shrunk, error) {
	ctx = context.WithoutCancel(ctx) // cancellation stops the search but must not lose its result
	done := Shrunk{Result: r, Report: newReport(o.Run, o.Command(o.Out), search.World, r)}
	var err error
	attempts := 2 * search.Accept.Runs // a plan that fails only now and then must not cost the whole search
	for range attempts {
		done.Final, err = campaign.Run(ctx, r.Plan, campaign.Options{
			World: search.World, Noise: r.Noise, Dir: o.Out, Command: done.Report.Command, Program: o.Program, Lineage: lineage,
			Replay: o.imageFor(search),
		})
		if err != nil {
			return done, err
		}
		if _, same := findSymptom(done.Final.Verdict, r.Symptom.Fingerprint); same || worlds.Repeats(search.World) {
			break
		}
		if err := os.RemoveAll(o.Out); err != nil {
			return done, fmt.Errorf("remove the directory of a run that did not fail: %w", err)
		}
	}
	if problem := done.Final.Run.HarnessError; problem != "" {
		return done, fmt.Errorf("run the smallest plan again: %s", problem)
	}
	if _, same := findSymptom(done.Final.Verdict, r.Symptom.Fingerprint); !same {
		return done, fmt.Errorf("the smallest plan did not fail when it was run again (output directory %s, up to %d attempts)", o.Out, attempts)
	}
	for i, other := range done.Others {
		if done.Report.Others[i].Dir == "" {
			continue
		}
		dir := filepath.Join(o.Out, done.Report.Others[i].Dir)
		_, err := campaign.Run(ctx, other.Plan, campaign.Options{
			World: done.Final.Run.World, Noise: other.Noise, Dir: dir, Command: o.Command(dir), Program: o.Program, Lineage: lineage,
		})
		if err != nil {
			return done, fmt.Errorf("save a different failure found during the search: %w", err)
		}
	}
	if err := o.updateReports(&done, search.Want); err != nil {
		return done, err
	}
	if err := os.WriteFile(filepath.Join(o.Out, SequenceName), []byte(done.sequence()), 0o644); err != nil {
		return done, fmt.Errorf("write the failure timeline: %w", err)
	}
	return done, done.Report.write(o.Out)
}

// storyOf returns the failure timeline for the property that a run was shrunk for. If the run violates
// only other properties, it returns the timeline of the main violation.
func storyOf(result campaign.Result, property string, events []history.Event) reports.Story {
	verdict := result.Verdict
	verdict.Properties = slices.DeleteFunc(slices.Clone(verdict.Properties), func(p checker.Property) bool { return p.Slug != property })
	story, ok := reports.NewStory(result.Run, verdict, events)
	if !ok {
		story, _ = reports.NewStory(result.Run, result.Verdict, events)
	}
	return story
}

// updateReports adds the minimal reproduction's timeline to the top of two reports: its
// own, and that of the run it was shrunk from.
func (o RunOptions) updateReports(done *Shrunk, want Fingerprint) error {
	events, err := stream.ReadDir(o.Out)
	if err != nil {
		return err
	}
	story := storyOf(done.Final, done.Symptom.Property, events)
	s := reports.Smallest{
		Story: story, Command: done.Report.Command,
		Faults: done.After.Faults, Messages: done.After.Messages, WasFaults: done.Before.Faults, WasMessages: done.Before.Messages,
		Worth: done.Worth, Unproven: !done.Minimal,
	}
	done.Report.Told, done.Report.Timeline = story.What+" "+s.Takes(), story.Timeline()
	if len(story.IDs) > 0 && done.TraceHash != "" {
		s.Command += " --message " + format.Quoted(story.IDs[0])
	}
	if err := campaign.Retell(o.Out, s); err != nil {
		return err
	}
	if done.Symptom.Fingerprint != want && want != (Fingerprint{}) && !done.Worth {
		s.Other = done.Symptom.Fingerprint.String()
	}
	from, err := filepath.Abs(o.Run)
	if err != nil {
		return fmt.Errorf("resolve %s: %w", o.Run, err)
	}
	to, err := filepath.Abs(o.Out)
	if err != nil {
		return fmt.Errorf("resolve %s: %w", o.Out, err)
	}
	if s.Dir, err = filepath.Rel(from, to); err != nil {
		return fmt.Errorf("compute the relative path from %s to %s: %w", o.Run, o.Out, err)
	}
	done.Smallest = s
	return campaign.Retell(o.Run, s)
}

// Processes runs the shrinker's candidate plans with real processes or containers. Its Try
// method is an Oracle.
type Processes struct {
	World   string // campaign.WorldProcess, campaign.WorldDocker or campaign.WorldVM
	Program string // path of the pestle binary

	image string // see campaign.Options.Replay
}

// Try runs a plan in a temporary run directory, which it removes afterwards.
func (p Processes) Try(ctx context.Context, plan scenarios.Plan, noise uint64) (Trial, error) {
	dir, err := os.MkdirTemp("", "pestle-shrink-")
	if err != nil {
		return Trial{}, fmt.Errorf("create a temporary directory for a candidate plan: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }() // best effort: it is a temporary directory
	result, err := campaign.Run(ctx, plan, campaign.Options{
		World: p.World, Noise: noise, Dir: dir, Command: "pestle shrink", Program: p.Program, Replay: p.image,
	})
	if err != nil {
		return Trial{}, err
	}
	if result.Run.HarnessError != "" {
		return Trial{}, errors.New(result.Run.HarnessError)
	}
	return readTrial(dir, result)
}

// recordedTrial returns the outcome of a saved run, or nil if its history cannot be read.
func recordedTrial(dir string) *Trial {
	saved, err := campaign.OpenSaved(dir)
	if err != nil {
		return nil
	}
	trial, err := readTrial(dir, saved.Result)
	if err != nil {
		return nil
	}
	return &trial
}

// readTrial reads the history of a run of real processes.
func readTrial(dir string, result campaign.Result) (Trial, error) {
	named := map[string]bool{}
	for _, symptom := range Symptoms(result.Verdict) {
		named[symptom.Violation.ID] = true
	}
	var watch Watch
	acked := map[string]int64{}
	err := stream.Walk(dir, func(e *history.Event) error {
		watch.Observe(*e)
		if e.Ev == history.Ack && named[e.ID] {
			acked[e.ID] = e.T
		}
		return nil
	})
	trial := watch.Trial(result.Verdict, result.Run.FaultLog, "")
	trial.Acked = acked
	return trial, err
}
