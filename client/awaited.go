package client

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"sync/atomic"
)

// awaited holds the asynchronous publishes of one handler, for which its delivery's answer waits.
// A nil awaited belongs to no handler, and ignores all publishes. No other lock is taken under its own.
type awaited struct {
	mu         sync.Mutex
	closed     bool             // the handler has returned, so later publishes are not its own
	undecided  int              // publishes without an outcome
	unreported int              // the same, and those whose callbacks have yet to return
	changed    chan struct{}    // closed when either count falls; nil while nobody waits
	unseen     map[*Batch]error // the first failure that the handler has not looked at; the key nil is for no batch
	refused    error            // the first error that Client.PublishAsync has returned, which the handler may have dropped
}

// add counts a new publish, and reports false if there is no running handler.
func (a *awaited) add() bool {
	if a == nil {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.closed {
		a.undecided++
		a.unreported++
	}
	return !a.closed
}

// noteOutcome takes the outcome of a publish. The error is nil unless nobody gets it.
func (a *awaited) noteOutcome(batch *Batch, unseen error) {
	a.change(func() {
		a.undecided--
		if unseen == nil || a.unseen[batch] != nil {
			return
		}
		if a.unseen == nil {
			a.unseen = map[*Batch]error{}
		}
		a.unseen[batch] = unseen
	})
}

// noteRefusal takes the place of noteOutcome and noteReport for a publish that was not accepted.
func (a *awaited) noteRefusal(batch *Batch, err error) {
	if batch == nil {
		a.change(func() { a.refused = cmp.Or(a.refused, err) })
		err = nil
	}
	a.noteOutcome(batch, err)
	a.noteReport()
}

// takeRefusal returns the error that Client.PublishAsync has returned, which the handler has then seen.
func (a *awaited) takeRefusal() (err error) {
	a.change(func() { err, a.refused = a.refused, nil })
	return err
}

// noteRejection notes that the handler has seen the error of Client.PublishAsync if the reason quotes it.
func (a *awaited) noteRejection(reason string) {
	a.change(func() {
		if a.refused != nil && strings.Contains(reason, a.refused.Error()) {
			a.refused = nil
		}
	})
}

// noteReport follows noteOutcome once the callback, if any, has returned.
func (a *awaited) noteReport() { a.change(func() { a.unreported-- }) }

// markSeen notes that the handler has got the failure of a batch or, for nil, of a Flush.
func (a *awaited) markSeen(batch *Batch) { a.change(func() { delete(a.unseen, batch) }) }

func (a *awaited) close() { a.change(func() { a.closed = true }) }

func (a *awaited) change(apply func()) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	apply()
	if a.changed != nil {
		close(a.changed)
		a.changed = nil
	}
}

func (a *awaited) hasUndecided() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.undecided > 0
}

// state returns a channel to wait for while publishes are pending, or else an unseen failure.
func (a *awaited) state(withCallbacks bool) (changed <-chan struct{}, unseen error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.undecided > 0 || withCallbacks && a.unreported > 0 {
		if a.changed == nil {
			a.changed = make(chan struct{})
		}
		return a.changed, nil
	}
	for _, err := range a.unseen {
		return nil, err
	}
	return nil, a.refused
}

// wait returns an unseen failure once all publishes have outcomes, or ErrLeaseLost if the
// handler's context ends first.
func (a *awaited) wait(ctx context.Context, withCallbacks bool) error {
	for {
		changed, unseen := a.state(withCallbacks)
		if changed == nil {
			return unseen
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ErrLeaseLost
		}
	}
}

// workers has a *worker for each goroutine that runs handlers, by its ID. All clients share it,
// because a handler may publish with any.
var (
	workers     sync.Map
	workerCount atomic.Int64
)

// worker points to the publishes of the handler that a goroutine runs.
type worker = atomic.Pointer[awaited]

// becomeWorker lets a goroutine's publishes find its handler, until leave is called.
func becomeWorker(id string) (w *worker, leave func()) {
	w = new(worker)
	workers.Store(id, w)
	workerCount.Add(1)
	return w, func() {
		workers.Delete(id)
		workerCount.Add(-1)
	}
}

// awaitedOfCaller returns the publishes of the running handler that has the context, or else of
// the one on whose goroutine it is called. It returns nil if there is neither.
func awaitedOfCaller(ctx context.Context) *awaited {
	if o := outputsOf(ctx); o != nil {
		return &o.awaited
	}
	return awaitedOfGoroutine()
}

func awaitedOfGoroutine() *awaited {
	if workerCount.Load() == 0 { // reading the ID costs microseconds
		return nil
	}
	if w, ok := workers.Load(goroutineID()); ok {
		return w.(*worker).Load()
	}
	return nil
}
