package campaign

import (
	"context"
	"path/filepath"

	"pestle/checker"
	"pestle/compose"
	"pestle/internal/worlds"
	"pestle/run/driver"
	"pestle/run/process"
	"pestle/scenarios"
)

// runner runs a plan in one world, and passes each event of its history to the checker.
type runner func(context.Context, scenarios.Plan, Options, *checker.Checker) (worldResult, error)

// runners has the runner of each world that package worlds describes.
var runners = map[string]runner{
	worlds.Sim: runSim,
	worlds.Process: func(ctx context.Context, plan scenarios.Plan, o Options, check *checker.Checker) (worldResult, error) {
		return runHosted(ctx, process.NewHost(o.Program), plan, o, check)
	},
	worlds.Docker: func(ctx context.Context, plan scenarios.Plan, o Options, check *checker.Checker) (worldResult, error) {
		return runHosted(ctx, compose.New(compose.Options{Progress: o.Line}), plan, o, check)
	},
	worlds.VM: runEmulated,
}

// runHosted runs the plan with real processes on the host.
func runHosted(ctx context.Context, host driver.Host, plan scenarios.Plan, o Options, check *checker.Checker) (worldResult, error) {
	dir, err := filepath.Abs(o.Dir) // the user's programs run in other working directories
	if err != nil {
		return worldResult{}, err
	}
	outcome, err := driver.Run(ctx, driver.Options{
		Plan: plan, Dir: dir, Host: host, Progress: o.Progress, Sink: check.Observe, Overdue: check.Overdue, Broken: check.Broken,
		SideTopics: plan.SideTopicsIn(o.World),
	})
	return worldResult{
		target: outcome.TargetVersion, faults: outcome.Faults,
		leftOut: outcome.LeftOut, interrupted: outcome.Interrupted,
	}, err
}
