package redis

import (
	"context"

	"pestle/systems"
	"pestle/systems/internal/existing"
)

// unusableStream reports whether err says that a key is no stream that the user may use.
func unusableStream(err error) bool {
	return hasCode(err, "NOPERM", "WRONGTYPE", "The XGROUP subcommand requires the key")
}

// Join implements existing.Host.
func (System) Join(ctx context.Context, n systems.Node, topic, channel string) error {
	err := withConn(ctx, n, func(c *conn) error { return c.run(ctx, "XGROUP", "CREATE", topic, channel, "$") })
	switch {
	case hasCode(err, "BUSYGROUP"):
		return nil
	case unusableStream(err):
		return existing.Unusable(topic, err)
	}
	return err
}

// Leave implements systems.Leaver.
func (System) Leave(ctx context.Context, n systems.Node, topic, channel string) error {
	if err := withConn(ctx, n, func(c *conn) error { return c.run(ctx, "XGROUP", "DESTROY", topic, channel) }); !unusableStream(err) {
		return err
	}
	return nil
}
