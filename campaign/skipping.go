package campaign

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"pestle/checker"
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/run/process"
	"pestle/scenarios"
)

// This file runs a plan of the process world on a clock that skips idle time.

// runInProcesses runs the plan with processes of this machine.
func runInProcesses(ctx context.Context, plan scenarios.Plan, o Options, check *checker.Checker) (worldResult, error) {
	inRealTime := func(why string) (worldResult, error) {
		return runHosted(ctx, process.NewHost(o.Program), why, plan, o, check)
	}
	switch {
	case plan.Files != nil:
		return runFileTrial(ctx, plan, o, check)
	case !plan.Demands().SkipsTime:
		return inRealTime("")
	case len(plan.Target.Running) > 0:
		return inRealTime("the brokers of target.running are outside the run")
	case driver.CheckPrograms(plan) != nil: // the run fails with that error, whose type a process could not pass on
		return inRealTime("")
	}
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return worldResult{}, err
	}
	outcome, complete, err := process.RunOnClock(ctx, o.Program, dir, o.Progress)
	switch {
	case errors.Is(err, process.ErrNoClock):
		return inRealTime(oneLine(err))
	case outcome.Privileged != "" && err != nil:
		if err := clearRun(dir); err != nil {
			return worldResult{}, err
		}
		return inRealTime(outcome.Privileged + " needs privileges that a traced program cannot gain")
	case complete:
		err = errors.Join(err, adoptTwin(plan, o, outcome.Setup, check), checkSaved(dir, check))
	}
	return resultOf(outcome), err
}

// clearRun removes all of a run but its plan and secrets.
func clearRun(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if entry.Name() != rundir.PlanName && entry.Name() != rundir.SecretsName {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, entry.Name())))
		}
	}
	if err != nil {
		return fmt.Errorf("empty the run directory, to start again: %w", err)
	}
	return nil
}
