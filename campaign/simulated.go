package campaign

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/rundir"
	"pestle/scenarios"
	"pestle/sim"
)

// Simulate runs a plan in simulation and checks its history, without writing any file. It
// returns the checker, which holds the verdict, even if the run ends with an error.
// options.Sink, if set, sees each event before the checker does. If ctx is cancelled, the
// error wraps its cause.
func Simulate(ctx context.Context, options sim.Options) (sim.Result, *checker.Checker, error) {
	check := checker.New(Config(options.Plan, WorldSim))
	result, err := simulateInto(ctx, options, check)
	return result, check, err
}

// simulateInto runs a simulation and passes its history to check.
func simulateInto(ctx context.Context, options sim.Options, check *checker.Checker) (sim.Result, error) {
	observe, events := options.Sink, 0
	options.Sink = func(e *history.Event) error {
		if events++; events%1024 == 0 && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if observe != nil {
			if err := observe(e); err != nil {
				return err
			}
		}
		return check.Observe(e)
	}
	return sim.Run(options)
}

// runSim runs the plan in simulation and writes the same history, state and log files that
// real processes would.
func runSim(ctx context.Context, plan scenarios.Plan, o Options, check *checker.Checker) (worldResult, error) {
	histories, err := createHistoryFiles(o.Dir, scenarios.Streams(plan))
	if err != nil {
		return worldResult{}, err
	}
	progress := newSimulatedProgress(plan, o.Progress)
	sink := func(e *history.Event) error {
		progress.observe(e)
		return histories.write(e)
	}
	result, err := simulateInto(ctx, sim.Options{
		Plan: plan, Noise: o.Noise, Until: o.Until, Log: o.Log, Observe: o.Observe, Sink: sink, DiscardHistories: true,
	}, check)
	interrupted := ctx.Err() != nil && errors.Is(err, context.Cause(ctx))
	if interrupted {
		err = nil
	}
	how := worldResult{
		target: "simulated, this build", faults: result.Faults,
		interrupted: result.Partial || interrupted,
		traceHash:   formatTraceHash(result.TraceHash),
	}
	return how, errors.Join(err, histories.complete(o.Dir), writeStatesAndLogs(o.Dir, result))
}

// writeStatesAndLogs writes the state and log files of a simulated run.
func writeStatesAndLogs(dir string, result sim.Result) error {
	for _, s := range result.States {
		if err := writeFile(rundir.State(dir, s.Name), s.Content); err != nil {
			return err
		}
	}
	for _, s := range result.Logs {
		if err := writeFile(rundir.Log(dir, s.Name), s.Content); err != nil {
			return err
		}
	}
	return nil
}

// writeFile writes a file of a run directory, creating its parent directory if necessary.
func writeFile(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("create the run directory: %w", err)
	}
	if err := os.WriteFile(path, content, 0o644); err != nil {
		return fmt.Errorf("save the simulated run: %w", err)
	}
	return nil
}
