package steps

import (
	"maps"
	"slices"
	"time"

	"pestle/faults/tracer"
)

// A service's bytes change when it restarts or prepares a statement. The matcher therefore asks
// for less after these numbers of inputs have passed without a hit.
const (
	missesToTrustID     = 1 // a write with the input's id need not follow the usual steps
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
	rounds  map[*pattern]rounds // by what revealed the inputs
	misses  int                 // the number of rounds before the current one
}

// rounds counts inputs. Those that arrive within burstTime count as one.
type rounds struct {
	count int
	began int64
}

const burstTime = int64(50 * time.Millisecond)

// cue says that an instance has read what usually comes before a leading step.
type cue struct {
	life *life
	step *pattern
}

func newMatcher(learned *model, idle *background) *matcher {
	m := &matcher{
		model: learned, inputs: map[string]progress{}, current: map[*life]progress{}, shown: map[*life]string{},
		cued: map[cue]bool{}, rounds: map[*pattern]rounds{},
	}
	m.sieve = newSieve(idle, func(id string) bool { return m.inputs[id] != nil })
	return m
}

// admit adds an input that no instance has seen before. Redeliveries are never matched, because
// a fault proves little about an input that may have had its effect.
func (m *matcher) admit(id string, at int64) {
	m.inputs[id] = progress{}
	m.countRound(nil, at)
}

// countRound counts an input that a leading step, or with nil its id, has revealed.
func (m *matcher) countRound(sign *pattern, at int64) {
	r := m.rounds[sign]
	if r.count == 0 || at-r.began >= burstTime {
		m.misses, m.rounds[sign] = max(m.misses, r.count), rounds{count: r.count + 1, began: at}
	}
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
		m.countRound(step, c.At)
	}
	if step == nil {
		return nil, ""
	}
	delete(m.cued, cue{c.life, step})
	m.current[c.life][step] = grade
	if grade < similar && m.misses < missesToIgnoreShape {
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
		anyOrder := m.misses >= missesToIgnoreOrder || w.named && m.misses >= missesToTrustID
		return due || grade >= similar && anyOrder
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
