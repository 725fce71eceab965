package server

import (
	"sync"
	"time"
)

// standbyEvery is the interval at which a standby checks whether the event loop is stuck.
const standbyEvery = 5 * time.Millisecond

// standby lets the event loop make a call that is normally quick, but may block for any time.
// If the call is still in progress at two checks in a row, another goroutine continues as the
// event loop.
type standby struct {
	takeOver func()       // runs the event loop
	schedule func(func()) // calls its argument on a new goroutine after standbyEvery

	mu        sync.Mutex
	steps     uint64 // incremented when a call begins and when it ends or is given up, so odd during a call
	seen      uint64 // value of steps at the previous check
	scheduled bool
}

// cover runs call. If it returns false, another goroutine has become the event loop, and the
// caller must not touch the loop's state again.
func (s *standby) cover(call func()) (stillLoop bool) {
	s.mu.Lock()
	s.steps++
	began := s.steps
	if !s.scheduled {
		s.scheduled = true
		s.schedule(s.check)
	}
	s.mu.Unlock()

	call()

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.steps != began {
		return false
	}
	s.steps++
	return true
}

// check runs periodically for as long as there are calls. That is cheaper than a timer for
// each call, because starting a timer can wake another thread.
func (s *standby) check() {
	s.mu.Lock()
	s.scheduled = s.steps != s.seen
	stuck := !s.scheduled && s.steps%2 == 1
	if stuck {
		s.steps++
	}
	if s.seen = s.steps; s.scheduled {
		s.schedule(s.check)
	}
	s.mu.Unlock()
	if stuck {
		s.takeOver()
	}
}
