// Package spare keeps large buffers for reuse on one goroutine. Without it, every copy of a large
// message would be garbage, and each collection costs time in proportion to all that a node holds.
// Unlike a sync.Pool, it behaves the same in every run.
//
//	var pool spare.Pool
//	buffer := append(pool.Take(size), data...)
//	use(buffer)
//	pool.Put(buffer)
//
//det:ring0
package spare

import (
	"math/bits"
	"slices"
)

const (
	// MinSize is the capacity, in bytes, from which buffers are kept.
	MinSize = 32 << 10
	// maxBytes limits the capacity of all kept buffers together.
	maxBytes = 12 << 20
	// New capacities have this many significant bits, so that similar sizes share their buffers.
	sizeBits = 4
)

// Pool holds buffers that nothing refers to. The zero value is empty.
type Pool struct {
	// OnPut, if it is not nil, gets each buffer that is kept. Tests overwrite it.
	OnPut func([]byte)

	list  [][]byte // oldest first
	bytes int
	stale int // number of buffers at the start of list that were there at the last Trim
}

// IsEmpty reports whether no buffer is kept.
func (p *Pool) IsEmpty() bool { return len(p.list) == 0 }

// Take returns an empty buffer with room for size bytes, and for less than twice as many.
func (p *Pool) Take(size int) []byte {
	if size < MinSize || size > maxBytes {
		return make([]byte, 0, size)
	}
	if buffer := p.Reuse(size); buffer != nil {
		return buffer
	}
	step := 1 << (bits.Len(uint(size)) - sizeBits)
	return make([]byte, 0, (size+step-1)/step*step)
}

// Reuse is like Take, but returns nil instead of allocating.
func (p *Pool) Reuse(size int) []byte {
	for i, buffer := range slices.Backward(p.list) {
		if size <= cap(buffer) && cap(buffer) < 2*size {
			p.remove(i)
			return buffer
		}
	}
	return nil
}

// Put offers a buffer for reuse, in place of the oldest ones if the pool is full. Nothing may refer to
// it any more.
func (p *Pool) Put(buffer []byte) {
	if cap(buffer) < MinSize || cap(buffer) > maxBytes {
		return
	}
	if p.OnPut != nil {
		p.OnPut(buffer)
	}
	p.list = append(p.list, buffer[:0])
	p.bytes += cap(buffer)
	for p.bytes > maxBytes {
		p.remove(0)
	}
}

// Trim frees the buffers that have not been taken since the previous call.
func (p *Pool) Trim() {
	for p.stale > 0 {
		p.remove(0)
	}
	p.stale = len(p.list)
}

func (p *Pool) remove(i int) {
	p.bytes -= cap(p.list[i])
	p.list = slices.Delete(p.list, i, i+1)
	if i < p.stale {
		p.stale--
	}
}
