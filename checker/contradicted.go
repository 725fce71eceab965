package checker

import (
	"slices"
)

// ContradictedFaults lists, by their numbers in the plan, the faults that were reported as
// effective although the history shows that their targets kept working. They do not count
// as coverage.
func (c *Checker) ContradictedFaults() []int {
	refs := slices.Clone(c.run.faults.contradicted)
	//det:orderfree the list is sorted
	for ref, list := range c.run.faults.byRef {
		if allContradicted(list, c.run.now) {
			refs = append(refs, ref)
		}
	}
	slices.Sort(refs)
	return refs
}

// allContradicted reports whether every process and link that a fault hit kept working
// despite it.
func allContradicted(list []*fault, now int64) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(f *fault) bool { return !f.contradicted(now) })
}

// activity is the work that a process or link did although a fault should have stopped it.
// Only messages that were sent after the fault took effect count.
type activity struct {
	workedAt       int64 // Time of the first work after the fault had had noticeLag to take hold; 0 if none.
	lastWork       int64 // Time of the latest work; 0 if none.
	longestSilence int64 // Longest time without work before lastWork.
}

// recordActivity records that the given processes and links handled a message sent at t.
func (r *run) recordActivity(t int64, on ...*scope) {
	for _, s := range on {
		f := s.silent
		if f == nil || t <= f.began {
			continue
		}
		f.longestSilence, f.lastWork = f.silence(r.now), r.now
		if f.workedAt == 0 && t >= f.began+noticeLag {
			f.workedAt = r.now
		}
	}
}

// silence returns the longest time without work from the start of the fault until now.
func (f *fault) silence(now int64) int64 { return max(f.longestSilence, now-max(f.began, f.lastWork)) }

// recordRestart records that a process was restarted, which proves that a graceful stop
// worked. It clears any suspicion raised by work that the process did while shutting down.
func (s *scope) recordRestart() {
	if f := s.silent; f != nil && f.cause == stopped {
		f.activity, s.silent = activity{}, nil
	}
}

// shortestJudgedPause is the shortest pause that steady work can contradict, in ns. In a
// shorter one, the work may have followed an end that was recorded late.
const shortestJudgedPause = 300_000_000

// contradicted reports whether a process or link kept working although the fault should have
// stopped it. Both ends of a fault are recorded inexactly, so the work must be well inside
// it. A pause is also contradicted if the work never ceased for a third of its length.
func (f *fault) contradicted(now int64) bool {
	length := now - f.began
	return f.workedAt > 0 && f.workedAt+noticeLag <= now ||
		f.spec.Pauses && length >= shortestJudgedPause && f.silence(now) < min(length/3, noticeLag)
}
