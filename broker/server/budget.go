package server

import (
	"errors"
	"io"
	"math"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	// maxInput limits the total bytes held in memory for partly received commands and HTTP
	// bodies, and for HTTP bodies whose publish is not yet answered. If a single request may
	// exceed a quarter of it, the limit is four such requests.
	maxInput = 64 << 20

	// smallInput is the size, in bytes, up to which a command or HTTP body does not count
	// against the memory budget, so that small messages never wait.
	smallInput = 16 << 10

	// While other clients wait for memory, a client is dropped if it sends fewer than
	// slowInput bytes within the period slowAfter.
	slowInput = 64 << 10
	slowAfter = time.Second
)

// tooSlow is the error text sent to a client that is dropped for being slow.
const tooSlow = "the request arrived too slowly while other clients were waiting for memory; nothing was written, so try again"

// budget divides maxInput bytes of memory among all clients.
//
// An input (a command or an HTTP body) reserves its whole declared size at once, provided
// that twice that size stays free. This leaves room for smaller inputs however many large
// ones stall. An input that does not fit waits, unread, in its socket. The oldest input
// never waits, so one can always complete. While any input waits, slow clients are dropped,
// since they may never finish.
type budget struct {
	mu             sync.Mutex
	changed        sync.Cond
	limit          int64
	used           int64
	open           []*share // partly received commands and HTTP bodies, oldest first
	waiting        int
	checkScheduled bool // a call of dropSlow is scheduled
}

// share is one client's reservation in a budget.
type share struct {
	budget *budget
	drop   func() // aborts the client's request; called at most once, and never after share.end
	counts bool   // the request is large enough to count against the budget; used only by the reader goroutine

	bytes    int64 // bytes counted against the budget
	received int64 // bytes received since the last dropSlow
	open     bool  // the share is listed in budget.open
	reading  bool  // the server is waiting for the client to send more
	dropped  bool
}

func newBudget(limit int64) *budget {
	b := &budget{limit: limit}
	b.changed.L = &b.mu
	return b
}

func (b *budget) share(drop func()) *share { return &share{budget: b, drop: drop} }

// reserve is called before each read of a request, and blocks until the memory budget has
// room for the request. It takes the number of bytes received so far, and the request's
// declared size, or 0 if unknown.
func (s *share) reserve(held, announced int64) {
	counted := s.counts
	if s.counts = held > smallInput; !s.counts && !counted {
		return
	}
	b := s.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if s.dropped {
		return
	}
	if !s.counts {
		b.close(s)
		b.count(s, 0)
		return
	}
	if !s.open {
		s.open, s.received = true, slowInput
		b.open = append(b.open, s)
	}
	need := max(held, announced)
	for need > s.bytes && b.used-s.bytes+need > b.limit-2*need && b.open[0] != s {
		b.scheduleCheck()
		b.waiting++
		b.changed.Wait()
		b.waiting--
	}
	b.count(s, need)
	s.reading = true
}

// recordRead records that n bytes were read. It returns false if the input was dropped, in
// which case the bytes must be discarded.
func (s *share) recordRead(n int) bool {
	if !s.counts {
		return true
	}
	s.budget.mu.Lock()
	defer s.budget.mu.Unlock()
	s.reading, s.received = false, s.received+int64(n)
	return !s.dropped
}

// markComplete records that the request has been read in full. Its bytes still count
// against the memory budget until s.end is called.
func (s *share) markComplete() {
	s.budget.mu.Lock()
	defer s.budget.mu.Unlock()
	s.budget.close(s)
}

// end returns the share's whole reservation to the budget.
func (s *share) end() {
	s.budget.mu.Lock()
	defer s.budget.mu.Unlock()
	s.budget.close(s)
	s.budget.count(s, 0)
}

func (b *budget) count(s *share, held int64) {
	if held < s.bytes {
		b.changed.Broadcast()
	}
	b.used += held - s.bytes
	s.bytes = held
}

func (b *budget) close(s *share) {
	if s.open {
		s.open, s.reading = false, false
		b.open = slices.DeleteFunc(b.open, func(o *share) bool { return o == s })
		b.changed.Broadcast()
	}
}

// scheduleCheck arranges for dropSlow to run periodically while any input is waiting for
// memory.
func (b *budget) scheduleCheck() {
	if !b.checkScheduled {
		b.checkScheduled = true
		time.AfterFunc(slowAfter, func() {
			b.dropSlow()
			b.mu.Lock()
			defer b.mu.Unlock()
			if b.checkScheduled = false; b.waiting > 0 {
				b.scheduleCheck()
			}
		})
	}
}

// dropSlow drops the clients that have sent fewer than slowInput bytes since the previous
// call.
func (b *budget) dropSlow() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range slices.Clone(b.open) {
		if s.reading && s.received < slowInput {
			b.close(s)
			b.count(s, 0)
			s.dropped = true
			s.drop()
		}
		s.received = 0
	}
}

// removeLimit unblocks all waiting readers. It is called at shutdown.
func (b *budget) removeLimit() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.limit = math.MaxInt64
	b.changed.Broadcast()
}

// upload wraps an HTTP request body and reserves memory from a budget as the body is read.
type upload struct {
	io.ReadCloser
	share *share
	read  int64
	size  int64 // declared Content-Length; negative if unknown
}

// newUpload wraps the body of r so that it counts against the memory budget. The caller
// must release the reservation, with share.end, before the response is complete.
func (b *budget) newUpload(w http.ResponseWriter, r *http.Request) *upload {
	return &upload{ReadCloser: r.Body, size: min(r.ContentLength, maxInput), share: b.share(func() {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now()) // may fail if the connection is already closed
	})}
}

func (u *upload) Read(p []byte) (int, error) {
	u.share.reserve(u.read, u.size)
	n, err := u.ReadCloser.Read(p)
	u.read += int64(n)
	if !u.share.recordRead(n) {
		return 0, &httpError{http.StatusServiceUnavailable, "TOO_SLOW", tooSlow}
	}
	if errors.Is(err, io.EOF) {
		u.share.markComplete()
	}
	return n, err
}
