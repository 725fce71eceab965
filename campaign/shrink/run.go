package shrink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"pestle/campaign"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/platform"
	"pestle/reports"
	"pestle/reports/page"
	"pestle/run/driver"
	"pestle/scenarios"
)

// RunOptions say which saved run to shrink, and where to.
type RunOptions struct {
	Run     string // run directory of a run that fails
	Out     string // run directory of the result; must not exist, or be empty
	Program string // process: Pestle's own binary
	// World is where the failure is looked for; "": where the run was. In another
	// one its plan may need several noises to fail, or fail of something else.
	World string

	Want   Fingerprint // of the failure; zero: that of the earliest violation
	Accept Acceptance  // zero: Simulated in sim, and elsewhere 2 of 3 runs
	CPU    time.Duration

	// Command gives the line that repeats the run of a directory, for the
	// reports; nil: pestle replay and the directory.
	Command  func(dir string) string
	Progress func(Progress)
}

// Shrunk is a run directory with the shortest story of a failure.
type Shrunk struct {
	Result
	Report   Report
	Final    campaign.Result  // of the run in the directory
	Smallest reports.Smallest // as the report of the run that was shrunk has it
}

// Run shrinks a saved run, whose report begins with the smallest one then. What it
// writes into Out is a run directory like any other, with shrink.json and the run
// directories of the other failures met on the way; a run that fails is in it, which
// outside sim may take some tries. The error is ErrNoFailure when the run does not fail any more.
func Run(ctx context.Context, o RunOptions) (Shrunk, error) {
	if o.Command == nil {
		o.Command = page.ReplayCommand
	}
	plan, err := scenarios.ReadPlan(filepath.Join(o.Run, driver.PlanName))
	if err != nil {
		return Shrunk{}, fmt.Errorf("shrink %s: %w", o.Run, err)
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
	if search.World != campaign.WorldSim {
		search.Coarse = true
		search.Oracle = Processes{World: search.World, Program: o.Program}.Try
	}
	if o.Accept == (Acceptance{}) {
		search.Accept = Simulated()
		if search.Coarse {
			search.Accept = Acceptance{Runs: 3, Hits: 2}
		}
	}
	result, err := Shrink(ctx, search)
	if errors.Is(err, ErrNoFailure) && !search.Elsewhere {
		return Shrunk{}, fmt.Errorf("%w: %s was recorded with pestle %s, status %s; this build runs it without that failure", err, o.Run, recorded.Environment.Pestle, recorded.Status)
	}
	if err != nil {
		return Shrunk{}, err
	}
	lineage := campaign.LineageOf(o.Run, recorded)
	lineage.Shrunk = true
	return o.write(ctx, result, search, lineage)
}

// write carries the smallest plan out once more, into its run directory.
func (o RunOptions) write(ctx context.Context, r Result, search Options, lineage campaign.Lineage) (Shrunk, error) {
	ctx = context.WithoutCancel(ctx) // an end asked for ends the search, not what is kept of it
	done := Shrunk{Result: r, Report: newReport(o.Run, o.Command(o.Out), search.World, r)}
	var err error
	for range search.Accept.Runs {
		done.Final, err = campaign.Run(ctx, r.Plan, campaign.Options{
			World: search.World, Noise: r.Noise, Dir: o.Out, Command: done.Report.Command, Program: o.Program, Lineage: lineage,
		})
		if err != nil {
			return done, err
		}
		if done.Final.Outcome == reports.Failed || search.World == campaign.WorldSim {
			break
		}
		if err := os.RemoveAll(o.Out); err != nil {
			return done, fmt.Errorf("remove a run that did not fail: %w", err)
		}
	}
	if _, same := shows(done.Final.Verdict, r.Symptom.Fingerprint); !same {
		return done, fmt.Errorf("the smallest plan does not fail when it is run once more: it is in %s, or else was run %d times", o.Out, search.Accept.Runs)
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
			return done, fmt.Errorf("keep another failure met on the way: %w", err)
		}
	}
	if err := o.tell(&done, search.Want); err != nil {
		return done, err
	}
	if err := os.WriteFile(filepath.Join(o.Out, SequenceName), []byte(done.sequence()), 0o644); err != nil {
		return done, fmt.Errorf("write the steps of the smallest run: %w", err)
	}
	return done, done.Report.write(o.Out)
}

// tell puts the story of the smallest run in front of both reports.
func (o RunOptions) tell(done *Shrunk, want Fingerprint) error {
	events, err := stream.ReadDir(o.Out)
	if err != nil {
		return err
	}
	story, _ := reports.NewStory(done.Final.Run, done.Final.Verdict, events)
	s := reports.Smallest{
		Story: story, Command: done.Report.Command,
		Faults: done.After.Faults, Messages: done.After.Messages, WasFaults: done.Before.Faults, WasMessages: done.Before.Messages,
		Worth: done.Worth,
	}
	done.Report.Told, done.Report.Timeline = story.What+" "+s.Takes(), story.Timeline()
	if len(story.IDs) > 0 && done.TraceHash != "" {
		s.Command += " --message " + page.Quoted(story.IDs[0])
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
		return fmt.Errorf("lead from %s to %s: %w", o.Run, o.Out, err)
	}
	done.Smallest = s
	return campaign.Retell(o.Run, s)
}

// Processes is the Oracle of the worlds of real processes.
type Processes struct {
	World   string // campaign.WorldProcess or campaign.WorldDocker
	Program string // Pestle's own binary
}

// Try carries a plan out in a run directory that is gone afterwards.
func (p Processes) Try(ctx context.Context, plan scenarios.Plan, noise uint64) (Trial, error) {
	dir, err := os.MkdirTemp("", "pestle-shrink-")
	if err != nil {
		return Trial{}, fmt.Errorf("make a directory for a candidate: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }() // a directory of the system's temporary folder
	result, err := campaign.Run(ctx, plan, campaign.Options{
		World: p.World, Noise: noise, Dir: dir, Command: "pestle shrink", Program: p.Program,
	})
	if err != nil {
		return Trial{}, err
	}
	if result.Run.HarnessError != "" {
		return Trial{}, errors.New(result.Run.HarnessError)
	}
	var events []history.Event
	if events, err = stream.ReadDir(dir); err != nil {
		return Trial{}, err
	}
	var watch Watch
	for _, e := range events {
		watch.Observe(e)
	}
	return watch.Trial(result.Verdict, result.Run.FaultLog, ""), nil
}
