package steps

import (
	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

// dispatch handles one event of an instance.
func (w *Watcher) dispatch(l *launcher, e tracer.Event) {
	switch e.Op {
	case tracer.Untraced:
		w.config.Untraced(l.life.instance, string(e.Data))
	case tracer.Impaired, tracer.Restored:
		w.noteImpairment(l, e)
	default:
		w.dispatchCall(l, l.observe(e))
	}
}

func (w *Watcher) dispatchCall(l *launcher, c *call) {
	w.mu.Lock()
	w.notePeer(c)
	if w.idle.showsWork(c) {
		w.activity++
	}
	handled := w.noteInputs(l, c)
	if poll := l.polls.find(c); poll != nil && len(w.model.patterns) == 0 { // a learned step stays one
		w.idle.polls.add(poll)
	}
	if w.recording != nil && len(w.recording.calls) < maxSampleCalls {
		w.recording.calls = append(w.recording.calls, c)
	}
	if h := w.held; h != nil && h.launcher == l {
		h.othersWrote = h.othersWrote || c.Op.Changes()
		h.others.observe(c, h.input)
	}
	l.noteConnection(c)
	w.routes.observe(c, !w.learned)
	c.setsAside = w.asides.observe(c, !w.learned)
	errorStep, reached := w.followFailure(l, c)
	if reached == nil {
		reached = w.holdAtStep(l, c)
	}
	failed, attempt := w.failAgain(l, c)
	if attempt == nil {
		attempt = w.countRead(c)
	}
	copied := w.noteCopy(c)
	if c.Waiting && reached == nil && !failed {
		l.send(tracer.Resume, c.TID)
	}
	w.mu.Unlock()
	for _, input := range handled {
		w.config.Handled(l.life.instance, input)
	}
	w.noteAll(errorStep, attempt, copied)
	if reached != nil {
		reached()
	}
}

// noteAll passes on the notes that are not nil. The caller holds no lock.
func (w *Watcher) noteAll(notes ...appnote.Note) {
	for _, n := range notes {
		if n != nil {
			w.config.Note(n)
		}
	}
}

// noteInputs records the inputs of a call, and returns those that are new to the instance.
func (w *Watcher) noteInputs(l *launcher, c *call) (handled []string) {
	for _, id := range c.ids {
		novel := !w.seen[id]
		w.seen[id], c.novel = true, c.novel || novel
		if novel && w.armed != nil {
			w.armed.admit(id, c.At)
		}
		if (novel || !c.Paged) && l.markHandled(id) { // a page also holds the records of other instances
			handled = append(handled, id)
		}
	}
	if x := w.expected; x != nil && x.pending[l.life.service] {
		if x.match(c); len(x.current[l.life]) > 0 {
			delete(x.pending, l.life.service)
			if l.markHandled(x.input) {
				handled = append(handled, x.input)
			}
		}
	}
	return handled
}

// holdAtStep begins a hold if the call is the armed step. It then returns the function that says so.
func (w *Watcher) holdAtStep(l *launcher, c *call) (reached func()) {
	armed := w.armed
	if armed == nil {
		return nil
	}
	step, input := armed.match(c)
	if step == nil || step.Key != armed.key || !c.Waiting {
		return nil
	}
	if input == "" && w.expected != nil && l.handled[w.expected.input] {
		input = w.expected.input
	}
	w.held = &hold{launcher: l, tid: c.TID, step: step, call: c, input: input, at: c.At}
	w.expected = nil
	w.setTrap(nil)
	return func() { armed.reached(Hit{Instance: l.life.instance, Input: input}) }
}
