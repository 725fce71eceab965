package systems

import (
	"context"

	"pestle/systems/target"
)

// Shared is a System that supports neighbours: background clients that use the brokers
// alongside the workload.
type Shared interface {
	// Settle sets up the background clients and publishes their initial messages. All nodes
	// must be healthy. It fails only if ctx is done.
	Settle(ctx context.Context, nodes []Node, who target.Neighbours) (Neighbours, error)
}

// Neighbours are background clients that share the brokers with the workload. No fault
// targets them, and their operations are not recorded in the history.
type Neighbours interface {
	// Disturb starts the background clients' recurring traffic, which runs until ctx is
	// done.
	Disturb(ctx context.Context)

	// Complaints checks that the nodes kept their guarantees to the background clients, and
	// returns a description of each violation. The last argument lists the nodes that were
	// replaced during the run.
	Complaints(ctx context.Context, nodes, replaced []Node) []string
}

// Surging is implemented by Neighbours whose load comes in bursts between quiet windows.
type Surging interface {
	// Surge starts a burst without waiting for it. The burst ends at the latest when ctx is
	// done.
	Surge(ctx context.Context, nodes []Node)
}
