package spare

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestEachBufferHasOneOwnerAndMemoryIsBounded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var pool Pool
		var taken [][]byte
		for _, size := range rapid.SliceOfN(rapid.IntRange(-3<<20, 3<<20), 0, 30).Draw(t, "sizes") {
			if size <= 0 && len(taken) > 0 {
				pool.Put(taken[0])
				taken = taken[1:]
			} else if size > 0 {
				buffer := pool.Take(size)
				if len(buffer) > 0 || cap(buffer) < size || cap(buffer) >= 2*size {
					t.Fatalf("a buffer for %d bytes has length %d and capacity %d", size, len(buffer), cap(buffer))
				}
				buffer = buffer[:1]
				if slices.ContainsFunc(taken, func(other []byte) bool { return &other[0] == &buffer[0] }) {
					t.Fatal("a buffer was handed out twice")
				}
				taken = append(taken, buffer)
			}
		}
		for _, buffer := range taken {
			pool.Put(buffer)
		}
		if pool.bytes > maxBytes {
			t.Fatalf("the pool keeps %d bytes", pool.bytes)
		}
	})
}

func TestTrimFreesOnlyUnusedBuffers(t *testing.T) {
	var pool Pool
	pool.Put(pool.Take(MinSize))
	pool.Put(pool.Take(8 * MinSize))
	pool.Trim()
	pool.Put(pool.Take(MinSize))
	pool.Trim()
	if pool.Reuse(8*MinSize) != nil || pool.Reuse(MinSize) == nil {
		t.Error("the pool must keep the buffer that was used, and no other")
	}
}
