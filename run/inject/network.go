package inject

import (
	"context"

	"pestle/faults"
	"pestle/faults/agent"
	"pestle/run/driver"
)

// Network injects network faults through the agents that run in the processes' network
// namespaces.
type Network struct{ Agents agent.Network }

// Inject implements Injector.
func (n Network) Inject(ctx context.Context, f faults.Fault, seed uint64) (Effect, error) {
	return fromAgents(n.Agents.Impose(ctx, f, seed))
}

// Sample implements Injector.
func (n Network) Sample(ctx context.Context, f faults.Fault) (Effect, error) {
	return fromAgents(n.Agents.Look(ctx, f))
}

// Heal implements Injector.
func (n Network) Heal(ctx context.Context, f faults.Fault) (Effect, error) {
	return fromAgents(n.Agents.Lift(ctx, f))
}

func fromAgents(e agent.Effect, err error) (Effect, error) {
	return Effect{On: driver.Links(e.Links), Evidence: e.Evidence, Received: e.Received}, err
}
