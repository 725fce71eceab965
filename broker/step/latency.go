package step

import "math/bits"

// Latencies is a histogram of durations. Each doubling of the duration has 16 buckets, so a
// percentile is within about 3% of the true value. A nil pointer is an empty histogram for
// every method except Observe.
type Latencies struct {
	buckets []int64 // up to the highest bucket in use
	count   int64
}

const (
	latencyUnit     = 1000 // width of the narrowest buckets, in ns
	latencyStepBits = 4    // each doubling has 1<<latencyStepBits buckets
)

// Observe adds a duration in ns. A negative one counts as 0.
func (h *Latencies) Observe(ns int64) {
	units := uint64(max(ns, 0) / latencyUnit)
	shift := max(0, bits.Len64(units)-latencyStepBits-1)
	i := shift<<latencyStepBits + int(units>>shift)
	if i >= len(h.buckets) {
		h.buckets = append(h.buckets, make([]int64, i+1-len(h.buckets))...)
	}
	h.buckets[i]++
	h.count++
}

// Count returns the number of durations.
func (h *Latencies) Count() int64 {
	if h == nil {
		return 0
	}
	return h.count
}

// Plus returns a new histogram with the durations of both, or nil if there are none.
func (h *Latencies) Plus(other *Latencies) *Latencies {
	if h.Count()+other.Count() == 0 {
		return nil
	}
	sum := &Latencies{count: h.Count() + other.Count()}
	for _, part := range []*Latencies{h, other} {
		if part == nil {
			continue
		}
		sum.buckets = append(sum.buckets, make([]int64, max(0, len(part.buckets)-len(sum.buckets)))...)
		for i, n := range part.buckets {
			sum.buckets[i] += n
		}
	}
	return sum
}

// Nth returns the approximate n-th shortest duration in ns, counting from 1. It returns 0 if
// the histogram has fewer durations.
func (h *Latencies) Nth(n int64) int64 {
	if n < 1 || n > h.Count() {
		return 0
	}
	i := 0
	for ; n > h.buckets[i]; i++ {
		n -= h.buckets[i]
	}
	shift := max(0, i>>latencyStepBits-1)
	start := int64(i-shift<<latencyStepBits) << shift
	return start*latencyUnit + latencyUnit/2<<shift
}
