package redis

import (
	"context"
	"errors"
	"slices"

	"pestle/systems"
)

var _ systems.Inventory = System{}

// markerGroup is an unused consumer group that Create adds to each stream. A consumer that
// recreates a missing stream does not add it, so its absence shows that the original stream
// was lost.
const markerGroup = "none"

// markerConsumer is an unused member of each group that a consumer found missing and created.
const markerConsumer = "created-by-a-consumer"

// Missing implements systems.Inventory.
func (System) Missing(ctx context.Context, n systems.Node, topic, channel string) (evidence string, err error) {
	err = withConn(ctx, n, func(c *conn) error {
		role, err := roleOf(ctx, c)
		if err != nil {
			return err
		}
		if role["role"] != primary && role["master_link_status"] != "up" {
			return errors.New("the replica is not in sync")
		}
		groups, err := groupsOf(c.do(ctx, "XINFO", "GROUPS", topic))
		has := func(name string) bool {
			return slices.ContainsFunc(groups, func(g group) bool { return g.Name == name })
		}
		switch {
		case hasCode(err, "no such key"):
			evidence = "the stream does not exist"
		case err != nil:
			return err
		case channel == "" && !has(markerGroup):
			evidence = "the stream was lost and then created again by a consumer"
		case channel != "" && !has(channel):
			evidence = "the consumer group does not exist"
		case channel != "":
			members, err := consumersOf(c.do(ctx, "XINFO", "CONSUMERS", topic, channel))
			if slices.Contains(members, markerConsumer) {
				evidence = "the consumer group was lost and then created again by a consumer"
			}
			return err
		}
		return nil
	})
	return evidence, err
}

// LossKeywords implements systems.Inventory.
func (System) LossKeywords() []string {
	return []string{"flushing old data", "truncating the aof", "keys loaded: 0,", "creating aof base file"}
}
