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
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/compose"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/platform"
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
	// in the simulator if it shows the failure and Accept is zero, and otherwise where the failing run did.
	// Elsewhere, the plan may need several scheduler seeds to
	// fail, or may fail for a different reason.
	World string

	Want   Fingerprint // failure to shrink; zero selects data loss, or else the earliest violation
	Accept Acceptance  // how reliably a reduced plan must fail; zero means 1 of 20 runs in sim, 1 of 2 in vm, and otherwise 1 of 3
	CPU    time.Duration
	// Within limits the elapsed time of a search with real processes or containers, in place of CPU.
	// With 0, CPU applies to that search too.
	Within time.Duration

	// Command returns the command line that replays the run in dir, for use in reports. If
	// it is nil, "pestle replay DIR" is used.
	Command    func(dir string) string
	Progress   func(Progress)
	Starting   func(Estimate) // called before a search with real processes; may be nil
	SkipOthers bool           // save no run directories for the other failures that the search meets
	Note       func(string)   // receives a sentence if the simulator does not show the failure; may be nil
}

// Shrunk describes the run directory that holds the minimal reproduction of a failure.
type Shrunk struct {
	Result
	Report   Report
	Final    campaign.Result  // result of the run saved in the directory
	Smallest reports.Smallest // summary of the minimal reproduction, added to the original run's report

	interrupted bool
}

// failedRun is the saved run that is shrunk.
type failedRun struct {
	plan       scenarios.Plan
	recorded   reports.VerdictFile
	lineage    campaign.Lineage    // that of the result
	simulation *reports.Simulation // nil unless the simulator was asked about a run with real processes
}

// failure returns the wanted failure, or else the run's main one. It is zero if the run has none.
func (r failedRun) failure(want Fingerprint) Fingerprint {
	if want != (Fingerprint{}) {
		return NewFingerprint(want.Property, "", want.Cause)
	}
	if failed := Symptoms(r.recorded.Verdict()); len(failed) > 0 {
		return failed[0].Fingerprint
	}
	return Fingerprint{}
}

// Run minimizes a saved failing run and writes the result to o.Out as an ordinary run
// directory, with shrink.json and a run directory for each other failure found. It also
// adds the result to the top of the failing run's report. If ctx is cancelled, it saves the
// best result so far, or returns ErrInterrupted if there is none. Run returns ErrNoFailure if
// the saved plan does not fail with this build.
func Run(ctx context.Context, o RunOptions) (Shrunk, error) {
	if o.Command == nil {
		o.Command = page.ReplayCommand
	}
	run, err := o.open()
	if err != nil {
		return Shrunk{}, err
	}
	simulatorAllowed := o.World == "" && o.Accept == (Acceptance{}) || worlds.IsSimulated(o.World)
	if !simulatorAllowed || run.recorded.Status != reports.Failed || !LeadsToSimulator(run.plan, run.recorded.World) {
		return o.shrinkInWorld(ctx, run)
	}
	small, err := o.shrinkInSimulator(ctx, run)
	var missed NotSimulatedError
	if o.World != "" || !errors.As(err, &missed) {
		return small, err
	}
	if o.Note != nil {
		o.Note(missed.Sentence)
	}
	run.simulation = &missed.Simulation
	return o.shrinkInWorld(ctx, run)
}

// open reads the failing run, and checks that the result can be saved.
func (o RunOptions) open() (run failedRun, err error) {
	run.plan, err = stored.ReadPlan(o.Run)
	if err != nil {
		return run, fmt.Errorf("shrink %s: %w", o.Run, err)
	}
	if run.plan.Files != nil {
		return run, fmt.Errorf("%w: a trial of a sweep has only one fault; %s repeats it", errors.ErrUnsupported, page.ReplayCommand(o.Run))
	}
	if run.plan.Demands().ChoosesFaults {
		return run, fmt.Errorf("%w: standard faults are not shrunk; %s repeats the failing one alone", errors.ErrUnsupported, page.ReplayCommand(o.Run))
	}
	run.recorded, err = stored.ReadVerdict(o.Run)
	if err != nil {
		return run, fmt.Errorf("shrink %s: %w", o.Run, err)
	}
	held, err := os.ReadDir(o.Out)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return run, fmt.Errorf("read the output directory: %w; name another with --out", err)
	}
	if len(held) > 0 {
		return run, fmt.Errorf("run directory %s: %w; name another with --out, or remove it", o.Out, campaign.ErrInUse)
	}
	run.lineage = campaign.LineageOf(run.recorded)
	run.lineage.Shrunk = true
	return run, nil
}

