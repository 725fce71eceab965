package systems

import "context"

// Relaying is a System in which any node delivers the messages of a partition's leader, so
// that consumers do not notice a leader change.
type Relaying interface {
	// Leads returns the groups of a topic that a node leads, or nothing if the node does not
	// respond.
	Leads(ctx context.Context, n Node, topic string) []Leadership
}

// Leadership is one term of office in a replication group.
type Leadership struct {
	Group uint32
	Term  uint64
}
