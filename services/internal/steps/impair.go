package steps

import (
	"maps"
	"slices"
	"time"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

// This file makes the calls of instances fail.

// Impairment is a fault on calls.
type Impairment struct {
	Fault tracer.Fault

	Longest, InTime time.Duration // see tracer.Order
}

func (i Impairment) order() tracer.Order {
	return tracer.Order{Verb: tracer.Impair, Fault: i.Fault, Longest: i.Longest, InTime: i.InTime}
}

// FailHeld begins a fault on the write of the held thread, and lets the thread go on. Until EndFailure, it
// notes the writes with which the instance handles the failure. If holdAt is not 0, it holds the
// thread that is about to make that one of them, and calls reached.
func (w *Watcher) FailHeld(i Impairment, holdAt int, reached func(Hit)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	h := w.held
	if h == nil {
		return
	}
	w.held = nil
	w.failure = newFailure(w.model, w.idle, h)
	w.failure.holdAt = holdAt
	w.failure.reached = reached
	w.sendMode(h.launcher)
	order := i.order()
	order.TID = h.tid
	h.launcher.sendOrder(order)
}

// FailPeer begins a fault on all connections of the instances to a peer. tracer.Refuse also applies to
// the instances that start before Restore.
func (w *Watcher) FailPeer(name string, i Impairment) {
	w.mu.Lock()
	defer w.mu.Unlock()
	order := i.order()
	order.Peers = slices.Sorted(maps.Keys(w.addresses[name]))
	if i.Fault == tracer.Refuse {
		w.refusal = &order
	}
	for _, l := range w.launchers {
		l.sendOrder(order)
	}
}

// Restore ends all faults on calls.
func (w *Watcher) Restore() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.refusal = nil
	for _, l := range w.launchers {
		l.send(tracer.Restore, 0)
	}
}

// EndFailure is like Restore, and also stops following how a failure is handled. It ends Poison and CountReads.
func (w *Watcher) EndFailure() {
	w.mu.Lock()
	w.failure = nil
	w.poison = nil
	w.malformed = nil
	w.setTrap(w.armed)
	w.mu.Unlock()
	w.Restore()
}

// noteImpairment passes on what a launcher says about its faults.
func (w *Watcher) noteImpairment(l *launcher, e tracer.Event) {
	if attempt, isPoison := w.poisonedAttempt(l, e); isPoison {
		w.noteAll(attempt)
	} else if e.Op == tracer.Impaired {
		l.impaired = true
		w.config.Note(appnote.Impaired{Instance: l.life.instance, Count: e.Size, Why: string(e.Data)})
	} else if l.impaired {
		l.impaired = false
		w.config.Note(appnote.Restored{Instance: l.life.instance, TCPLimit: int64(e.Size) * int64(time.Second)})
	}
}
