package trials

import "pestle/internal/appnote"

// This file keeps a wait going until a lack of CPU no longer excuses the application.

// starvation adds up the time in which some process has waited for a CPU, as the checker does.
type starvation struct {
	total   int64
	periods []period // in order, and without overlaps
}

type period struct{ from, to int64 }

// add records a period that ends now.
func (s *starvation) add(now, length int64) {
	added := period{now - length, now}
	for len(s.periods) > 0 && s.periods[len(s.periods)-1].to >= added.from {
		last := s.periods[len(s.periods)-1]
		s.periods = s.periods[:len(s.periods)-1]
		s.total -= last.to - last.from
		added.from = min(added.from, last.from)
	}
	s.periods = append(s.periods, added)
	s.total += added.to - added.from
}

// outlastStarvation returns the function that reports whether a wait that begins now has had the time
// without starvation that the checker demands. A service that spins on a dead connection starves
// itself and the others, and would otherwise never be blamed.
func (r *recovery) outlastStarvation() func() bool {
	const margin = 5 * second // for the last notes of starvation, and the next reading of the effects
	began := r.world.Now()
	before := r.starved.total
	return func() bool {
		starved := r.starved.total - before
		mostlyRan := 2*(starved+margin) < r.world.Now()-began
		return starved == 0 || mostlyRan || r.world.Reached(began+min(appnote.EnoughCPU+starved+margin, backlogRounds*r.fleet.patience()))
	}
}
