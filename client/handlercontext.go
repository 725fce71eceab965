package client

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"weak"
)

// handlerContext ends when its lease is lost or the client has closed. It outlives its handler, so
// as a child of a context of the client it would cost memory for every message until Close.
type handlerContext struct {
	context.Context
	cancel  context.CancelCauseFunc
	life    *lifetime
	outputs outputs

	used    atomic.Bool // something has asked whether it has ended, so its end may have cut work short
	watched sync.Once
}

func (h *handlerContext) Done() <-chan struct{} {
	h.watched.Do(func() { h.life.watch(h) })
	h.noteUse()
	return h.Context.Done()
}

func (h *handlerContext) Err() error {
	h.noteUse()
	return h.Context.Err()
}

func (h *handlerContext) Value(key any) any {
	if key == (outputsKey{}) {
		return &h.outputs
	}
	value := h.Context.Value(key)
	if value == h.Context { // context.Cause asks for the context that can be cancelled
		h.noteUse()
	}
	return value
}

// noteUse precedes every look at the context's state, and brings that state up to date.
func (h *handlerContext) noteUse() {
	h.used.Store(true)
	if h.life.ctx.Err() != nil {
		h.cancel(ErrClosed)
	}
}

// keptContexts is how many contexts a client keeps alive, at a few hundred bytes each. A goroutine
// may wait for a Done channel without referring to its context, and Go has no weak reference to a channel.
const keptContexts = 4096

// lifetime ends when the client has closed. It then ends the contexts whose Done channels are in use.
type lifetime struct {
	ctx    context.Context
	cancel context.CancelCauseFunc

	mu       sync.Mutex
	latest   []*handlerContext              // the owners of the latest Done channels, the oldest first
	channels []weak.Pointer[handlerContext] // the owners of the earlier ones
	kept     int                            // the length of channels after the latest cleaning
}

func (l *lifetime) watch(h *handlerContext) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.latest = append(l.latest, h)
	if len(l.latest) <= keptContexts {
		return
	}
	if len(l.channels) > 2*l.kept {
		l.channels = slices.DeleteFunc(l.channels, func(w weak.Pointer[handlerContext]) bool { return w.Value() == nil })
		l.kept = len(l.channels)
	}
	l.channels = append(l.channels, weak.Make(l.latest[0]))
	l.latest = without(l.latest, l.latest[0])
}

func (l *lifetime) end() {
	l.cancel(ErrClosed)
	for _, h := range l.takeAll() {
		h.cancel(ErrClosed)
	}
}

func (l *lifetime) takeAll() []*handlerContext {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := l.latest
	for _, w := range l.channels {
		if h := w.Value(); h != nil {
			all = append(all, h)
		}
	}
	l.latest, l.channels = nil, nil
	return all
}
