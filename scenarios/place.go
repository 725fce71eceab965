//det:ring0

package scenarios

import (
	"cmp"
	"slices"

	"pestle/faults"
	"pestle/internal/form"
)

// placeTries is how many random start times are tried for a fault. To spread faults out,
// the first half of the tries stay in the fault's own part of the chaos phase.
const placeTries = 64

// hold is an interval during which a process is under a fault or recovering from it. Until
// the fault is scheduled, its times are relative to the fault's start.
type hold struct {
	kind   faults.Kind
	target string
	during faults.Window
	away   int  // Limit on unavailable brokers, from Fault.Away; 0 means no limit.
	joins  bool // Whether the fault is meant to overlap its trigger (Fault.Overlap).
}

// place chooses start times for the faults that have no trigger, and returns the faults
// that stay in the plan. Each fault, and any fault that it triggers, ends at least
// faults.Settle before the next quiet (fault-free) window. No process is under two
// conflicting faults at once. If a scenario entry produces n faults, each gets its own n-th
// of the time outside quiet windows.
//
// If random times do not leave room for all faults, they are packed without gaps. Faults
// with a chance below 100% are placed last, and dropped if they do not fit; assignRefs then
// also drops the faults that they would trigger.
//
// Faults with "when: last" run one after another from the given end of the chaos phase,
// which includes the fault groups. Their faults already have start times.
func (s Scenario) place(seed uint64, all []*occurrence, end int64) ([]*occurrence, error) {
	open := faultWindows(s.phases.Quiet, s.phases.Chaos)
	spread := func(o *occurrence, taken []hold) (int64, bool) { return o.drawStart(seed, open, taken) }
	packed := func(o *occurrence, taken []hold) (int64, bool) { return firstFree(open, o.holds(), taken) }

	var sure, maybe []*occurrence
	for _, o := range longestFirst(all) {
		switch line := s.faults[o.line]; {
		case line.group != "":
		case line.last:
			o.scheduleAt(end+faults.Clearance, nil)
			end += faults.Clearance + totalLength(o.holds())
		case line.chance < 1000:
			maybe = append(maybe, o)
		default:
			sure = append(sure, o)
		}
	}
	taken, crowded := placeAll(sure, spread)
	if crowded != nil {
		if taken, crowded = placeAll(sure, packed); crowded != nil {
			return nil, s.tooShortError(crowded)
		}
	}
	for _, o := range maybe {
		at, ok := spread(o, taken)
		if !ok {
			at, ok = packed(o, taken)
		}
		if !ok {
			o.dropped = true
			continue
		}
		taken = o.scheduleAt(at, taken)
	}
	var stay []*occurrence
	for _, o := range all {
		if !o.dropped {
			stay = append(stay, o)
		}
	}
	return stay, nil
}

// tooShortError returns the error for a fault that does not fit into the chaos phase.
func (s Scenario) tooShortError(o *occurrence) error {
	// If the fault does not fit between two fault-free windows, advise spacing the windows
	// further apart. A longer chaos phase alone would not help. Only the first and last
	// gaps can be longer than the others.
	every := s.file.Number("phases.quiet.every")
	if need := totalLength(o.holds()); need > every && len(s.phases.Quiet) > 0 {
		return s.contradiction("phases.quiet.every", "is %s, but %s needs %s between quiet windows, including %s of settling time; make phases.quiet.every and phases.chaos longer, shorten the fault, or set when: last on the fault",
			form.FormatDuration(every), s.describe(o), form.FormatDuration(need), form.FormatDuration(faults.Settle))
	}
	keys := "phases.chaos"
	if len(s.phases.Quiet) > 0 {
		keys += " or phases.quiet.every"
	}
	return s.contradiction("phases.chaos", "of %s is too short: %s needs %s, including %s of settling time, and does not fit between the quiet windows; make %s longer, or use fewer or shorter faults",
		form.FormatDuration(s.phases.Chaos), s.describe(o), form.FormatDuration(totalLength(o.holds())), form.FormatDuration(faults.Settle), keys)
}

// placeAll schedules each fault at the time that the callback picks. It returns the
// intervals that the faults occupy, or the first fault that does not fit.
func placeAll(timed []*occurrence, choose func(o *occurrence, taken []hold) (int64, bool)) (taken []hold, crowded *occurrence) {
	for _, o := range timed {
		at, ok := choose(o, taken)
		if !ok {
			return nil, o
		}
		taken = o.scheduleAt(at, taken)
	}
	return taken, nil
}

// scheduleAt sets the fault's start time and appends the time intervals that it occupies to
// the given list.
func (o *occurrence) scheduleAt(at int64, taken []hold) []hold {
	o.fault.Anchor.At = at
	for i := range o.also {
		o.also[i].Anchor.At = at
	}
	for _, h := range o.holds() {
		taken = append(taken, h.shifted(at))
	}
	return taken
}

// faultWindows returns the parts of the chaos phase in which faults may be active.
func faultWindows(quiet []Quiet, chaos int64) []faults.Window {
	var open []faults.Window
	from := int64(0)
	for _, q := range quiet {
		open = append(open, faults.Window{From: from, To: q.From})
		from = q.To + faults.Clearance
	}
	return append(open, faults.Window{From: from, To: chaos})
}

