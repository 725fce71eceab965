package compose

import (
	"context"

	"pestle/run/driver"
)

// containedHost runs Pestle's own broker, with the harness in a container. The launcher has created
// what the containers share, and removes everything afterwards.
type containedHost struct {
	*podGroup
	*meters
}

var _ driver.Host = containedHost{}

// Prepare creates the containers, and starts their agents.
func (h containedHost) Prepare(ctx context.Context, l driver.Layout) error {
	return h.prepareWith(ctx, l, h.makePods)
}

// Pid returns 0, because the harness sees no other container's processes.
func (h containedHost) Pid(context.Context, string) int { return 0 }

// Close ends all processes. The launcher removes their containers.
func (h containedHost) Close() error { return h.killAll() }
