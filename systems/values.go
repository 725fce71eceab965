package systems

import "context"

// ValueStore is a System that can keep only the last value of each key, as a compacted topic or
// a key-value bucket does. A store has one log, which all its replicas apply in order. The
// capability target.Values needs such a system. Each method makes one attempt.
type ValueStore interface {
	// CreateStore creates a store that is replicated like the workload's topic. It succeeds if
	// the store exists.
	CreateStore(ctx context.Context, n Node, store string) error

	// WritesConditionally reports whether WriteValue supports ValueWrite.IfAt.
	WritesConditionally() bool

	// WriteValue makes a write through the node n, and returns its position in the log. The
	// error is ErrRefused only if the write is not stored and never will be.
	WriteValue(ctx context.Context, n Node, store string, w ValueWrite) (position int64, err error)

	// StoreReplicas returns those of the members that should have a replica of the store.
	StoreReplicas(ctx context.Context, members []Node, store string) ([]Node, error)

	// ReadValues returns the last record of each key in the node's own replica.
	ReadValues(ctx context.Context, n Node, store string) (map[string]StoredValue, error)
}

// ValueWrite sets or deletes a key.
type ValueWrite struct {
	Key   string
	Value []byte // nil deletes the key
	IfAt  int64  // if not 0, the write must be refused unless the key was last written at this position
}

// StoredValue is the last record of a key.
type StoredValue struct {
	Value    []byte // empty for the record of a deletion
	Position int64
}
