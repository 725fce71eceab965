package campaign

import (
	"context"
	"fmt"
	"strings"

	"pestle/compose"
	"pestle/internal/worlds"
	"pestle/run/driver"
	"pestle/run/process"
	"pestle/run/vm"
	"pestle/scenarios"
)

// Preflight checks whether this machine can run a plan in a world. It starts nothing and
// writes no file.
//
// An error means that the plan cannot run here. It is one line that says what to do, and it
// matches systems.ErrMissing if a system or release is not installed. Each note is a sentence
// about a part of the plan that would be left out, such as faults that need root.
func Preflight(plan scenarios.Plan, world string) (notes []string, err error) {
	return preflight(plan, world, process.Privileged())
}

func preflight(plan scenarios.Plan, world string, privileged bool) (notes []string, err error) {
	if world == WorldSim {
		return nil, nil
	}
	if err := requirePlatform(plan, world); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrWorld, err)
	}
	if err := driver.CheckPrograms(plan); err != nil {
		return nil, err
	}
	if plan.Compose != nil {
		return compose.CheckProject(context.Background(), plan)
	}
	if worlds.Has(world, worlds.Emulated) {
		return nil, vm.Check()
	}
	if world != WorldProcess || privileged {
		return nil, nil
	}
	if c := plan.Target.Config; c != nil {
		return nil, fmt.Errorf("%w: without namespaces, the broker could reach the hosts and paths that %s names. %s", ErrWorld, c.Name(), process.HowToConfine)
	}
	var kinds []string
	for _, kind := range process.PrivilegedFaults(plan) {
		kinds = append(kinds, string(kind))
	}
	if kinds != nil {
		notes = append(notes, "these faults need root: "+strings.Join(kinds, ", ")+
			". They will be left out, so the run cannot pass. Run Pestle as root (in a container, with --privileged), or remove them from the scenario.")
	}
	return notes, nil
}
