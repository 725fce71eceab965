package redis

import (
	"context"
	"time"

	"pestle/internal/wait"
	"pestle/systems"
)

var (
	_ systems.Maintainer     = System{}
	_ systems.LeaseShortener = System{}
)

// ShortestLease implements systems.LeaseShortener.
func (System) ShortestLease() time.Duration { return 50 * time.Millisecond }

// Chores implements systems.Maintainer. A stream has no settings to update.
func (System) Chores() []string {
	return []string{systems.ChoreCompact, systems.ChoreErase, systems.ChoreTrim, systems.ChorePurge, systems.ChoreDelete}
}

// Maintain implements systems.Maintainer.
func (System) Maintain(ctx context.Context, n systems.Node, chore systems.Chore) error {
	return withConn(ctx, n, func(c *conn) error {
		switch chore.Kind {
		case systems.ChoreErase:
			return c.run(ctx, "XDEL", chore.Topic, chore.Position)
		case systems.ChoreTrim:
			return c.run(ctx, "XTRIM", chore.Topic, "MINID", "=", chore.Position)
		case systems.ChorePurge:
			return c.run(ctx, "XTRIM", chore.Topic, "MAXLEN", "=", 0)
		case systems.ChoreDelete:
			return c.run(ctx, "DEL", chore.Topic)
		}
		return rewriteLog(ctx, c)
	})
}

// rewriteLog has the append-only file rewritten, and waits for the end of that.
func rewriteLog(ctx context.Context, c *conn) error {
	const pollEvery = 5 * time.Millisecond
	if err := c.run(ctx, "BGREWRITEAOF"); err != nil {
		return err
	}
	for wait.Sleep(ctx, pollEvery) {
		info, err := infoOf(c.do(ctx, "INFO", "persistence"))
		if err != nil || info["aof_rewrite_in_progress"] == "0" {
			return err
		}
	}
	return ctx.Err()
}
