package systems

import (
	"context"
	"errors"

	"pestle/systems/target"
)

// Reconfigurable is a System whose cluster an operator can change while it is in use. A
// system must implement it to support adding and removing nodes, raising the feature level,
// or moving leadership off a node before a restart or removal.
type Reconfigurable interface {
	// RequestChange asks the node n for a change, and returns nil once the cluster has
	// accepted it. Repeating a request must be harmless. After an error the harness asks
	// the next node, unless the error is ErrUnsupported.
	RequestChange(ctx context.Context, n Node, c Change) error

	// ChangeComplete reports whether an accepted change is complete. A removed node may be
	// stopped from then on. nodes includes the nodes that c names.
	ChangeComplete(ctx context.Context, nodes []Node, c Change) bool
}

// Change is a change to a running cluster.
type Change struct {
	Kind target.Change
	Node Node // the member that is removed or replaced, or whose leadership is barred or allowed again
	New  Node // the new, already running node that is added or that replaces Node
}

// ErrUnsupported means that the release under test does not have the requested operation.
var ErrUnsupported = errors.New("this release does not support the operation")
