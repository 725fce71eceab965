package redis

import (
	"context"
	"slices"

	"github.com/gomodule/redigo/redis"

	"pestle/systems"
)

// listedKeys is the number of keys of one type after which a view lists no more.
const listedKeys = 10

// inspectKeys describes the keys of database 0 in which job libraries keep their queues.
func inspectKeys(ctx context.Context, c *conn, v *systems.View) error {
	for _, kind := range [][2]string{{"stream", "XLEN"}, {"list", "LLEN"}, {"zset", "ZCARD"}} {
		keys, err := scanKeys(ctx, c, listedKeys, "TYPE", kind[0])
		if err != nil {
			return err
		}
		slices.Sort(keys)
		for _, key := range slices.Compact(keys) {
			length, err := redis.Int64(c.do(ctx, kind[1], key))
			if err != nil {
				return err
			}
			v.Addf("%s %q: length %d", kind[0], key, length)
			if kind[0] != "stream" {
				continue
			}
			groups, _ := groupsOf(c.do(ctx, "XINFO", "GROUPS", key)) // they only add to the description
			for _, g := range groups {
				if g.Name != markerGroup {
					v.Addf("group %s of %q: pending %d, lag %d, consumers %d", g.Name, key, g.Pending, g.Lag, g.Consumers)
				}
			}
		}
	}
	return nil
}
