package steps

import (
	"slices"

	"pestle/faults/tracer"
)

// The grades of likeness between a write and a step. Shared words add up to 100 to similar.
const (
	unrelated = 0
	samePlace = 1
	similar   = 100
	identical = 300
)

// example is a write in a sample.
type example struct {
	write
	sample int
	cue    *call // the latest read before it that an idle service does not make, or nil
	reads  int   // the number of reads on its connection before it
}

// pattern is a step with the evidence by which it is recognised.
type pattern struct {
	Step
	place    place
	examples []example  // the latest sample's first
	after    []*pattern // the steps that the same instance has always made before it
}

// grade returns the likeness of a write at the pattern's place to the best of the examples.
func (p *pattern) grade(w write) (best int) {
	for _, e := range p.examples {
		best = max(best, likeness(e.write, w))
	}
	return best
}

func likeness(a, b write) int {
	switch {
	case a.Op != b.Op:
		return unrelated
	case a.Medium == tracer.File:
		return similar // the writes to a file differ by their order
	case a.named != b.named:
		return samePlace
	case a.shape.equals(b.shape):
		return identical
	case a.routine && b.routine: // two different ones of the few idle writes
		return unrelated
	case a.named || a.shape.resembles(b.shape): // a prepared statement keeps nothing but the id
		return similar + a.shape.overlap(b.shape)
	}
	return samePlace
}

// count returns the number of samples with an example that meets a condition.
func (p *pattern) count(meets func(example) bool) int {
	samples := map[int]bool{}
	for _, e := range p.examples {
		if meets(e) {
			samples[e.sample] = true
		}
	}
	return len(samples)
}

// support returns the number of samples that have the step.
func (p *pattern) support() int { return p.count(func(example) bool { return true }) }

func (p *pattern) always(meets func(example) bool) bool { return p.count(meets) == p.support() }

// showsID reports whether the step's data has the input's id.
func (p *pattern) showsID() bool {
	return slices.ContainsFunc(p.examples, func(e example) bool { return e.named })
}

// countAfter returns the number of samples in which p came after other.
func (p *pattern) countAfter(other *pattern, sameLife bool) int {
	return p.count(func(e example) bool {
		return slices.ContainsFunc(other.examples, func(o example) bool {
			return o.sample == e.sample && o.At < e.At && (!sameLife || o.life == e.life)
		})
	})
}

// follows reports whether, in every sample, the step came after the previous one and was related to it.
func (p *pattern) follows(previous *pattern, related func(earlier, later example) bool) bool {
	return p.support() == previous.support() && p.always(func(e example) bool {
		return slices.ContainsFunc(previous.examples, func(o example) bool {
			return o.sample == e.sample && o.At < e.At && related(o, e)
		})
	})
}

func sameThread(a, b example) bool { return a.thread() == b.thread() }

// sameCall reports whether two writes went to one connection, with no read between them.
func sameCall(a, b example) bool {
	return a.Medium != tracer.File && a.connection() == b.connection() && a.reads == b.reads
}

// leads reports whether the step is the first sign of an input whose id is hidden.
func (p *pattern) leads() bool { return p.ByPosition && len(p.after) == 0 }

// isCue reports whether a read is like one that came before the step.
func (p *pattern) isCue(c *call) bool {
	return slices.ContainsFunc(p.examples, func(e example) bool {
		return e.cue != nil && e.cue.place == c.place && e.cue.shape.resembles(c.shape)
	})
}
