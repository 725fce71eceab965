package systems

import (
	"context"
	"time"
)

// Discoverable is a System whose consumers can ask a directory which brokers to connect to.
// The scenario key workload.discovery needs such a system.
type Discoverable interface {
	// Directories returns the directories of a run, given the value of workload.discovery and
	// all of its nodes.
	Directories(discovery string, nodes []Node) []Directory

	// List returns the client addresses of the brokers that a directory knows.
	List(ctx context.Context, d Directory, topic string) ([]string, error)
}

// Directory is a server that lists brokers, with the time limits that it promises. A limit of
// 0 is not promised.
type Directory struct {
	Node // the broker that serves the directory, or just the name and Call address of a companion

	Join   time.Duration // from when a broker is ready until it is listed
	Exited time.Duration // from when a broker is told to exit until it is not listed
	Silent time.Duration // from when a broker freezes or loses power until it is not listed
	Reach  time.Duration // from when a broker is listed until Pestle's own consumers try to connect to it
}
