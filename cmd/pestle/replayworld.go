package main

import (
	"context"
	"fmt"
	"strings"

	"pestle/campaign"
	"pestle/campaign/shrink"
	"pestle/internal/worlds"
	"pestle/reports"
	"pestle/scenarios"
)

// inWorld returns the record of a saved run for its replay in another world. It lacks the hashes,
// which only a run in the recorded world can match. For the simulator, it sets the scheduler seed with
// which the failure showed there, and lets the plan go on after a broken invariant.
func inWorld(ctx context.Context, world string, plan *scenarios.Plan, run string, recorded reports.VerdictFile) (reports.VerdictFile, error) {
	if !worlds.Exists(world) {
		return recorded, fmt.Errorf("--world %s: must be one of %s", world, strings.Join(worlds.Names(), ", "))
	}
	if err := plan.RunsIn(world); err != nil {
		return recorded, fmt.Errorf("--world %s: the plan of %s cannot run there: %w", world, run, err)
	}
	recorded.World = world
	recorded.TraceHash = ""
	recorded.VM = nil
	recorded.Noise = 0
	if worlds.IsSimulated(world) {
		recorded.Noise = simulationOf(run).Noise
		trial, _ := shrink.Simulate(ctx, *plan, recorded.Noise) // the replay reports any error
		plan.Simulation.PastInvariants = plan.Simulation.PastInvariants || trial.BreaksInvariant()
	}
	return recorded, nil
}

// simulationOf returns what the simulator has shown of a run's failure, or the zero value. A replay
// needs only the plan, so the run's other files may be unreadable.
func simulationOf(run string) reports.Simulation {
	saved, err := campaign.OpenSaved(run)
	if err != nil || saved.Run.Simulation == nil {
		return reports.Simulation{}
	}
	return *saved.Run.Simulation
}
