package steps

import (
	"path/filepath"
	"slices"
	"time"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

// This file finds the steps of an error path: the writes that an instance makes only after a failed call.

const (
	// mostErrorSteps limits the writes that count after one failed call.
	mostErrorSteps = 4
	// reactionTime is how long after the failure a write without the input counts. A later one may be
	// housekeeping that is too rare for the idle sample.
	reactionTime = int64(3 * time.Second)
)

// failure follows an instance after one of its calls has failed.
type failure struct {
	*hold
	model       *model
	sieve       *sieve
	made        []write // the steps of the error path so far
	redelivered bool    // the instance has read the input again, so the failed step is no retry any more

	holdAt  int // the number of the step before which a thread is to be held, or 0
	reached func(Hit)
}

func newFailure(learned *model, idle *background, h *hold) *failure {
	isInput := func(id string) bool { return id == h.input }
	return &failure{hold: h, model: learned, sieve: newSieve(idle, isInput)}
}

// follow takes the instance's next call, and returns the step of the error path that it is, if any.
func (f *failure) follow(c *call) (step appnote.ErrorStep, found bool) {
	w, kept := f.sieve.sift(c)
	if w.named && w.Op == tracer.Read && w.Medium != tracer.Pipe {
		f.redelivered = true
	}
	step.Keeps = w.named || w.setsAside
	isReaction := step.Keeps || c.At-f.at < reactionTime
	sameWrite := func(earlier write) bool { return earlier.place == w.place && likeness(earlier, w) == identical }
	if !kept || !isReaction || w.setup || w.routine || len(f.made) == mostErrorSteps || slices.ContainsFunc(f.made, sameWrite) {
		return step, false
	}
	switch usual := f.model.usualStep(w); {
	case usual == nil:
		step.Name = nameWrite(w)
	case usual == f.step && !f.redelivered:
		step.Name = "the retry of " + usual.Name
		f.redelivered = true // further retries are the same step
	default:
		return step, false
	}
	f.made = append(f.made, w)
	step.Number = len(f.made)
	return step, true
}

// usualStep returns the learned step that a write is, or nil.
func (m *model) usualStep(w write) (step *pattern) {
	const sharedWords = 50 // any two writes that contain the id count as similar
	best := similar - 1
	if w.named && w.Medium != tracer.File {
		best += sharedWords
	}
	for _, p := range m.patterns {
		if grade := p.grade(w); p.place == m.placeOf(w) && grade > best {
			step = p
			best = grade
		}
	}
	return step
}

// nameWrite describes a write that has been seen once.
func nameWrite(w write) string {
	switch w.Medium {
	case tracer.Incoming:
		return "the response to the caller"
	case tracer.File:
		return "the change of the file " + filePattern(filepath.Base(w.Target), w.ids)
	}
	return "the write to " + w.place.name
}

// followFailure passes a call to the failure that is being followed. It returns a note about a step
// that no earlier failure has shown, or nil. If it begins a hold, it returns the function that says so.
func (w *Watcher) followFailure(l *launcher, c *call) (note appnote.Note, reached func()) {
	f := w.failure
	if f == nil || f.launcher != l {
		return nil, nil
	}
	step, found := f.follow(c)
	switch {
	case !found:
	case step.Number == f.holdAt && c.Waiting:
		w.held = &hold{launcher: l, tid: c.TID, input: f.input}
		w.failure = nil
		delete(w.asides.found, f.input) // the crash that follows leaves that record unfinished
		w.sendMode(l)
		return nil, func() { f.reached(Hit{Instance: l.life.instance, Input: f.input, Name: step.Name}) }
	case f.holdAt == 0 && !w.errorSteps.has(c):
		w.errorSteps.add(c)
		return step, nil
	}
	return nil, nil
}
