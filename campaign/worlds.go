package campaign

import (
	"context"
	"errors"
	"path/filepath"

	"pestle/checker"
	"pestle/compose"
	"pestle/history/stream"
	"pestle/internal/gap"
	"pestle/internal/platform"
	"pestle/internal/secret"
	"pestle/internal/worlds"
	"pestle/run/driver"
	"pestle/scenarios"
)

// runner runs a plan in one world, and passes each event of its history to the checker.
type runner func(context.Context, scenarios.Plan, Options, *checker.Checker) (worldResult, error)

// runners has the runner of each world that package worlds describes.
var runners = map[string]runner{
	worlds.Sim:     runSim,
	worlds.Process: runInProcesses,
	worlds.Docker:  runInDocker,
	worlds.VM:      runEmulated,
}

// runHosted runs the plan with real processes on the host, in real time. unskipped is a clause that
// says why, for a plan that skips time.
func runHosted(ctx context.Context, host driver.Host, unskipped string, plan scenarios.Plan, o Options, check *checker.Checker) (worldResult, error) {
	dir, err := filepath.Abs(o.Dir) // the user's programs run in other working directories
	if err != nil {
		return worldResult{}, err
	}
	options := Judged(check, o.World)
	options.Plan = plan
	options.Dir = dir
	options.Host = host
	options.Progress = o.Progress
	options.SideTopics = plan.SideTopicsIn(o.World)
	options.Unskipped = unskipped
	outcome, err := driver.Run(ctx, options)
	return resultOf(outcome), err
}

func resultOf(outcome driver.Outcome) worldResult {
	how := worldResult{target: outcome.TargetVersion, faults: outcome.Faults, skipped: outcome.Gaps, notes: outcome.Notes, interrupted: outcome.Interrupted, setup: outcome.Setup, remedies: outcome.Remedies}
	if how.skipped == nil {
		how.skipped = gap.Skips(outcome.LeftOut)
	}
	return how
}

// runInDocker runs the plan in containers. If it can, it puts the harness into one too, and checks
// the history that comes back.
func runInDocker(ctx context.Context, plan scenarios.Plan, o Options, check *checker.Checker) (worldResult, error) {
	options := compose.Options{Progress: o.Line}
	if !compose.Launchable(plan) {
		return runHosted(ctx, compose.New(options), "", plan, o, check)
	}
	var secrets []secret.Known
	launch := compose.Launch{Options: options, Plan: plan, Dir: o.Dir, Version: release, Phase: o.Progress}
	launch.Learned = func(known []secret.Known) { secrets = known }
	outcome, complete, err := launch.Run(ctx)
	if complete {
		err = errors.Join(err, adoptTwin(plan, o, outcome.Setup, check), checkSaved(o.Dir, check))
	}
	how := resultOf(outcome)
	how.secrets = secrets
	return how, err
}

// checkSaved passes the history in a run directory to the checker. A run that never began has none.
func checkSaved(dir string, check *checker.Checker) error {
	if err := stream.Walk(dir, check.Observe); !errors.Is(err, stream.ErrNone) {
		return err
	}
	return nil
}

// requirePlatform returns an error if this operating system cannot run the plan in the world.
func requirePlatform(plan scenarios.Plan, world string) error {
	if worlds.Has(world, worlds.Images) && !compose.Launchable(plan) {
		return platform.RequireLinux("a broker that is installed on this machine", "set target.image")
	}
	return platform.RequireWorld(world)
}
