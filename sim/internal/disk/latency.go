package disk

import (
	"fmt"
	"math/bits"

	"pestle/history/random"
)

const microsecond, second = 1000, 1_000_000_000 // ns

// maxSpan is the largest allowed latency, in ns. It ensures that multiplying by a Slow
// fault's factor cannot overflow.
const maxSpan = 1_000_000_000_000

// Span is the latency distribution of an operation: Min plus a roughly exponential random
// delay that averages Mean.
type Span struct {
	Min  int64 // minimum latency in ns, at most 1000 s
	Mean int64 // mean additional latency in ns, at most 1000 s
}

// Options holds the latency of each disk operation. With the zero value, all operations are
// instantaneous.
type Options struct {
	Create, Write, Sync, Remove, Read Span
}

// Typical returns the latencies of a server SSD. Writes are fast because they only reach
// the page cache.
func Typical() Options {
	return Options{
		Create: Span{Min: 2000 * microsecond, Mean: 4000 * microsecond},
		Write:  Span{Min: 2 * microsecond, Mean: 8 * microsecond},
		Sync:   Span{Min: 100 * microsecond, Mean: 400 * microsecond},
		Remove: Span{Min: 200 * microsecond, Mean: 400 * microsecond},
		Read:   Span{Min: 20 * microsecond, Mean: 80 * microsecond},
	}
}

// Turning returns the latencies of a spinning disk without a battery-backed cache, on which
// a sync waits for the platter to rotate.
func Turning() Options {
	o := Typical()
	o.Sync = Span{Min: 20_000 * microsecond, Mean: 5000 * microsecond}
	return o
}

func (o Options) check() {
	for _, s := range []Span{o.Create, o.Write, o.Sync, o.Remove, o.Read} {
		if min(s.Min, s.Mean) < 0 || max(s.Min, s.Mean) > maxSpan {
			panic(fmt.Sprintf("disk: invalid latency (Min %d ns, Mean %d ns): each must be 0 to %d", s.Min, s.Mean, int64(maxSpan)))
		}
	}
}

// draw returns the latency of one operation in ns.
func (d *Disk) draw(s Span) int64 {
	took := s.Min
	if s.Mean > 0 {
		took += exponential(d.latency, s.Mean)
	}
	if took > 0 && d.faultHits(Slow) {
		took *= d.faults[Slow].Factor
	}
	return took
}

// SetThroughput sets the bytes per second at which a sync stores a file's pending writes. 0 means no
// limit. Writes and reads reach only the page cache, so their size costs no time.
func (d *Disk) SetThroughput(bytesPerSecond int64) { d.throughput = bytesPerSecond }

// storeTime returns the time in ns that the pending writes of f add to its sync. f may be nil.
func (d *Disk) storeTime(f *file) int64 {
	if d.throughput == 0 || f == nil {
		return 0
	}
	bytes := int64(0)
	for i := range d.pending {
		if o := &d.pending[i]; o.file == f && !o.entry {
			bytes += o.n
		}
	}
	return bytes * second / d.throughput
}

// exponential returns a roughly exponential random value with the given mean, using only
// integer arithmetic. It approximates -log2 of a uniform number by linear interpolation
// between powers of two, and divides by that approximation's average, 3/2. The result is at
// most 43 times the mean.
func exponential(s *random.Stream, mean int64) int64 {
	const one = 1 << 10
	u := s.Uint64()
	zeros := bits.LeadingZeros64(u | 1)
	fraction := int64(u << zeros << 1 >> 54)
	return mean * (int64(zeros)*one + one - fraction) / (one * 3 / 2)
}
