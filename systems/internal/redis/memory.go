package redis

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/gomodule/redigo/redis"

	"pestle/systems"
	"pestle/systems/target/maxmemory"
)

var _ systems.InMemory = System{}

// ReadMemory implements systems.InMemory.
func (System) ReadMemory(ctx context.Context, n systems.Node, topic string) (m systems.Memory, err error) {
	err = withConn(ctx, n, func(c *conn) error {
		// The length comes first, so that the count includes an eviction that it shows.
		messages, err := redis.Int64(c.do(ctx, "XLEN", topic))
		if err != nil {
			return err
		}
		info, err := infoOf(c.do(ctx, "INFO"))
		m = memoryOf(info)
		m.Messages = messages
		return err
	})
	return m, err
}

// memoryOf reads the answer to INFO, which lacks the count of an error that has not occurred.
func memoryOf(info map[string]string) systems.Memory {
	number := func(name string) int64 {
		first, _, _ := strings.Cut(strings.TrimPrefix(info[name], "count="), ",")
		n, _ := strconv.ParseInt(first, 10, 64) // 0 for a missing field
		return n
	}
	return systems.Memory{
		Limit: number("maxmemory"), Used: number("used_memory") - number("mem_not_counted_for_evict"),
		Evicted: number("evicted_keys"), Refused: number("errorstat_OOM"),
		Setting: "maxmemory", AtLimit: maxmemory.Effect(info["maxmemory_policy"]), Remedy: maxmemory.Remedy,
	}
}

// SetMemoryLimit implements systems.InMemory.
func (System) SetMemoryLimit(ctx context.Context, n systems.Node, bytes int64) error {
	err := withConn(ctx, n, func(c *conn) error { return c.run(ctx, "CONFIG", "SET", "maxmemory", bytes) })
	if err != nil {
		return fmt.Errorf("CONFIG SET maxmemory on %s: %w", n.Name, err)
	}
	return nil
}
