package figures

import (
	"maps"
	"math/bits"
	"slices"
)

// precision is the number of leading bits that the times in one bucket share. They differ by less than 1 %.
const precision = 8

// shortestTime is the time that a histogram counts for none, in ns.
const shortestTime = 1

// histogram counts latencies in buckets whose width grows with the time.
type histogram struct {
	buckets  map[int64]bucket // by their lower end
	messages int64            // including the missed ones
	missed   int64
	givenUp  int64
	slowest  int64
}

type bucket struct{ count, longest int64 }

// add counts a time in ns, or GivenUp.
func (h *histogram) add(took int64, isMissed bool) {
	h.messages++
	if isMissed {
		h.missed++
	}
	if took == GivenUp {
		h.givenUp++
		return
	}
	took = max(took, shortestTime)
	dropped := max(0, bits.Len64(uint64(took))-precision)
	h.fill(took>>dropped<<dropped, bucket{1, took})
}

func (h *histogram) fill(key int64, more bucket) {
	if h.buckets == nil {
		h.buckets = map[int64]bucket{}
	}
	b := h.buckets[key]
	h.buckets[key] = bucket{b.count + more.count, max(b.longest, more.longest)}
	h.slowest = max(h.slowest, more.longest)
}

func (h *histogram) merge(other *histogram) {
	h.messages += other.messages
	h.missed += other.missed
	h.givenUp += other.givenUp
	for key, b := range other.buckets {
		h.fill(key, b)
	}
}

// percentile returns the longest time in the bucket of the nearest rank, so it is never too low.
func (h *histogram) percentile(percent int64) int64 {
	rank := (h.messages*percent + 99) / 100
	for _, key := range slices.Sorted(maps.Keys(h.buckets)) {
		rank -= h.buckets[key].count
		if rank <= 0 {
			return h.buckets[key].longest
		}
	}
	return GivenUp
}

func (h *histogram) latency() Latency {
	if h.messages == 0 {
		return Latency{}
	}
	return Latency{Messages: h.messages - h.missed, Missed: h.missed, GivenUp: h.givenUp, P50: h.percentile(50), P99: h.percentile(99), Slowest: h.slowest}
}
