package systems

import "context"

// InMemory is a System whose nodes keep their whole backlog in memory. Its target.Kind sets BacklogInMemory.
type InMemory interface {
	// ReadMemory asks a node about its memory and a topic. It changes nothing.
	ReadMemory(ctx context.Context, n Node, topic string) (Memory, error)

	// SetMemoryLimit changes Memory.Limit of a node, until its next start.
	SetMemoryLimit(ctx context.Context, n Node, bytes int64) error
}

// Memory is what a node reports about its memory. The counts begin at the node's start.
type Memory struct {
	Limit, Used int64 // in bytes; a Limit of 0 means none
	Evicted     int64 // the number of objects of any kind that it has deleted to free memory
	Refused     int64 // the number of writes that it has refused at the limit
	Messages    int64 // the number in the topic, from which nothing but an eviction removes any

	Setting string // the name of the setting that has the limit
	AtLimit string // the behaviour at the limit, such as "refuses publishes"
	Remedy  string // a sentence that says how to keep it below its container's limit
}
