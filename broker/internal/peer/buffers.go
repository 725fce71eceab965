package peer

import (
	"math/bits"
	"sync"
)

// A stream of large messages would spend more time on allocating its buffers than on sending them.
// Buffers whose capacity is a power of two in this range are therefore reused.
const (
	minPooledBits = 16 // 64 KiB
	maxPooledBits = 23 // 8 MiB

	minPooled = 1 << minPooledBits
	maxPooled = 1 << maxPooledBits
)

// pools holds the unused buffers of each capacity until the next garbage collections.
var pools [maxPooledBits - minPooledBits + 1]sync.Pool

// poolFor returns the pool and the capacity of the buffers for size bytes, or nil and size.
func poolFor(size int) (*sync.Pool, int) {
	if size < minPooled || size > maxPooled {
		return nil, size
	}
	exponent := bits.Len(uint(size - 1))
	return &pools[exponent-minPooledBits], 1 << exponent
}

// takeBuffer returns an empty buffer with room for size bytes.
func takeBuffer(size int) []byte {
	pool, capacity := poolFor(size)
	if pool != nil {
		if buffer, ok := pool.Get().(*[]byte); ok {
			return (*buffer)[:0]
		}
	}
	return make([]byte, 0, capacity)
}

// returnBuffer offers a buffer for reuse. Nothing may refer to it any more.
func returnBuffer(buffer []byte) {
	pool, capacity := poolFor(cap(buffer))
	if pool != nil && capacity == cap(buffer) {
		pool.Put(new(buffer))
	}
}
