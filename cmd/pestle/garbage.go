package main

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// boundGarbage keeps the garbage of a broker to about 24 MiB, or to what a small one has
// up to 80 MiB, and gives it back to the system after a burst, unless GOGC says otherwise.
// Most of a broker's memory is bodies and buffers, which have no pointers: the collector
// is through with it in no time, and by default would let as much garbage again lie beside it.
func boundGarbage(ctx context.Context) {
	const (
		most, small         = 24 << 20, 80 << 20  // bytes
		least, begin, usual = 10, 25, 400         // percent
		burst, calm         = 16 << 20, 256 << 10 // bytes that are allocated until memory is given back, and in a tick of calm
	)
	if os.Getenv("GOGC") != "" {
		return
	}
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	now := begin // a start reads much in no time
	debug.SetGCPercent(now)
	var before, released uint64 // allocated until the last tick, and when memory was given back
	for t := time.NewTicker(250 * time.Millisecond); ; {
		select {
		case <-ctx.Done():
			t.Stop()
			return
		case <-t.C:
		}
		metrics.Read(heap)
		live, allocated := heap[0].Value.Uint64(), heap[1].Value.Uint64()
		percent := max(least, min(usual, int(max(most, small-min(live, small))*100/max(live, 1))))
		if 10*max(percent-now, now-percent) > now { // it stops the world for a moment
			debug.SetGCPercent(percent)
			now = percent
		}
		if allocated-before < calm && allocated-released > burst {
			debug.FreeOSMemory()
			released = allocated
		}
		before = allocated
	}
}

// keepGarbage is for simulated runs: a quarter less processor time for some 150 MB,
// unless GOGC says otherwise. Nobody asks them for a profile of their memory.
func keepGarbage() {
	runtime.MemProfileRate = 0
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
}
