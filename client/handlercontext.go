package client

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"
	"weak"
)

// handlerContext ends when its lease is lost or the client has closed. It outlives its handler, so
// as a child of a context of the client it would cost memory for every message until Close.
type handlerContext struct {
	context.Context // ends with the loss of the lease
	life            *lifetime

	used atomic.Bool // something has asked whether it has ended, so its end may have cut work short
	once sync.Once
	done chan struct{}
}

func (h *handlerContext) Done() <-chan struct{} {
	h.once.Do(func() {
		h.used.Store(true)
		done, life := make(chan struct{}), h.life
		h.done = done
		life.watch(done)
		if h.Context.Err() != nil {
			life.signal(done)
		} else {
			context.AfterFunc(h.Context, func() { life.signal(done) })
		}
	})
	return h.done
}

func (h *handlerContext) Err() error {
	h.used.Store(true)
	return cmp.Or(h.Context.Err(), h.life.ctx.Err())
}

// Value also serves context.Cause, which asks for the context that was cancelled.
func (h *handlerContext) Value(key any) any {
	if h.Context.Err() == nil && h.life.ctx.Err() != nil {
		if value := h.life.ctx.Value(key); value != nil {
			return value
		}
	}
	return h.Context.Value(key)
}

// AfterFunc lets the package context derive a context without a goroutine.
func (h *handlerContext) AfterFunc(f func()) (stop func() bool) {
	either, cancel := context.WithCancel(h.life.ctx)
	stopWatching := context.AfterFunc(h.Context, cancel)
	stopCall := context.AfterFunc(either, f)
	return func() bool {
		defer cancel()
		stopWatching()
		return stopCall()
	}
}

// lifetime ends when the client has closed. It then closes the channels that something still refers to.
type lifetime struct {
	ctx    context.Context
	cancel context.CancelCauseFunc

	mu       sync.Mutex
	channels []weakChannel
	kept     int // the length of channels after the latest cleaning
}

// weakChannel does not keep its channel alive. A waiting goroutine may hold nothing but the channel,
// so this points to the channel itself, which the runtime represents as a pointer.
type weakChannel struct{ pointer weak.Pointer[byte] }

func weaken(channel chan struct{}) weakChannel {
	return weakChannel{weak.Make(*(**byte)(unsafe.Pointer(&channel)))}
}

// get returns nil if the channel is gone.
func (w weakChannel) get() chan struct{} {
	pointer := w.pointer.Value()
	return *(*chan struct{})(unsafe.Pointer(&pointer))
}

func (l *lifetime) watch(done chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ctx.Err() != nil {
		close(done)
		return
	}
	if len(l.channels) > 2*l.kept {
		l.channels = slices.DeleteFunc(l.channels, func(w weakChannel) bool { return w.get() == nil })
		l.kept = len(l.channels)
	}
	l.channels = append(l.channels, weaken(done))
}

func (l *lifetime) signal(done chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	closeIfOpen(done)
}

func (l *lifetime) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cancel(ErrClosed)
	for _, w := range l.channels {
		if done := w.get(); done != nil {
			closeIfOpen(done)
		}
	}
	l.channels = nil
}

func closeIfOpen(done chan struct{}) {
	select {
	case <-done:
	default:
		close(done)
	}
}
