package steps

import (
	"cmp"
	"maps"
	"slices"

	"pestle/faults/tracer"
)

// maxWrites limits the writes of one instance to one place that are learned from a sample.
const maxWrites = 64

// sample holds the calls of all instances while one input was handled, in order.
type sample struct {
	input string
	calls []*call
}

// examples returns the writes of the sample that may be steps.
func (s sample) examples(idle *background, index int) (all []example) {
	sieve := newSieve(idle, func(id string) bool { return id == s.input })
	cues := map[*life]*call{}
	reads := map[channel]int{}
	for _, c := range s.calls {
		if c.Op == tracer.Read {
			reads[c.connection()]++
		}
		if w, kept := sieve.sift(c); kept {
			all = append(all, example{write: w, sample: index, cue: cues[c.life], reads: reads[c.connection()]})
		} else if c.Op == tracer.Read && c.Medium != tracer.Pipe && !idle.reads.has(c) {
			cues[c.life] = c
		}
	}
	// The login on a new connection is one step, if an id shows where it ends.
	carried := map[channel]bool{}
	for _, e := range all {
		carried[e.connection()] = carried[e.connection()] || e.named
	}
	return slices.DeleteFunc(all, func(e example) bool { return e.setup && !e.opens && carried[e.connection()] })
}

// model is what has been learned.
type model struct {
	patterns []*pattern     // in the order of the steps
	files    map[place]bool // the files whose names recur
}

// placeOf returns the place of a write. All files with random names are one place.
func (m *model) placeOf(w write) place {
	if w.Medium == tracer.File && !m.files[w.place] {
		return place{service: w.place.service, medium: tracer.File}
	}
	return w.place
}

func learn(idle *background, samples []sample) *model {
	m := &model{files: map[place]bool{}}
	examples, firstIn := make([][]example, len(samples)), map[place]int{}
	for i, s := range samples {
		examples[i] = s.examples(idle, i)
		for _, e := range examples[i] {
			firstIn[e.place] = cmp.Or(firstIn[e.place], i+1)
			m.files[e.place] = firstIn[e.place] <= i || len(samples) == 1
		}
	}
	for _, rest := range slices.Backward(examples) { // the latest sample has the least warming up
		for len(rest) > 0 {
			first := rest[0]
			together := func(e example) bool { return e.life == first.life && m.placeOf(e.write) == m.placeOf(first.write) }
			group := slices.DeleteFunc(slices.Clone(rest), func(e example) bool { return !together(e) })
			m.assign(m.placeOf(first.write), group[:min(len(group), maxWrites)])
			rest = slices.DeleteFunc(rest, together)
		}
	}
	m.patterns = slices.DeleteFunc(m.patterns, func(p *pattern) bool { return !p.isStep(len(samples)) })
	m.order()
	describe(m.patterns)
	return m
}

// assign adds one instance's writes to one place to the patterns, the most alike first, so that
// the order between threads may vary. A write that fits no pattern begins a new one.
func (m *model) assign(at place, group []example) {
	type pair struct{ pattern, example, grade int }
	var pairs []pair
	known := slices.DeleteFunc(slices.Clone(m.patterns), func(p *pattern) bool { return p.place != at })
	for i, p := range known {
		for j, e := range group {
			if grade := p.grade(e.write); grade >= similar || grade == samePlace && i == j && len(known) == len(group) {
				pairs = append(pairs, pair{i, j, grade})
			}
		}
	}
	slices.SortStableFunc(pairs, func(a, b pair) int { return b.grade - a.grade })
	taken, placed := make([]bool, len(known)), make([]bool, len(group))
	for _, p := range pairs {
		if !taken[p.pattern] && !placed[p.example] {
			taken[p.pattern], placed[p.example] = true, true
			known[p.pattern].examples = append(known[p.pattern].examples, group[p.example])
		}
	}
	for j, e := range group {
		if !placed[j] {
			m.patterns = append(m.patterns, &pattern{place: at, examples: []example{e}})
		}
	}
}

// isStep reports whether inputs cause the writes of a pattern.
func (p *pattern) isStep(samples int) bool {
	if p.always(func(e example) bool { return e.setup }) {
		return p.support() == samples // otherwise a pool was filling up
	}
	return 2*p.support() > samples
}

// order sorts the patterns by the number of others that usually precede them.
func (m *model) order() {
	rank := map[*pattern]int{}
	for _, p := range m.patterns {
		for _, other := range m.patterns {
			if p.countAfter(other, false) > other.countAfter(p, false) {
				rank[p]++
			}
		}
	}
	slices.SortStableFunc(m.patterns, func(a, b *pattern) int { return rank[a] - rank[b] })
	for i, p := range m.patterns {
		for _, other := range m.patterns[:i] {
			if p.countAfter(other, true) == p.support() {
				p.after = append(p.after, other)
			}
			if other.place.service == p.place.service {
				p.Continues = p.follows(other, sameThread)
				p.SameCall = p.follows(other, sameCall)
			}
		}
	}
}

// hiddenHandlers returns the busiest life of each service that never showed the sample's id.
func (s sample) hiddenHandlers(idle *background) []*life {
	writes, busiest := map[*life]int{}, map[string]*life{}
	for _, e := range s.examples(idle, 0) {
		if writes[e.life]++; e.cue != nil && writes[e.life] > writes[busiest[e.life.service]] {
			busiest[e.life.service] = e.life
		}
	}
	for _, c := range s.calls {
		if slices.Contains(c.ids, s.input) {
			delete(busiest, c.life.service)
		}
	}
	return slices.Collect(maps.Values(busiest))
}
