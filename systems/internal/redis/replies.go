package redis

import (
	"context"
	"fmt"
	"strings"

	"github.com/gomodule/redigo/redis"
)

// This file decodes replies in RESP2. Like redigo's own conversions, the functions take the two
// results of a command, and pass its error on. They ignore the elements that newer releases add.

// entry is one entry of a stream.
type entry struct {
	ID     string
	Values map[string]string
}

// group is a row of XINFO GROUPS. The names of its fields appear in a run's evidence.
type group struct {
	Name            string
	Consumers       int64
	Pending         int64
	LastDeliveredID string
	EntriesRead     int64
	Lag             int64 // -1 if the server cannot tell, and 0 before Redis 7
}

// pendingSummary is the short form of XPENDING. The names of its fields appear in a run's evidence.
type pendingSummary struct {
	Count         int64
	Lower, Higher string
	Consumers     map[string]int64
}

// pendingEntry is a row of the long form of XPENDING.
type pendingEntry struct {
	ID         string
	Consumer   string
	Deliveries int
}

// unpack stores the first elements of an array in the destinations. A nil on either side skips an element.
func unpack(reply any, into ...any) error {
	elements, err := redis.Values(reply, nil)
	if err == nil {
		_, err = redis.Scan(elements, into...)
	}
	return err
}

// unpackNamed stores the values of an array of names and values in the destinations with those names.
func unpackNamed(reply any, into map[string]any) error {
	rest, err := redis.Values(reply, nil)
	for err == nil && len(rest) > 0 {
		var name string
		rest, err = redis.Scan(rest, &name)
		if err == nil {
			rest, err = redis.Scan(rest, into[name])
		}
	}
	return err
}

// rowsOf decodes each element of an array. It skips a nil, which XAUTOCLAIM of Redis 6.2 returns
// for a deleted entry.
func rowsOf[T any](reply any, err error, decode func(row any, into *T) error) ([]T, error) {
	rows, err := redis.Values(reply, err)
	if err != nil {
		return nil, err
	}
	list := make([]T, 0, len(rows))
	for _, row := range rows {
		if row == nil {
			continue
		}
		var one T
		if err := decode(row, &one); err != nil {
			return nil, fmt.Errorf("decode the server's reply: %w", err)
		}
		list = append(list, one)
	}
	return list, nil
}

// entriesOf decodes the reply to XRANGE or XREVRANGE.
func entriesOf(reply any, err error) ([]entry, error) {
	return rowsOf(reply, err, func(row any, e *entry) error {
		var fields any
		err := unpack(row, &e.ID, &fields)
		if err == nil && fields != nil {
			e.Values, err = redis.StringMap(fields, nil)
		}
		return err
	})
}

// readEntriesOf decodes the reply to XREADGROUP for one stream, which is nil if nothing arrived.
func readEntriesOf(reply any, err error) ([]entry, error) {
	if err != nil || reply == nil {
		return nil, err
	}
	var stream, entries any
	if err := unpack(reply, &stream); err != nil {
		return nil, err
	}
	err = unpack(stream, nil, &entries)
	return entriesOf(entries, err)
}

// claimedEntriesOf decodes the reply to XAUTOCLAIM.
func claimedEntriesOf(reply any, err error) ([]entry, error) {
	var entries any
	if err == nil {
		err = unpack(reply, nil, &entries)
	}
	return entriesOf(entries, err)
}

// groupsOf decodes the reply to XINFO GROUPS.
func groupsOf(reply any, err error) ([]group, error) {
	return rowsOf(reply, err, func(row any, g *group) error {
		var lag any = int64(0)
		err := unpackNamed(row, map[string]any{
			"name": &g.Name, "consumers": &g.Consumers, "pending": &g.Pending,
			"last-delivered-id": &g.LastDeliveredID, "entries-read": &g.EntriesRead, "lag": rawInto{&lag},
		})
		g.Lag = -1
		if err == nil && lag != nil {
			g.Lag, err = redis.Int64(lag, nil)
		}
		return err
	})
}

// rawInto is a destination that also receives a nil.
type rawInto struct{ value *any }

// RedisScan implements redis.Scanner.
func (r rawInto) RedisScan(element any) error {
	*r.value = element
	return nil
}

// consumersOf returns the names in the reply to XINFO CONSUMERS.
func consumersOf(reply any, err error) ([]string, error) {
	return rowsOf(reply, err, func(row any, name *string) error { return unpackNamed(row, map[string]any{"name": name}) })
}

// pendingEntriesOf decodes the reply to XPENDING with a range.
func pendingEntriesOf(reply any, err error) ([]pendingEntry, error) {
	return rowsOf(reply, err, func(row any, p *pendingEntry) error { return unpack(row, &p.ID, &p.Consumer, nil, &p.Deliveries) })
}

// pendingSummaryOf decodes the reply to XPENDING without a range.
func pendingSummaryOf(reply any, err error) (pendingSummary, error) {
	p := pendingSummary{Consumers: map[string]int64{}}
	var rows []any
	if err == nil {
		err = unpack(reply, &p.Count, &p.Lower, &p.Higher, &rows)
	}
	for _, row := range rows {
		var name string
		var count int64
		if err := unpack(row, &name, &count); err != nil {
			return p, err
		}
		p.Consumers[name] = count
	}
	return p, err
}

// infoOf returns the values in the reply to INFO, by their names.
func infoOf(reply any, err error) (map[string]string, error) {
	text, err := redis.String(reply, err)
	values := map[string]string{}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			values[name] = value
		}
	}
	return values, err
}

// scanKeys returns at most the given number of keys, some of which may repeat. options are those of SCAN.
func scanKeys(ctx context.Context, c *conn, most int, options ...any) (keys []string, err error) {
	for cursor := "0"; ; {
		var page []string
		reply, err := c.do(ctx, "SCAN", append([]any{cursor, "COUNT", 1000}, options...)...)
		if err == nil {
			err = unpack(reply, &cursor, &page)
		}
		keys = append(keys, page...)
		if err != nil || cursor == "0" || len(keys) >= most {
			return keys[:min(len(keys), most)], err
		}
	}
}
