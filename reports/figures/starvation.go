package figures

import (
	"pestle/history"
	"pestle/internal/runnote"
)

// This file decides which times a busy machine may explain.

const (
	// starvationSample is the time that one note about a wait for a CPU covers.
	starvationSample = 1_000_000_000
	// starvationLag is the time after which such a note has surely been written.
	starvationLag = 2 * starvationSample
)

// starvation knows when a broker or a client lacked CPU time. It learns that late, so measurements wait here.
type starvation struct {
	lacking periods // as long as the waits for a CPU
	samples periods // the samples that had such a wait at some unknown moment
	waiting []measurement

	harness  string // the source of the phases
	ticks    bool   // it writes heartbeats
	lastSign int64  // the time of its latest event
}

// measurement is a time that awaits the news of the machine.
type measurement struct {
	over   period
	record func(isStarved bool)
}

// observe must see each event.
func (s *starvation) observe(e *history.Event) {
	if e.Ev == history.Phase {
		s.harness = e.Src
	}
	if e.Src == s.harness {
		if s.ticks && e.T-s.lastSign >= starvationSample { // the whole machine stood still
			s.add(e.T, e.T-s.lastSign)
		}
		s.ticks, s.lastSign = s.ticks || e.What == history.NoteTick, e.T
	}
	if waited := waitForCPU(e); waited > 0 {
		s.add(e.T, waited)
	}
	s.recordUntil(e.T - starvationLag)
}

func (s *starvation) add(now, waited int64) {
	s.lacking.add(period{now - waited, now})
	s.samples.add(period{now - max(waited, starvationSample), now})
}

// explains reports whether CPU time was lacking for half of a period, or may have been if that is short.
func (s *starvation) explains(over period) bool {
	lacking := s.lacking
	if over.length() <= starvationSample {
		lacking = s.samples
	}
	return 2*lacking.outside(over) < over.length()
}

// waitForCPU returns the wait that an event reports, or 0.
func waitForCPU(e *history.Event) int64 {
	switch e.What {
	case history.NoteStarved:
		return runnote.Read[runnote.Starved](e).For
	case history.NoteClientStarved:
		return runnote.Read[runnote.ClientStarved](e).For
	}
	return 0
}

// judge calls record once it is known whether some process lacked CPU time for half of a period that has ended.
func (s *starvation) judge(over period, record func(isStarved bool)) {
	s.waiting = append(s.waiting, measurement{over, record})
}

func (s *starvation) recordUntil(t int64) {
	for len(s.waiting) > 0 && s.waiting[0].over.to <= t {
		first := s.waiting[0]
		s.waiting = s.waiting[1:]
		first.record(s.explains(first.over))
	}
}
