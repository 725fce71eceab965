package steps

import "slices"

// This file holds a thread in the middle of a backlog. A service that reads several inputs at once does not
// show which of them a write is for, so the writes are counted instead.

// ArmAfter is like Arm, but lets each instance make the step for the given number of inputs first. A write
// for several inputs at once is held in any case. The service must be idle.
func (w *Watcher) ArmAfter(key string, inputs int, reached func(Hit)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.endHold()
	counter := &stepCounter{
		model: w.model, key: key, passes: inputs, made: map[*life]int{},
		sieve: newSieve(w.idle, func(string) bool { return true }),
	}
	w.setTrap(&trap{finder: counter, key: key, reached: reached})
}

// stepCounter is the finder of ArmAfter.
type stepCounter struct {
	model  *model
	sieve  *sieve
	key    string
	passes int
	made   map[*life]int // the writes so far that are like the step
}

func (*stepCounter) admit(string, int64) {}

func (s *stepCounter) match(c *call) (*pattern, string) {
	w, kept := s.sieve.sift(c)
	if !kept {
		return nil, ""
	}
	alike := s.model.mostAlike(w)
	place := slices.IndexFunc(alike, func(p *pattern) bool { return p.Key == s.key })
	if place < 0 {
		return nil, ""
	}
	earlier := s.made[c.life]
	s.made[c.life]++
	isDue := earlier/len(alike) >= s.passes && earlier%len(alike) == place
	isForSeveral := len(c.ids) > 1 && !c.Paged
	switch {
	case isForSeveral:
		return alike[place], c.ids[len(c.ids)/2]
	case !isDue:
		return nil, ""
	case len(c.ids) == 1 && !c.Paged:
		return alike[place], c.ids[0]
	}
	return alike[place], ""
}

// mostAlike returns the steps that a write may be. There are several if they differ only by their order.
func (m *model) mostAlike(w write) (steps []*pattern) {
	best := similar
	for _, p := range m.patterns {
		grade := p.grade(w)
		if p.place != m.placeOf(w) || grade < best {
			continue
		}
		if grade > best {
			steps = nil
			best = grade
		}
		steps = append(steps, p)
	}
	return steps
}