// shrinkInWorld shrinks a run in o.World, or else in its own world.
func (o RunOptions) shrinkInWorld(ctx context.Context, run failedRun) (Shrunk, error) {
	search, err := o.searchOf(run)
	if err != nil {
		return Shrunk{}, err
	}
	o.Want = search.Want
	if !worlds.Repeats(search.World) {
		return o.shrinkWithProcesses(ctx, run, search)
	}
	if search.Coarse {
		runs := expectedRuns(len(run.plan.Faults), search.Accept)
		o.announce(Estimate{World: search.World, OneRun: time.Duration(run.recorded.Elapsed), Runs: runs}, &search)
	}
	return o.searchAndWrite(ctx, run, search)
}

// shrinkWithProcesses does the search in a world that does not repeat.
func (o RunOptions) shrinkWithProcesses(ctx context.Context, run failedRun, search Options) (_ Shrunk, err error) {
	out, err := filepath.Abs(o.Out)
	if err != nil {
		return Shrunk{}, fmt.Errorf("resolve %s: %w", o.Out, err)
	}
	if o.Starting != nil {
		o.Starting(Estimate{World: search.World, OneRun: time.Duration(run.recorded.Elapsed), Runs: reliableRuns + 1, Within: o.Within})
	}
	kept := &keptRuns{job: job{World: search.World, Dir: out, Command: o.Command(o.Out), Program: o.Program, Lineage: run.lineage}}
	_, err = os.Lstat(out)
	kept.ownsOutput = errors.Is(err, os.ErrNotExist)
	defer kept.close()
	if worlds.Has(search.World, worlds.Images) {
		var remove func() error
		kept.job.Image, remove = compose.ShareImage(ctx)
		defer func() { err = errors.Join(err, remove()) }()
	}
	search.Oracle, search.fits, search.writeFile = kept.try, newRoom(run.plan).fits, fileWriterFor(run, search.World, out)
	if o.Within > 0 {
		search.Within, search.CPU = o.Within, 0
	}
	return o.searchAndWrite(ctx, run, search)
}

// searchOf returns the options of the search in o.World, or else in the run's own world.
func (o RunOptions) searchOf(run failedRun) (Options, error) {
	plan, recorded := run.plan, run.recorded
	search := Options{
		Plan: plan, Noise: recorded.Noise, World: cmp.Or(o.World, recorded.World),
		Want: o.Want, CPU: o.CPU, Progress: o.Progress, Oracle: Simulate,
	}
	search.Accept = cmp.Or(o.Accept, usualAcceptance(search.World))
	if err := platform.RequireWorld(search.World); err != nil {
		return search, fmt.Errorf("%w: %w", campaign.ErrWorld, err)
	}
	if search.World != recorded.World {
		if err := plan.RunsIn(search.World); err != nil {
			return search, fmt.Errorf("%w: %w", campaign.ErrWorld, err)
		}
		search.Elsewhere = true
		search.Want = run.failure(o.Want)
	}
	if !worlds.IsSimulated(search.World) {
		search.Coarse = true
		search.Oracle = Processes{World: search.World, Program: o.Program, image: o.imageFor(search)}.Try
	}
	if !search.Elsewhere && !worlds.Repeats(search.World) {
		search.Recorded = recordedTrial(o.Run)
		if _, err := campaign.Relocate(&plan, o.Run, recorded.Subject); err != nil {
			return search, fmt.Errorf("shrink %s: %w", o.Run, err)
		}
		search.Plan = campaign.OnRecordedRelease(plan, recorded)
	}
	return search, nil
}

func usualAcceptance(world string) Acceptance {
	switch {
	case worlds.IsSimulated(world):
		return Simulated()
	case worlds.Repeats(world):
		return Acceptance{Runs: 2, Hits: 1} // one failure is enough, because it repeats
	}
	return Acceptance{Runs: 3, Hits: 1} // the search measures the rate of its result
}

