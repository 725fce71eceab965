package steps

import (
	"maps"
	"slices"

	"pestle/run/internal/tracer"
)

// A service's bytes change when it restarts or prepares a statement. The matcher therefore asks
// for less after these numbers of inputs have passed without a hit.
const (
	missesToIgnoreShape = 2
	missesToIgnoreOrder = 3
)

// progress holds the steps that have been made for one input, each with the grade of its write.
type progress map[*pattern]int

// matcher recognises the steps of new inputs as they are about to be made.
type matcher struct {
	model   *model
	sieve   *sieve
	inputs  map[string]progress // the inputs that were first seen after the matcher began
	current map[*life]progress
	shown   map[*life]string // the id of the current input, or "" while it is hidden
	cued    map[cue]bool
	led     map[*pattern]int // how often each step has begun the work on a hidden input
}

// cue says that an instance has read what usually comes before a leading step.
type cue struct {
	life *life
	step *pattern
}

func newMatcher(learned *model, idle *background) *matcher {
	m := &matcher{
		model: learned, inputs: map[string]progress{}, current: map[*life]progress{}, shown: map[*life]string{},
		cued: map[cue]bool{}, led: map[*pattern]int{},
	}
	m.sieve = newSieve(idle, func(id string) bool { return m.inputs[id] != nil })
	return m
}

// admit adds an input that no instance has seen before. Redeliveries are never matched, because
// a fault proves little about an input that may have had its effect.
func (m *matcher) admit(id string) { m.inputs[id] = progress{} }

// misses returns the number of inputs before the current one.
func (m *matcher) misses() int {
	inputs := len(m.inputs)
	for _, n := range m.led {
		inputs = max(inputs, n)
	}
	return inputs - 1
}

// match takes the next call. It returns the step that the call is, or nil, and the input if known.
func (m *matcher) match(c *call) (*pattern, string) {
	w, kept := m.sieve.sift(c)
	m.track(w)
	if !kept {
		return nil, ""
	}
	step, grade := m.nextStep(w)
	if leader, g := m.leadingStep(w); g > grade {
		step, grade = leader, g
		m.current[c.life], m.shown[c.life] = progress{}, ""
		m.led[step]++
	}
	if step == nil {
		return nil, ""
	}
	delete(m.cued, cue{c.life, step})
	m.current[c.life][step] = grade
	if grade < similar && m.misses() < missesToIgnoreShape {
		return nil, ""
	}
	return step, m.shown[c.life]
}

// track notes the signs that an instance has turned to another input.
func (m *matcher) track(w write) {
	if w.named {
		if m.shown[w.life] == "" {
			maps.Copy(m.inputs[w.input], m.current[w.life])
		}
		m.current[w.life], m.shown[w.life] = m.inputs[w.input], w.input
	}
	if w.Op == tracer.Read && len(w.ids) == 0 {
		for _, p := range m.model.patterns {
			if p.leads() && p.isCue(w.call) && !m.sieve.idle.reads.has(w.call) {
				m.cued[cue{w.life, p}] = true
			}
		}
	}
}

// nextStep returns the step of the current input that is due and most like w. A step that was
// matched only by its place can be matched again by a better write.
func (m *matcher) nextStep(w write) (*pattern, int) {
	made := m.current[w.life]
	return m.best(w, func(p *pattern, grade int) bool {
		if made == nil || made[p] >= min(grade, similar) {
			return false
		}
		due := !slices.ContainsFunc(p.after, func(earlier *pattern) bool { return made[earlier] == unrelated })
		return due || grade >= similar && m.misses() >= missesToIgnoreOrder
	})
}

// leadingStep returns the step with which w would begin the work on a hidden input.
func (m *matcher) leadingStep(w write) (*pattern, int) {
	return m.best(w, func(p *pattern, grade int) bool {
		return p.leads() && (m.cued[cue{w.life, p}] || grade >= similar && !p.always(func(e example) bool { return e.cue != nil }))
	})
}

// best returns the earliest of the eligible steps that are most like w, or nil.
func (m *matcher) best(w write, eligible func(p *pattern, grade int) bool) (step *pattern, grade int) {
	at := m.model.placeOf(w)
	for _, p := range m.model.patterns {
		if p.place != at {
			continue
		}
		if g := p.grade(w); g > grade && eligible(p, g) {
			step, grade = p, g
		}
	}
	return step, grade
}
