package campaign

import (
	"context"
	"path/filepath"

	"pestle/checker"
	"pestle/compose"
	"pestle/run/driver"
	"pestle/run/process"
	"pestle/scenarios"
)

// runHosted runs the plan with real processes or containers.
func runHosted(ctx context.Context, plan scenarios.Plan, o Options, check *checker.Checker) (worldResult, error) {
	dir, err := filepath.Abs(o.Dir) // the user's programs run in other working directories
	if err != nil {
		return worldResult{}, err
	}
	outcome, err := driver.Run(ctx, driver.Options{
		Plan: plan, Dir: dir, Host: hostOf(o), Progress: o.Progress, Sink: check.Observe, SideTopics: plan.SideTopicsIn(o.World),
	})
	return worldResult{
		target: outcome.TargetVersion, faults: outcome.Faults,
		leftOut: outcome.LeftOut, interrupted: outcome.Interrupted,
	}, err
}

// hostOf returns the host that runs the processes: Docker or the local machine.
func hostOf(o Options) driver.Host {
	if o.World == WorldDocker {
		return compose.New(compose.Options{Progress: o.Line})
	}
	return process.NewHost(o.Program)
}
