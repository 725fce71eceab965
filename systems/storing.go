package systems

import "context"

// Storing is a System that can report how much a node still has to store.
type Storing interface {
	// StoredMessages returns an upper bound on the unfinished messages of all topics that a
	// node holds.
	StoredMessages(ctx context.Context, n Node) (int64, error)
}