// searchAndWrite does the search and saves its result.
func (o RunOptions) searchAndWrite(ctx context.Context, run failedRun, search Options) (Shrunk, error) {
	result, err := Shrink(ctx, search)
	switch {
	case errors.Is(err, ErrInterrupted):
		return Shrunk{}, o.interrupted()
	case errors.Is(err, ErrOutOfTime):
		return Shrunk{}, fmt.Errorf("%w, so the smallest failing run is still %s; raise --within", err, o.Run)
	case errors.As(err, new(notRepeatedError)): // that says nothing about this build
		return Shrunk{}, err
	case errors.Is(err, ErrNoFailure) && !search.Elsewhere:
		return Shrunk{}, fmt.Errorf("%w: %s was recorded by pestle %s with status %s, but this build does not reproduce a failure",
			err, o.Run, run.recorded.Environment.Pestle, run.recorded.Status)
	case err != nil:
		return Shrunk{}, err
	}
	return o.write(ctx, run, result, search)
}

func (o RunOptions) interrupted() error {
	return fmt.Errorf("%w, so the smallest failing run is still %s", ErrInterrupted, o.Run)
}

// imageFor returns the run whose image the search's runs get, or "" if they use this machine's
// present files. The recorded image makes the original failure repeat.
func (o RunOptions) imageFor(search Options) string {
	if search.Elsewhere || !worlds.Has(search.World, worlds.Emulated) {
		return ""
	}
	return o.Run
}

// saveSmallest puts a failing run of the smallest plan into the output directory.
func (o RunOptions) saveSmallest(ctx context.Context, r Result, search Options, lineage campaign.Lineage) (campaign.Result, error) {
	if r.dir != "" {
		return moveRun(r.dir, o.Out)
	}
	final, err := campaign.Run(ctx, r.Plan, campaign.Options{
		World: search.World, Noise: r.Noise, Dir: o.Out, Command: o.Command(o.Out), Program: o.Program, Lineage: lineage,
		Replay: o.imageFor(search),
	})
	if err != nil {
		return final, err
	}
	if problem := final.Run.HarnessError; problem != "" {
		return final, fmt.Errorf("run the smallest plan again: %s", problem)
	}
	if _, same := findSymptom(final.Verdict, r.Symptom.Fingerprint); !same {
		return final, fmt.Errorf("the smallest plan did not fail when it was run again in %s", o.Out)
	}
	return final, nil
}

// write saves the result of a search in the output directory.
func (o RunOptions) write(ctx context.Context, run failedRun, r Result, search Options) (done Shrunk, err error) {
	done = Shrunk{Result: r, Report: newReport(o.Run, o.Command(o.Out), search.World, r), interrupted: ctx.Err() != nil}
	done.Report.Simulation = run.simulation
	ctx = context.WithoutCancel(ctx) // cancellation stops the search but must not lose its result
	done.Final, err = o.saveSmallest(ctx, r, search, run.lineage)
	if err != nil {
		return done, err
	}
	for i, other := range done.Others {
		if o.SkipOthers {
			done.Report.Others[i].Dir = ""
		}
		if done.Report.Others[i].Dir == "" {
			continue
		}
		dir := filepath.Join(o.Out, done.Report.Others[i].Dir)
		_, err := campaign.Run(ctx, other.Plan, campaign.Options{
			World: done.Final.Run.World, Noise: other.Noise, Dir: dir, Command: o.Command(dir), Program: o.Program, Lineage: run.lineage,
		})
		if err != nil {
			return done, fmt.Errorf("save a different failure found during the search: %w", err)
		}
	}
	if err := o.updateReports(&done, o.Want); err != nil {
		return done, err
	}
	if err := done.writeScenario(o.Out); err != nil {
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
		Worth: done.Worth, Unproven: !done.Minimal, Episodes: describeEpisodes(done.Plan),
	}
	done.Report.Told, done.Report.Timeline = story.What+" "+s.Takes(), story.Timeline()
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
	if found := done.Report.Simulation; found != nil {
		found.Smallest = s.Dir
		if err := saveSimulation(o.Run, *found); err != nil {
			return err
		}
	}
	return campaign.Retell(o.Run, s)
}
