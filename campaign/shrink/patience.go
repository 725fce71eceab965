package shrink

// This file keeps one step from using up the budget. A step that has done some work without making
// progress yields to the others, and gets more patience once they have nothing left to try. Work is
// counted instead of timed, so that a search stays deterministic.

const (
	// simulatedPatience is a number of simulator events, worth a few seconds of CPU time.
	simulatedPatience = 2_000_000
	// startEvents is the cost of setting up and checking a simulated run, as a number of events.
	startEvents = 4000
	// coarsePatience is a number of rejected candidates, for runs with real processes.
	coarsePatience = 4
	// patienceGrowth multiplies the patience after a round in which no step made progress.
	patienceGrowth = 4
)

// patience measures the work of the current step since it last made progress.
type patience struct {
	limit   uint64 // 0 means that no step yields
	wasted  uint64
	yielded bool // the current step has left a candidate untried
}

func (s *search) firstPatience() uint64 {
	if s.Coarse {
		runsToReject := s.Accept.Runs - s.Accept.Hits + 1
		return uint64(coarsePatience * runsToReject)
	}
	return simulatedPatience
}

// spend counts the work of a run. A run with real processes counts as 1.
func (p *patience) spend(t Trial) {
	if t.Events == 0 {
		p.wasted++
		return
	}
	p.wasted += startEvents + t.Events
}

// renew begins a step.
func (p *patience) renew() { *p = patience{limit: p.limit} }

// yields reports whether the current step must leave its next candidate untried.
func (p *patience) yields() bool {
	p.yielded = p.yielded || p.limit > 0 && p.wasted >= p.limit
	return p.yielded
}
