package effects

import (
	"maps"
	"slices"
	"strings"
	"time"

	"pestle/internal/appnote"
)

// This file follows the effects that a listing has had, and that later listings lack.

func (s *source) trackAbsences(now time.Time) {
	for e, copies := range s.copies {
		if s.listed[e] >= copies {
			delete(s.absentFrom, e)
		} else if s.absentFrom[e].IsZero() {
			s.absentFrom[e] = now
		}
	}
}

// isAbsent reports whether the latest listing has no copy of an input's effect that an earlier one had.
func (s *source) isAbsent(e effect) bool {
	return e.id != "" && !s.absentFrom[e].IsZero() && s.listed[e] == 0
}

// noteAbsences notes the number of absent effects, if it has changed.
func (l *Ledger) noteAbsences() {
	count := 0
	for _, s := range l.sources {
		for e := range s.absentFrom {
			if s.isAbsent(e) {
				count++
			}
		}
	}
	if count != l.absent {
		l.absent = count
		l.note(appnote.EffectsAbsent{Count: count})
	}
}

// ReportAbsent notes each absent effect as gone. If it returns, it is found again.
func (l *Ledger) ReportAbsent(now time.Time) {
	for _, name := range slices.Sorted(maps.Keys(l.sources)) {
		s := l.sources[name]
		l.noteGone(s, now, s.isAbsent)
	}
	l.noteAbsences()
}

// noteGone notes each copy of the chosen effects that the latest listing lacks.
func (l *Ledger) noteGone(s *source, now time.Time, chosen func(effect) bool) {
	byID := func(a, b effect) int { return strings.Compare(a.id, b.id) }
	for _, e := range slices.SortedFunc(maps.Keys(s.absentFrom), byID) {
		if e.id == "" || !chosen(e) {
			continue
		}
		for ; s.copies[e] > s.listed[e]; s.copies[e]-- {
			l.note(appnote.EffectGone{Name: s.Name, Input: e.id, MissingFor: int64(now.Sub(s.absentFrom[e]))})
		}
		delete(s.absentFrom, e)
	}
}
