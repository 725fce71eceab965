package kafka

import (
	"strconv"
	"strings"
	"sync"
)

// offsetTracker records, on the client side, how far a consumer has read each partition. A
// nil tracker records nothing.
type offsetTracker struct {
	mu   sync.Mutex
	next map[int]int64 // next offset to read, by partition
}

// newOffsetTracker returns a tracker that resumes after the given positions, each of the
// form "<partition>/<offset>".
func newOffsetTracker(consumed []string) *offsetTracker {
	r := &offsetTracker{next: map[int]int64{}}
	for _, p := range consumed {
		partition, offset, _ := strings.Cut(p, "/")
		number, err1 := strconv.Atoi(partition)
		at, err2 := strconv.ParseInt(offset, 10, 64)
		if err1 == nil && err2 == nil {
			r.read(number, at)
		}
	}
	return r
}

func (r *offsetTracker) read(partition int, offset int64) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.next[partition] = offset + 1
}

// nextOffset returns the offset at which to resume reading a partition, if it is known.
func (r *offsetTracker) nextOffset(partition int) (next int64, known bool) {
	if r == nil {
		return 0, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	next, known = r.next[partition]
	return next, known
}
