package systems

import (
	"context"

	"pestle/systems/target"
)

// Shared is a System that supports neighbours: background clients that use the brokers
// alongside the workload.
type Shared interface {
	// Settle sets up the neighbours and publishes their initial messages. All nodes must be
	// healthy. It fails only if ctx is done.
	Settle(ctx context.Context, nodes []Node, who target.Neighbours) (Neighbours, error)
}

// Neighbours are background clients that share the brokers with the workload. No fault
// targets them, and their operations are not recorded in the history.
type Neighbours interface {
	// Disturb starts the neighbours' recurring traffic, which runs until ctx is done.
	Disturb(ctx context.Context)

	// Complaints queries the nodes and returns one clause for each guarantee to the
	// neighbours that was violated. replaced lists the nodes that spares have replaced.
	Complaints(ctx context.Context, nodes, replaced []Node) []string
}