// longestFirst returns the faults that have no trigger, longest first, because those are
// the hardest to place.
func longestFirst(all []*occurrence) []*occurrence {
	timed := withTime(all)
	slices.SortStableFunc(timed, func(a, b *occurrence) int {
		return cmp.Compare(totalLength(b.holds()), totalLength(a.holds()))
	})
	return timed
}

// byTime returns the faults that have no trigger, sorted by start time.
func byTime(all []*occurrence) []*occurrence {
	timed := withTime(all)
	slices.SortStableFunc(timed, func(a, b *occurrence) int {
		return cmp.Compare(a.fault.Anchor.At, b.fault.Anchor.At)
	})
	return timed
}

func withTime(all []*occurrence) []*occurrence {
	var timed []*occurrence
	for _, o := range all {
		if o.fault.Anchor.After == nil {
			timed = append(timed, o)
		}
	}
	return timed
}

// holds returns the intervals occupied by the fault and by the faults that it triggers,
// relative to its start.
func (o *occurrence) holds() []hold {
	var out []hold
	for _, f := range o.faults() {
		out = append(out, holdOf(f, 0))
	}
	for _, e := range o.effect {
		for _, f := range e.faults() {
			out = append(out, holdOf(f, f.Anchor.After.Delay))
		}
	}
	return out
}

// holdOf returns the time interval that f occupies, including recovery, if it starts at the
// given time.
func holdOf(f faults.Fault, from int64) hold {
	return hold{f.Kind, f.Target, faults.Window{From: from, To: from + f.For + faults.Settle}, f.Away, f.Overlap}
}

// shifted returns the interval moved later by the given number of nanoseconds.
func (h hold) shifted(at int64) hold {
	h.during.From += at
	h.during.To += at
	return h
}

// overlaps reports whether two intervals overlap in time.
func (h hold) overlaps(o hold) bool {
	return h.during.From < o.during.To && o.during.From < h.during.To
}

// clashes reports whether two faults must not overlap, because they may target the same
// process and their kinds cannot be combined.
func (h hold) clashes(o hold) bool {
	if faults.IsOperation(h.kind) || faults.IsOperation(o.kind) {
		return false // a procedure such as an upgrade waits at run time until the broker is free
	}
	return faults.MayMeet(h.target, o.target) && !faults.Together(h.kind, o.kind)
}

// totalLength returns the time from a fault's start to the end of its last interval.
func totalLength(holds []hold) int64 {
	longest := int64(0)
	for _, h := range holds {
		longest = max(longest, h.during.To)
	}
	return longest
}

// drawStart draws a free start time for the fault, preferably in the slice of the chaos
// phase that is assigned to it. It reports false if it finds none.
func (o *occurrence) drawStart(seed uint64, open []faults.Window, taken []hold) (int64, bool) {
	holds := o.holds()
	length := totalLength(holds)
	room := int64(0) // number of possible start times, one per millisecond
	for _, w := range open {
		room += countStarts(w, length)
	}
	if room == 0 {
		return 0, false
	}
	r := stream(seed, o.key, "at")
	share := max(1, room/int64(o.of))
	for try := range placeTries {
		n := r.Below(room)
		if try < placeTries/2 {
			n = min(room-1, int64(o.nth)*share+r.Below(share))
		}
		if at := nthStart(open, length, n); isFree(at, holds, taken) {
			return at, true
		}
	}
	return 0, false
}

// countStarts returns the number of start times, one per millisecond, at which a fault of
// the given length fits into w.
func countStarts(w faults.Window, length int64) int64 {
	if w.To-w.From < length {
		return 0
	}
	return (w.To-w.From-length)/millisecond + 1
}

// nthStart returns the n-th possible start time across all windows, counting from 0.
func nthStart(open []faults.Window, length, n int64) int64 {
	for _, w := range open {
		if k := countStarts(w, length); n >= k {
			n -= k
			continue
		}
		return w.From + n*millisecond
	}
	panic("scenarios: a fault's start time is outside every period in which faults may start")
}

// isFree reports whether a fault can start at the given time. It must not conflict with a
// scheduled fault or take down too many brokers.
func isFree(at int64, holds, taken []hold) bool {
	for i, h := range holds {
		h = h.shifted(at)
		away, most := 0, h.away
		for j, o := range holds {
			if o = o.shifted(at); o.away > 0 && (i == j || h.target != o.target && h.overlaps(o) && !h.joins && !o.joins) {
				away++
			}
		}
		for _, t := range taken {
			if !h.overlaps(t) {
				continue
			}
			if h.clashes(t) {
				return false
			}
			if t.away > 0 && h.target != t.target {
				away, most = away+1, min(most, t.away)
			}
		}
		if h.away > 0 && away > most {
			return false
		}
	}
	return true
}

// firstFree returns the earliest start time at which a fault conflicts with no other. It
// only needs to try the start of each period that allows faults and the end of each
// occupied interval.
func firstFree(open []faults.Window, holds, taken []hold) (int64, bool) {
	length := totalLength(holds)
	var candidates []int64
	for _, w := range open {
		candidates = append(candidates, w.From)
	}
	for _, h := range holds {
		for _, t := range taken {
			if h.clashes(t) || h.away > 0 && t.away > 0 {
				candidates = append(candidates, t.during.To-h.during.From)
			}
		}
	}
	slices.Sort(candidates)
	for _, at := range candidates {
		inside := slices.ContainsFunc(open, func(w faults.Window) bool { return at >= w.From && at+length <= w.To })
		if inside && isFree(at, holds, taken) {
			return at, true
		}
	}
	return 0, false
}
