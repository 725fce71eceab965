package systems

import "context"

// Keeper is a System that retains messages after consumers finish them, so that the harness
// can read acknowledged messages back.
type Keeper interface {
	// Kept reads a topic from start to end and passes the ID and position (such as the
	// offset) of every message to the callback. A nil error means that the whole topic was
	// read.
	Kept(ctx context.Context, nodes []Node, topic string, each func(id, position string)) error
}
