package redis

import (
	"context"
	"slices"

	"github.com/redis/go-redis/v9"

	"pestle/systems"
)

// listedKeys is the number of keys of one type after which a view lists no more.
const listedKeys = 10

// inspectKeys describes the keys of database 0 in which job libraries keep their queues.
func inspectKeys(ctx context.Context, c *redis.Client, v *systems.View) error {
	for _, kind := range [][2]string{{"stream", "XLEN"}, {"list", "LLEN"}, {"zset", "ZCARD"}} {
		var keys []string
		scan := c.ScanType(ctx, 0, "", 1000, kind[0]).Iterator()
		for key := range scan.Vals(ctx) {
			if keys = append(keys, key); len(keys) == listedKeys {
				break
			}
		}
		if err := scan.Err(); err != nil {
			return err
		}
		slices.Sort(keys)
		for _, key := range slices.Compact(keys) {
			length, err := c.Do(ctx, kind[1], key).Int64()
			if err != nil {
				return err
			}
			v.Addf("%s %q: length %d", kind[0], key, length)
			if kind[0] != "stream" {
				continue
			}
			for _, g := range c.XInfoGroups(ctx, key).Val() {
				if g.Name != markerGroup {
					v.Addf("group %s of %q: pending %d, lag %d, consumers %d", g.Name, key, g.Pending, g.Lag, g.Consumers)
				}
			}
		}
	}
	return nil
}
