package command

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// tuneBrokerGC adjusts the GC percentage until ctx is done, and returns memory to the OS
// after a burst of allocations. It keeps garbage at about 24 MiB, or lets a small heap grow
// to 80 MiB in total. Each connection adds to that, because it makes a collection take longer.
// It does nothing if GOGC is set.
//
// Most of a broker's heap is pointer-free message bodies and buffers, so collections are
// cheap, and Go's default would double the heap for little gain.
func tuneBrokerGC(ctx context.Context, connections func() int64) {
	const (
		most, small         = 24 << 20, 80 << 20 // garbage allowance, and heap size that is always allowed, in bytes
		perConnection       = 8 << 10            // further garbage, in bytes
		least, begin, usual = 10, 25, 400        // minimum, initial and maximum GC percentage
		// Memory is returned to the OS when allocation calms down after a burst: 16 MiB
		// were allocated since memory was last returned, but under 256 KiB in each of the
		// latest four ticks. One calm tick may be a busy node that got no CPU time.
		burst, calm, calmTicks = 16 << 20, 256 << 10, 4
	)
	if os.Getenv("GOGC") != "" {
		return
	}
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	now := begin // start low, because startup reads a lot of data quickly
	debug.SetGCPercent(now)
	var before, released uint64 // total bytes allocated at the last tick, and at the last release to the OS
	calmFor := 0
	for t := time.NewTicker(250 * time.Millisecond); ; {
		select {
		case <-ctx.Done():
			t.Stop()
			return
		case <-t.C:
		}
		metrics.Read(heap)
		live, allocated := heap[0].Value.Uint64(), heap[1].Value.Uint64()
		garbage := max(most, small-min(live, small)) + perConnection*uint64(connections())
		percent := max(least, min(usual, int(garbage*100/max(live, 1))))
		if 10*max(percent-now, now-percent) > now { // skip changes of 10% or less: SetGCPercent stops the world
			debug.SetGCPercent(percent)
			now = percent
		}
		if calmFor++; allocated-before >= calm {
			calmFor = 0
		}
		if calmFor >= calmTicks && allocated-released > burst {
			debug.FreeOSMemory()
			released = allocated
		}
		before = allocated
	}
}
