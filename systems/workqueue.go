package systems

import (
	"context"
	"time"
)

// WorkQueue is a System that can be configured to remove a message once it is finished, and
// whose stored messages can be listed. After the drain, such a topic must be empty.
type WorkQueue interface {
	// RemovalTime returns how long the system may take to remove a finished message, or 0
	// if it keeps finished messages in this configuration.
	RemovalTime() time.Duration

	// Leftovers returns the messages that the topic still stores although no channel has a
	// backlog. It returns an error if a channel has one, or if the state is unknown.
	Leftovers(ctx context.Context, nodes []Node, topic string) ([]Leftover, error)
}

// Leftover is a message that a work queue still stores.
type Leftover struct {
	ID, Position string
	Place        string // where the message is, for the report, such as "stream orders"
}
