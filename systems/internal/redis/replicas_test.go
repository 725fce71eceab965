package redis

import (
	"context"
	"errors"
	"testing"

	"pestle/systems"
	"pestle/systems/internal/systemtest"
	"pestle/systems/target"
)

func TestAReplicaWithoutItsEntriesIsSeen(t *testing.T) {
	systemtest.Diverged(t, System{Target: target.Target{Kind: "redis", Nodes: 3}.Complete()}, func(ctx context.Context, n systems.Node) error {
		return withConn(ctx, n, func(c *conn) error {
			return errors.Join(c.run(ctx, "CONFIG", "SET", "replica-read-only", "no"), c.run(ctx, "XTRIM", "orders", "MAXLEN", 0))
		})
	})
}
