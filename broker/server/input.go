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
	// maxInput bounds, in bytes, the commands and request bodies in memory that
	// are not whole yet, and the bodies whose publish is not answered.
	maxInput = 64 << 20

	// smallInput bytes of one input do not count: small messages wait for nobody.
	smallInput = 16 << 10

	// Who sends less than slowInput bytes in slowAfter gives way, when others wait.
	slowInput = 64 << 10
	slowAfter = time.Second
)

// tooSlow is what a client is told that was dropped.
const tooSlow = "the rest came too slowly while others waited for memory: nothing was written, try again"

// budget shares maxInput among all clients. An input takes at once all that it has
// announced, if twice as much stays free: however many large ones stall, there is
// room for smaller ones. The others wait in their sockets, but for the one that
// began first, so that always one gets whole. Who is slow then is dropped: it may
// be one that never goes on.
type budget struct {
	mu      sync.Mutex
	changed sync.Cond
	limit   int64
	used    int64
	open    []*share // input that is not whole, by when it began
	waiting int
	watched bool // look is to be called
}

// share is what one client's input takes of a budget.
type share struct {
	of     *budget
	drop   func() // ends the input; called once, and not after end
	counts bool   // of its reader's goroutine: it was no small one when room was called last

	bytes   int64 // that count
	got     int64 // bytes that came since the last look
	open    bool  // it is in of.open
	reading bool  // it is for the client to go on
	dropped bool
}

func newBudget(limit int64) *budget {
	b := &budget{limit: limit}
	b.changed.L = &b.mu
	return b
}

func (b *budget) share(drop func()) *share { return &share{of: b, drop: drop} }

// room says that so many bytes are held and more is to be read, of an input that
// has announced so many, or 0. It waits until there is room for that.
func (s *share) room(held, announced int64) {
	counted := s.counts
	if s.counts = held > smallInput; !s.counts && !counted {
		return
	}
	b := s.of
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
		s.open, s.got = true, slowInput
		b.open = append(b.open, s)
	}
	need := max(held, announced)
	for need > s.bytes && b.used-s.bytes+need > b.limit-2*need && b.open[0] != s {
		b.watch()
		b.waiting++
		b.changed.Wait()
		b.waiting--
	}
	b.count(s, need)
	s.reading = true
}

// came says that bytes were read. False: the input was dropped, and they are for
// nobody.
func (s *share) came(n int) bool {
	if !s.counts {
		return true
	}
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	s.reading, s.got = false, s.got+int64(n)
	return !s.dropped
}

// whole says that nothing more is to be read. What is held counts until end.
func (s *share) whole() {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	s.of.close(s)
}

// end gives everything back.
func (s *share) end() {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	s.of.close(s)
	s.of.count(s, 0)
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

// watch has look called while somebody waits.
func (b *budget) watch() {
	if !b.watched {
		b.watched = true
		time.AfterFunc(slowAfter, func() {
			b.look()
			b.mu.Lock()
			defer b.mu.Unlock()
			if b.watched = false; b.waiting > 0 {
				b.watch()
			}
		})
	}
}

// look drops who was slow since the last look.
func (b *budget) look() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range slices.Clone(b.open) {
		if s.reading && s.got < slowInput {
			b.close(s)
			b.count(s, 0)
			s.dropped = true
			s.drop()
		}
		s.got = 0
	}
}

// lift ends the waiting, at the end of the server.
func (b *budget) lift() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.limit = math.MaxInt64
	b.changed.Broadcast()
}

// upload is a request's body that takes its share of a budget as it is read.
type upload struct {
	io.ReadCloser
	share *share
	read  int64
	size  int64 // that the request has announced; below 0: none
}

// newUpload returns the body of a request. Its share must end before the answer
// is complete.
func (b *budget) newUpload(w http.ResponseWriter, r *http.Request) *upload {
	return &upload{ReadCloser: r.Body, size: min(r.ContentLength, maxInput), share: b.share(func() {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now()) // of a connection that is gone, perhaps
	})}
}

func (u *upload) Read(p []byte) (int, error) {
	u.share.room(u.read, u.size)
	n, err := u.ReadCloser.Read(p)
	u.read += int64(n)
	if !u.share.came(n) {
		return 0, &httpError{http.StatusServiceUnavailable, "TOO_SLOW", tooSlow}
	}
	if errors.Is(err, io.EOF) {
		u.share.whole()
	}
	return n, err
}
