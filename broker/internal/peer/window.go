package peer

import "sync"

// window limits the bytes received on one connection but not yet processed. A peer that
// sends too fast is slowed by TCP backpressure.
type window struct {
	limit int
	freed chan struct{} // receives a token when bytes are released

	mu   sync.Mutex
	used int
}

func newWindow(limit int) *window { return &window{limit: limit, freed: make(chan struct{}, 1)} }

// acquire reserves n bytes, waiting until they fit or the window is empty. It returns false
// if the given channel is closed first.
func (w *window) acquire(n int, over <-chan struct{}) bool {
	for !w.tryAcquire(n) {
		select {
		case <-w.freed:
		case <-over:
			return false
		}
	}
	return true
}

func (w *window) tryAcquire(n int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.used > 0 && w.used+n > w.limit {
		return false
	}
	w.used += n
	return true
}

func (w *window) release(n int) {
	w.mu.Lock()
	w.used -= n
	w.mu.Unlock()
	select {
	case w.freed <- struct{}{}:
	default:
	}
}
