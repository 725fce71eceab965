package systems

import (
	"context"

	"pestle/systems/target"
)

// Shared is a System that can be given other users beside the workload.
type Shared interface {
	// Settle has them publish what they publish once, at nodes that are all well. The
	// error is that of ctx.
	Settle(ctx context.Context, nodes []Node, who target.Neighbours) (Neighbours, error)
}

// Neighbours are the other users. No fault is meant for them, and they have no history.
type Neighbours interface {
	// Disturb begins what they do again and again, until ctx ends.
	Disturb(ctx context.Context)

	// Complaints asks the nodes, and says what the neighbours were promised and have not
	// got, in clauses. Replaced are the nodes whose place another one has.
	Complaints(ctx context.Context, nodes, replaced []Node) []string
}
