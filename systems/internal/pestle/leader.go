package pestle

import (
	"context"
	"strconv"

	"pestle/systems"
	"pestle/systems/internal/web"
)

var _ systems.LeaderMover = System{}

// MoveLeader implements systems.LeaderMover.
func (System) MoveLeader(ctx context.Context, to systems.Node, _ string, _ []string) error {
	return web.Post(ctx, to, "/cluster/transfer", map[string]string{"node": strconv.Itoa(to.Number), "group": "all"})
}
