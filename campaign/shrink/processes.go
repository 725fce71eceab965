package shrink

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"pestle/campaign"
	"pestle/history"
	"pestle/history/stream"
	"pestle/scenarios"
)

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
	return runCandidate(ctx, plan, campaign.Options{
		World: p.World, Noise: noise, Dir: dir, Command: "pestle shrink", Program: p.Program, Replay: p.image,
	})
}

// runCandidate runs a plan in a run directory. An interrupted run is an error, because it shows
// neither that the plan passes nor how it fails.
func runCandidate(ctx context.Context, plan scenarios.Plan, o campaign.Options) (Trial, error) {
	if ctx.Err() != nil {
		return Trial{}, ctx.Err()
	}
	result, err := campaign.Run(ctx, plan, o)
	return trialOf(ctx, o.Dir, result, err)
}

// trialOf returns the outcome of a candidate's run.
func trialOf(ctx context.Context, dir string, result campaign.Result, err error) (Trial, error) {
	switch {
	case err != nil:
		return Trial{}, err
	case result.Run.Partial && ctx.Err() != nil:
		return Trial{}, ctx.Err()
	case result.Run.HarnessError != "":
		return Trial{}, errors.New(result.Run.HarnessError)
	}
	return readTrial(dir, result)
}

// candidatesName is the folder in the output directory that holds runs until the search ends.
const candidatesName = "candidates"

// keptRuns runs candidates in a world that does not repeat, and keeps the failing ones. The best
// run becomes the result, so nothing has to fail once more after an interruption.
type keptRuns struct {
	job  job          // that of the result; Dir is the output directory
	made atomic.Int64 // the number of runs so far

	ownsOutput bool // the output directory did not exist before the search
}

// try is an Oracle that is safe for concurrent use.
func (k *keptRuns) try(ctx context.Context, plan scenarios.Plan, _ uint64) (Trial, error) {
	j := k.job
	j.Secrets = plan.Secrets
	j.Plan, j.Dir = plan.Canonical(), filepath.Join(j.Dir, candidatesName, fmt.Sprint(k.made.Add(1)), filepath.Base(j.Dir))
	result, err := j.run(ctx)
	trial, err := trialOf(ctx, j.Dir, result, err)
	if err != nil || len(Symptoms(trial.Verdict)) == 0 {
		return trial, errors.Join(err, os.RemoveAll(j.Dir))
	}
	trial.dir = j.Dir
	return trial, nil
}

// close removes the candidates, and the output directory if it has no result.
func (k *keptRuns) close() {
	_ = os.RemoveAll(filepath.Join(k.job.Dir, candidatesName)) // best effort: the result is complete without it
	if k.ownsOutput {
		_ = os.Remove(k.job.Dir) // fails unless it is empty
	}
}

// moveRun moves the files of a run into another directory, and returns its result.
func moveRun(from, to string) (campaign.Result, error) {
	entries, err := os.ReadDir(from)
	for _, e := range entries {
		err = errors.Join(err, os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())))
	}
	if err != nil {
		return campaign.Result{}, fmt.Errorf("save the smallest run: %w", err)
	}
	saved, err := campaign.OpenSaved(to)
	return saved.Result, err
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
	watch := watchWithSuspects()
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
