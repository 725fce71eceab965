package redis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"pestle/internal/failed"
	"pestle/systems"
)

// This file looks for an application's inputs in the keys of job libraries. Celery and Sidekiq put a
// whole job into a list. RQ, Bull and arq keep it in a key of its own, and put only its name there.

// searched limits the keys of a database, and the elements of a key, that are read.
const searched = 20_000

// container is a key with its elements.
type container struct {
	key, kind string
	elements  []string      // of a stream, only the entries that a group has not finished
	names     []string      // of a hash or string, for each element, what a queue may call it besides the key's name
	records   []string      // of a stream, for each element, its only value or else its fields as JSON
	consumed  bool          // a group reads the stream
	expiresIn time.Duration // of a string; not positive if it stays
}

// Locate implements systems.Locator.
func (System) Locate(ctx context.Context, n systems.Node, idsIn func([]byte) []string) (found []systems.Location, err error) {
	err = withConn(ctx, n, func(c *conn) error {
		keyspace, err := redis.String(c.do(ctx, "INFO", "keyspace"))
		if err != nil {
			return err
		}
		for _, db := range databasesIn(keyspace) {
			keys, err := readDatabase(ctx, c, db)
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

func readDatabase(ctx context.Context, from *conn, db int) (list []container, err error) {
	if err := from.run(ctx, "SELECT", db); err != nil {
		return nil, err
	}
	keys, err := scanKeys(ctx, from, searched)
	if err != nil {
		return nil, err
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		c, err := readKey(ctx, from, key)
		if err != nil && !errors.Is(err, redis.ErrNil) { // the key may have expired
			return nil, err
		}
		list = append(list, c)
	}
	return list, nil
}

func readKey(ctx context.Context, from *conn, key string) (c container, err error) {
	c.key = key
	c.kind, err = redis.String(from.do(ctx, "TYPE", key))
	switch c.kind {
	case "list":
		c.elements, err = redis.Strings(from.do(ctx, "LRANGE", key, 0, searched))
	case "zset":
		c.elements, err = redis.Strings(from.do(ctx, "ZRANGE", key, 0, searched))
	case "set":
		c.elements, err = redis.Strings(from.do(ctx, "SRANDMEMBER", key, searched))
	case "stream":
		err = c.readUnfinished(ctx, from)
	case "string":
		var value string
		value, err = redis.String(from.do(ctx, "GET", key))
		c.elements = []string{value}
		c.names = []string{key}
		seconds, _ := redis.Int64(from.do(ctx, "TTL", key)) // it only adds to a description
		c.expiresIn = time.Duration(seconds) * time.Second
	case "hash":
		var fields map[string]string
		fields, err = redis.StringMap(from.do(ctx, "HGETALL", key))
		c.names = slices.Sorted(maps.Keys(fields))
		for _, name := range c.names {
			c.elements = append(c.elements, fields[name])
		}
	}
	return c, err
}

// readUnfinished reads the entries that some group has not received or not acknowledged. A stream
// keeps the others too, so they mean nothing, unless the stream is for dead letters.
func (c *container) readUnfinished(ctx context.Context, from *conn) error {
	groups, err := groupsOf(from.do(ctx, "XINFO", "GROUPS", c.key))
	if err != nil {
		return err
	}
	var ranges [][2]string
	c.consumed = slices.ContainsFunc(groups, func(g group) bool { return g.Name != markerGroup && g.Consumers > 0 })
	if c.holdsFailures() {
		ranges = append(ranges, [2]string{"-", "+"})
	}
	for _, g := range groups {
		if g.Name == markerGroup {
			continue
		}
		ranges = append(ranges, [2]string{"(" + g.LastDeliveredID, "+"})
		pending, err := pendingEntriesOf(from.do(ctx, "XPENDING", c.key, g.Name, "-", "+", searched))
		if err != nil {
			return err
		}
		for _, p := range pending {
			ranges = append(ranges, [2]string{p.ID, p.ID})
		}
	}
	for _, r := range ranges {
		entries, err := entriesOf(from.do(ctx, "XRANGE", c.key, r[0], r[1], "COUNT", searched))
		if err != nil {
			return err
		}
		for _, e := range entries {
			c.elements = append(c.elements, fmt.Sprint(e.Values))
			c.records = append(c.records, recordOf(e))
		}
	}
	return nil
}

func recordOf(e entry) string {
	if values := slices.Collect(maps.Values(e.Values)); len(values) == 1 {
		return values[0]
	}
	text, _ := json.Marshal(e.Values) // the values are strings
	return string(text)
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
			for _, id := range idsIn([]byte(element)) {
				found = append(found, c.locationOf(id, c, c.record(i)))
				for _, name := range c.namesOf(i) {
					// The harness cannot see whether the service takes jobs from a key that has only
					// their names, so such a key does not get the job as its record.
					record := name
					if slices.Contains(idsIn([]byte(name)), id) {
						record = element
					}
					for _, holder := range listedIn[name] {
						l := holder.locationOf(id, c, record)
						if l.Queued {
							l.Where += describeLock(keys, c)
						}
						found = append(found, l)
					}
				}
			}
		}
	}
	return found
}

// jobName returns what a queue calls the job that has this key to itself.
func (c container) jobName() string { return c.key[strings.LastIndexByte(c.key, ':')+1:] }

// namesOf returns what other keys may call an element.
func (c container) namesOf(element int) []string {
	if c.names == nil {
		return nil
	}
	return []string{c.jobName(), c.names[element]}
}

// record returns an element as the service has written it.
func (c container) record(element int) string {
	if c.records != nil {
		return c.records[element]
	}
	return c.elements[element]
}

// locationOf describes the key as a place of the input in job, which it is or refers to.
func (c container) locationOf(input string, job container, record string) systems.Location {
	noun := strings.Replace(c.kind, "zset", "sorted set", 1)
	l := systems.Location{Input: input, Where: fmt.Sprintf("the %s %.120q of Redis", noun, c.key)}
	ordered := c.kind == "list" || c.kind == "zset" || c.kind == "stream"
	isQueue := ordered && !hasPart(c.key, "finished", "completed", "done", "results")
	switch {
	case c.isRegistryOfFailed(job):
		l.Failed = true
	case c.holdsFailures():
		l.Failed = true
		l.Name, l.Record, l.InQueue = c.key, record, isQueue
	default:
		l.Queued = isQueue
	}
	return l
}

// isRegistryOfFailed reports whether a known job library lists a job here as failed, and can retry it.
// Another key with such a name may be a queue, or an index of statuses.
func (c container) isRegistryOfFailed(job container) bool {
	last := strings.LastIndexByte(c.key, ':') + 1
	queue, state := c.key[:last], c.key[last:]
	has := func(field string) bool { return slices.Contains(job.names, field) }
	switch {
	case c.kind == "set": // Bee-Queue
		return state == "failed" && job.key == queue+"jobs"
	case c.kind != "zset":
		return false
	case strings.HasPrefix(c.key, "rq:failed:"):
		return strings.HasPrefix(job.key, "rq:job:")
	case state == "archived": // Asynq
		return strings.HasPrefix(job.key, queue+"t:") && has("msg")
	}
	return state == "failed" && strings.HasPrefix(job.key, queue) && has("data") && has("opts") // Bull and BullMQ
}

// holdsFailures reports whether the key may be a dead-letter queue.
func (c container) holdsFailures() bool {
	return failed.IsPlace(c.key) && c.kind != "string" && !c.consumed && !c.namesOtherState()
}

// namesOtherState reports whether the key is for jobs that have not failed, whatever their queue is called.
func (c container) namesOtherState() bool {
	return strings.HasPrefix(c.key, "rq:queue:") ||
		hasPart(c.key, "active", "wip", "wait", "delayed", "deferred", "scheduled", "retry", "finished", "completed")
}

// describeLock returns a clause, with its comma, about an expiring key that is named after a job, or "".
func describeLock(keys []container, job container) string {
	library, _, _ := strings.Cut(job.key, ":")
	var longest container
	for _, c := range keys {
		parts := strings.Split(c.key, ":")
		isOfJob := parts[0] == library && slices.Contains(parts, job.jobName())
		isLock := hasPart(c.key, "lock", "lease", "in-progress")
		if isOfJob && isLock && c.expiresIn > longest.expiresIn {
			longest = c
		}
	}
	if longest.key == "" {
		return ""
	}
	return fmt.Sprintf(", and its lock %.120q lasts another %v", longest.key, longest.expiresIn)
}

// hasPart reports whether one of the words is a whole part of a key's name, between colons or dots.
func hasPart(key string, words ...string) bool {
	parts := strings.FieldsFunc(strings.ToLower(key), func(r rune) bool { return r == ':' || r == '.' })
	return slices.ContainsFunc(parts, func(part string) bool { return slices.Contains(words, part) })
}
