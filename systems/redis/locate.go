package redis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"pestle/systems"
)

// This file looks for an application's inputs in the keys of job libraries. Celery and Sidekiq put a
// whole job into a list. RQ, Bull and arq keep it in a key of its own, and put only its name there.

// searched limits the keys of a database, and the elements of a key, that are read.
const searched = 20_000

// container is a key with its elements.
type container struct {
	key, kind string
	elements  []string // of a stream, only the entries that a group has not finished
	names     []string // of a hash or string, for each element, what a queue may call it besides the key's name
}

// Locate implements systems.Locator.
func (System) Locate(ctx context.Context, n systems.Node, idsIn func([]byte) []string) (found []systems.Location, err error) {
	err = withClient(n, func(c *redis.Client) error {
		conn := c.Conn()
		defer func() { _ = conn.Close() }() // it was only read from
		keyspace, err := conn.Info(ctx, "keyspace").Result()
		if err != nil {
			return err
		}
		for _, db := range databasesIn(keyspace) {
			keys, err := readDatabase(ctx, conn, db)
			if err != nil {
				return err
			}
			found = append(found, locate(keys, idsIn)...)
		}
		return nil
	})
	return found, err
}

// databasesIn returns the numbers in lines such as "db0:keys=3".
func databasesIn(keyspace string) (numbers []int) {
	for line := range strings.Lines(keyspace) {
		name, _, _ := strings.Cut(line, ":")
		if number, err := strconv.Atoi(strings.TrimPrefix(name, "db")); err == nil {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

func readDatabase(ctx context.Context, conn *redis.Conn, db int) (list []container, err error) {
	if err := conn.Select(ctx, db).Err(); err != nil {
		return nil, err
	}
	var keys []string
	scan := conn.Scan(ctx, 0, "", 1000).Iterator()
	for key := range scan.Vals(ctx) {
		keys = append(keys, key)
		if len(keys) == searched {
			break
		}
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		c, err := readKey(ctx, conn, key)
		if err != nil && !errors.Is(err, redis.Nil) { // the key may have expired
			return nil, err
		}
		list = append(list, c)
	}
	return list, scan.Err()
}

func readKey(ctx context.Context, conn *redis.Conn, key string) (c container, err error) {
	c.key = key
	c.kind, err = conn.Type(ctx, key).Result()
	switch c.kind {
	case "list":
		c.elements, err = conn.LRange(ctx, key, 0, searched).Result()
	case "zset":
		c.elements, err = conn.ZRange(ctx, key, 0, searched).Result()
	case "set":
		c.elements, err = conn.SRandMemberN(ctx, key, searched).Result()
	case "stream":
		c.elements, err = unfinishedEntries(ctx, conn, key)
	case "string":
		var value string
		value, err = conn.Get(ctx, key).Result()
		c.elements = []string{value}
		c.names = []string{key}
	case "hash":
		var fields map[string]string
		fields, err = conn.HGetAll(ctx, key).Result()
		c.names = slices.Sorted(maps.Keys(fields))
		for _, name := range c.names {
			c.elements = append(c.elements, fields[name])
		}
	}
	return c, err
}

// unfinishedEntries returns the entries that some group has not received or not acknowledged. A stream
// keeps the others too, so they mean nothing, unless the stream is for dead letters.
func unfinishedEntries(ctx context.Context, conn *redis.Conn, key string) (texts []string, err error) {
	groups, err := conn.XInfoGroups(ctx, key).Result()
	if err != nil {
		return nil, err
	}
	var ranges [][2]string
	if holdsFailures(key) {
		ranges = append(ranges, [2]string{"-", "+"})
	}
	for _, g := range groups {
		if g.Name == markerGroup {
			continue
		}
		ranges = append(ranges, [2]string{"(" + g.LastDeliveredID, "+"})
		pending, err := conn.XPendingExt(ctx, &redis.XPendingExtArgs{Stream: key, Group: g.Name, Start: "-", End: "+", Count: searched}).Result()
		if err != nil {
			return nil, err
		}
		for _, p := range pending {
			ranges = append(ranges, [2]string{p.ID, p.ID})
		}
	}
	for _, r := range ranges {
		entries, err := conn.XRangeN(ctx, key, r[0], r[1], searched).Result()
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			texts = append(texts, fmt.Sprint(e.Values))
		}
	}
	return texts, nil
}

// locate returns the places of the inputs among the keys of one database.
func locate(keys []container, idsIn func([]byte) []string) (found []systems.Location) {
	listedIn := map[string][]container{} // by element
	for _, c := range keys {
		if c.names != nil {
			continue
		}
		for _, element := range c.elements {
			listedIn[element] = append(listedIn[element], c)
		}
	}
	for _, c := range keys {
		for i, element := range c.elements {
			holders := []container{c}
			if c.names != nil {
				holders = slices.Concat(holders, listedIn[c.key[strings.LastIndexByte(c.key, ':')+1:]], listedIn[c.names[i]])
			}
			for _, id := range idsIn([]byte(element)) {
				for _, holder := range holders {
					found = append(found, holder.locationOf(id))
				}
			}
		}
	}
	return found
}

func (c container) locationOf(input string) systems.Location {
	noun := strings.Replace(c.kind, "zset", "sorted set", 1)
	l := systems.Location{Input: input, Where: fmt.Sprintf("the %s %.120q of Redis", noun, c.key)}
	ordered := c.kind == "list" || c.kind == "zset" || c.kind == "stream"
	l.Failed = holdsFailures(c.key) && c.kind != "string"
	l.Queued = ordered && !l.Failed && !hasPart(c.key, "finished", "completed", "done", "results")
	return l
}

// holdsFailures reports whether a key is named like rq:failed:default, bull:mail:failed or dead.
func holdsFailures(key string) bool {
	return hasPart(key, "failed", "dead", "dlq", "dead-letter", "dead-letters", "dead_letter", "dead_letters")
}

// hasPart reports whether one of the words is a whole part of a key's name, between colons or dots.
func hasPart(key string, words ...string) bool {
	parts := strings.FieldsFunc(strings.ToLower(key), func(r rune) bool { return r == ':' || r == '.' })
	return slices.ContainsFunc(parts, func(part string) bool { return slices.Contains(words, part) })
}
