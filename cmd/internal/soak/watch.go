package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/internal/wait"
)

const (
	stalledAfter = 4 * time.Second
	maxResident  = 400 << 20
	// maxGrowth allows for the caches and the logs of the groups, which fill slowly.
	maxGrowth = 32 << 20
)

// watch checks a node whenever it has no fault.
func (c *cluster) watch(ctx context.Context, n *node) {
	var seen int64 // the value of n.faults when stalls was read
	var stalls, peak float64
	var slowest time.Duration
	for wait.Sleep(ctx, 500*time.Millisecond) {
		faults, began := n.faults.Load(), time.Now()
		text, err := c.call(ctx, n.id, http.MethodGet, "/metrics", "")
		if faults%2 == 1 || faults != n.faults.Load() || ctx.Err() != nil {
			continue
		}
		metric := func(name string) float64 {
			_, rest, _ := strings.Cut(string(text), "\n"+name+" ")
			rest, _, _ = strings.Cut(rest, "\n")
			value, _ := strconv.ParseFloat(rest, 64) // an older release lacks some
			return value
		}
		switch peak = max(peak, metric("process_resident_memory_bytes")); {
		case err != nil:
		case metric("pestle_stats_answered") != 1 || faults == seen && metric("pestle_loop_stalls_total") > stalls:
			err = errors.New("its event loop has stalled")
		case peak > maxResident:
			err = fmt.Errorf("it takes %.0f MiB of memory", peak/(1<<20))
		}
		if err != nil {
			c.fail(fmt.Errorf("node %d has no fault, but: %w", n.id, err))
		}
		seen, stalls, slowest = faults, metric("pestle_loop_stalls_total"), max(slowest, time.Since(began))
		n.heap = append(n.heap, metric("go_memstats_heap_alloc_bytes"))
	}
	fmt.Printf("node %d: the slowest of %d scrapes took %s, and the peak memory was %.0f MiB\n", n.id, len(n.heap), slowest.Round(time.Millisecond), peak/(1<<20))
}

// checkMemory compares the smallest heap of node 1 in the second and the last third of the soak.
func (c *cluster) checkMemory() {
	heap := c.nodes[0].heap
	third := len(heap) / 3
	if third == 0 {
		c.fail(errors.New("node 1 has too few samples of its memory; raise -for"))
		return
	}
	middle, end := slices.Min(heap[third:2*third]), slices.Min(heap[2*third:])
	fmt.Printf("the heap of node 1 went from %.0f to %.0f MiB\n", middle/(1<<20), end/(1<<20))
	if end > middle+maxGrowth {
		c.fail(errors.New("the heap of node 1 keeps growing"))
	}
}
