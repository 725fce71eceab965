package steps

import (
	"slices"
	"syscall"
	"time"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

// This file makes one call fail for each attempt at one input.
//
// A write that is not recognised succeeds, and the input then has its effect early. The report says so.

// attemptTime is the time in which repeated calls with nothing between them are one attempt. A buffered
// file is written again when it is closed, and a message can arrive in several reads.
const attemptTime = int64(50 * time.Millisecond)

// poison recognises the call of a step for one input.
type poison struct {
	*hold   // the first attempt
	model   *model
	fault   tracer.Fault
	showsID bool // the step's data, or its transaction's, has the input's id
	isFirst bool // the input has come from a peer, and no earlier step has written to the step's file
	rank    int  // the number of earlier steps that show the id to the same peer; -1 if the step does not show it

	current  map[*life]bool // the latest ids that the instance has read or written include the input's
	sent     map[*life]int  // the writes of the id to the peer since the instance read the input; no entry once the step's turn is over
	pending  map[*life]bool // the instance has received the input since its latest attempt
	attempts int
	failedAt map[*life]int64 // when the latest attempt began, unless another call has followed it
}

// Poison makes the call of the held thread fail, and lets the thread go on. Until EndFailure, the same call
// fails whenever any instance makes it for the same input. Each attempt is noted as appnote.Attempted.
func (w *Watcher) Poison(fault tracer.Fault) {
	w.mu.Lock()
	h := w.held
	if h == nil || h.step == nil || h.input == "" {
		w.mu.Unlock()
		return
	}
	w.held = nil
	w.poison = w.newPoison(h, fault)
	w.setTrap(nil)
	attempt := w.poison.fail(h.launcher, h.call)
	w.mu.Unlock()
	if attempt != nil { // the caller may be the one that takes the notes
		w.running.Go(func() { w.config.Note(attempt) })
	}
}

func (w *Watcher) newPoison(h *hold, fault tracer.Fault) *poison {
	withID := slices.DeleteFunc(slices.Clone(w.model.patterns), func(p *pattern) bool { return p.place != h.step.place || !p.showsID() })
	return &poison{
		hold: h, model: w.model, fault: fault,
		showsID: h.step.showsID() || h.call.Medium == tracer.File && w.storesIDs(h.step.place),
		isFirst: len(w.routes.delivered[h.input]) > 0 && !w.model.writesEarlierTo(h.step),
		rank:    slices.Index(withID, h.step),
		current: map[*life]bool{h.launcher.life: true}, sent: map[*life]int{}, pending: map[*life]bool{}, failedAt: map[*life]int64{},
	}
}

// writesEarlierTo reports whether any service has an earlier step at the file or peer of a step.
func (m *model) writesEarlierTo(step *pattern) bool {
	earlier := m.patterns[:slices.Index(m.patterns, step)]
	return slices.ContainsFunc(earlier, func(p *pattern) bool { return p.place.name == step.place.name })
}

// storesIDs reports whether some sample has written its input's id to a file.
func (w *Watcher) storesIDs(file place) bool {
	return slices.ContainsFunc(w.samples, func(s sample) bool {
		return slices.ContainsFunc(s.calls, func(c *call) bool { return c.place == file && slices.Contains(c.ids, s.input) })
	})
}

// failAgain makes a call fail if it is a further attempt of the poisoned one. attempt may be nil.
func (w *Watcher) failAgain(l *launcher, c *call) (failed bool, attempt appnote.Note) {
	p := w.poison
	if p == nil {
		return false, nil
	}
	p.track(c)
	if c.Waiting && p.isForInput(c) && p.isStep(c) {
		return true, p.fail(l, c)
	}
	delete(p.failedAt, c.life)
	if c.Op == tracer.Write && c.place == p.step.place && p.names(c) {
		p.countSent(c.life)
	}
	return false, nil
}

func (p *poison) countSent(l *life) {
	if sent, counting := p.sent[l]; counting && sent < p.rank {
		p.sent[l]++
		return
	}
	delete(p.sent, l)
}

func (p *poison) names(c *call) bool { return slices.Contains(c.ids, p.input) }

// track notes the signs that an instance has turned to the input, or away from it.
func (p *poison) track(c *call) {
	if len(c.ids) > 0 && !c.Paged {
		p.current[c.life] = p.names(c)
	}
	if c.Op != tracer.Read || !p.names(c) {
		return
	}
	if isReply := c.place == p.step.place && p.sent[c.life] > 0; !isReply {
		p.sent[c.life] = 0
	}
	if !c.Paged {
		p.pending[c.life] = true
	}
}

func (p *poison) isForInput(c *call) bool {
	switch {
	case c.Paged && p.showsID && p.isFirst: // the file cannot have the id yet
		return p.names(c)
	case c.Paged: // a page also holds the records of other inputs
		isInBatch := p.pending[c.life] && p.names(c) // further inputs have been read after it
		return isInBatch || p.current[c.life] && (p.names(c) || !p.showsID)
	case p.showsID:
		return p.names(c)
	}
	return p.current[c.life]
}

// isStep reports whether a write for the input is the poisoned call, and not one that handles its failure.
func (p *poison) isStep(c *call) bool {
	w := write{call: c, named: p.names(c)}
	switch {
	case c.Op != tracer.Write || c.control || p.model.placeOf(w) != p.step.place:
		return false
	case c.Medium == tracer.File || c.shape.equals(p.call.shape):
		return true
	case len(c.failurePhrases) > len(p.call.failurePhrases):
		return false
	}
	if usual := p.model.usualStep(w); usual != nil {
		return usual == p.step
	}
	sent, counting := p.sent[c.life]
	return counting && sent == p.rank // a new connection has no prepared statement, so its bytes differ
}

// fail makes a waiting thread's call fail. It returns the note for a new attempt at a file, or nil. The
// tracer confirms a fault on a connection first.
func (p *poison) fail(l *launcher, c *call) appnote.Note {
	delete(p.sent, c.life)
	delete(p.pending, c.life)
	if c.Medium != tracer.File {
		l.sendOrder(tracer.Order{Verb: tracer.Impair, Fault: p.fault, TID: c.TID})
		return nil
	}
	l.sendOrder(tracer.Order{Verb: tracer.Fail, Errno: int(syscall.ENOSPC), TID: c.TID})
	if began, ok := p.failedAt[c.life]; ok && c.At-began < attemptTime {
		return nil
	}
	p.failedAt[c.life] = c.At
	return p.count(l)
}

// count returns the note for one more attempt, or nil if there have been too many.
func (p *poison) count(l *launcher) appnote.Note {
	p.attempts++
	if p.attempts > appnote.MostAttempts {
		return nil
	}
	return appnote.Attempted{Instance: l.life.instance, Input: p.input}
}

// poisonedAttempt reports whether an event confirms the failure of a poisoned call. attempt may be nil.
func (w *Watcher) poisonedAttempt(l *launcher, e tracer.Event) (attempt appnote.Note, isPoison bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.poison == nil || e.Op != tracer.Impaired || e.Size == 0 {
		return nil, false
	}
	return w.poison.count(l), true
}
