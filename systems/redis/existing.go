package redis

import (
	"context"

	"github.com/redis/go-redis/v9"

	"pestle/systems"
	"pestle/systems/internal/existing"
)

// unusableStream reports whether err says that a key is no stream that the user may use.
func unusableStream(err error) bool {
	return hasCode(err, "NOPERM", "WRONGTYPE", "The XGROUP subcommand requires the key")
}

// Join implements existing.Host.
func (System) Join(ctx context.Context, n systems.Node, topic, channel string) error {
	err := withClient(n, func(c *redis.Client) error { return c.XGroupCreate(ctx, topic, channel, "$").Err() })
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
	if err := withClient(n, func(c *redis.Client) error { return c.XGroupDestroy(ctx, topic, channel).Err() }); !unusableStream(err) {
		return err
	}
	return nil
}
