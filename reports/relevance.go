package reports

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
)

// This file decides which events of a run with many faults bear on its violation. A timeline shows
// only those. The zero relevance accepts every event.

// relevance describes the part of a run that led to a violation.
type relevance struct {
	since  int64           // earlier exits and log entries belong to other faults
	broker string          // the broker that did not come back; "" for other violations
	others map[string]bool // the consumers that do not read the violation's channel

	blamed     []int // the faults of the most likely suspects
	onlyBlamed bool  // the suspects are episodes, so the other faults belong to other episodes
	until      int64 // later exits and log entries belong to other episodes; 0 if there is no such time
}

// blame makes the suspects of a run's main violation relevant.
func (r *relevance) blame(run Run, verdict checker.Verdict, effective []effectiveFault) {
	x := run.mainExplanation(verdict)
	if x == nil || len(run.blamed) == 0 {
		return
	}
	r.blamed, r.onlyBlamed = run.blamed, x.Suspects[0].Episode != 0
	var ends []int64
	for _, f := range effective {
		if slices.Contains(r.blamed, f.ref) {
			r.since = min(r.since, f.from)
			ends = append(ends, cmp.Or(f.to, math.MaxInt64-around))
		}
	}
	if r.onlyBlamed && x.Property == checker.NoDataLoss && ends != nil { // only a loss is noticed long after its cause
		r.until = slices.Max(ends) + around
	}
}

// ignoresStep reports whether a step tells of a broker's trouble in a later episode.
func (r relevance) ignoresStep(s Step) bool {
	return r.until != 0 && s.T > r.until && (s.Code == StepExited || s.Code == StepLogged)
}

// newRelevance returns what bears on the violation v, whose timeline follows the messages ids.
func newRelevance(slug string, v checker.Violation, ids []string, events []history.Event, effective []effectiveFault) (r relevance) {
	if slug == checker.ComesBack {
		r.broker = brokerOf(v)
	}
	if v.Channel != "" {
		r.others = consumersBeside(v.Channel, events)
	}
	first := slices.IndexFunc(events, func(e history.Event) bool { return slices.Contains(ids, e.ID) })
	if first >= 0 {
		r.since = events[first].T - around
		return r
	}
	r.since = min(r.lastDisruption(effective, v.T)-2*around, r.wentDown(events, effective, v.T))
	return r
}

// brokerOf returns the broker that a violation of comes-back is about, or "" if it names none.
func brokerOf(v checker.Violation) string {
	name, _, _ := strings.Cut(v.Detail, " ")
	if !isBroker(name) {
		return ""
	}
	return name
}

// consumersBeside returns the consumers that are seen on other channels, and never on this one.
func consumersBeside(channel string, events []history.Event) map[string]bool {
	others := map[string]bool{}
	for i := range events {
		e := &events[i]
		if role, _ := faults.RoleOf(e.Src); role != faults.Consumer || e.Channel == "" {
			continue
		}
		wasOther, seen := others[e.Src]
		others[e.Src] = e.Channel != channel && (wasOther || !seen)
	}
	return others
}

// lastDisruption returns the last time up to the violation at which a fault was active on r.broker,
// or on any broker if there is none. A missed deadline is proven long after that time. Without such
// a fault, it returns the time of the violation.
func (r relevance) lastDisruption(effective []effectiveFault, proven int64) int64 {
	var ends []int64
	for _, f := range effective {
		if f.from > proven || !r.hitsSuspect(&f) {
			continue
		}
		if f.to == 0 || f.to > proven {
			return proven
		}
		ends = append(ends, f.to)
	}
	if ends == nil {
		return proven
	}
	return slices.Max(ends)
}

func (r relevance) hitsSuspect(f *effectiveFault) bool {
	if r.broker != "" {
		return slices.Contains(f.processes(), r.broker)
	}
	return f.hitsBroker()
}

// wentDown returns the start of the first fault that ended r.broker after it was last ready. Without
// such a fault, it returns the time of the violation.
func (r relevance) wentDown(events []history.Event, effective []effectiveFault, proven int64) int64 {
	var readyAt int64
	for i := range events {
		if e := &events[i]; e.What == history.NoteReady && e.Target == r.broker && e.T <= proven {
			readyAt = e.T
		}
	}
	for _, f := range effective {
		spec, _ := faults.Find(faults.Kind(f.kind))
		if spec.Ends && f.from >= readyAt && slices.Contains(f.processes(), r.broker) {
			return min(f.from, proven)
		}
	}
	return proven
}

// ignoresFault reports whether a fault hit only clients that have no part in the violation.
func (r relevance) ignoresFault(f *effectiveFault) bool {
	if f.hitsBroker() {
		return false
	}
	takesPart := func(process string) bool { return !r.others[process] }
	return r.broker != "" || !slices.ContainsFunc(f.processes(), takesPart)
}

// ignoresAnswer reports whether an event is an answer of a consumer of another channel. A delivery
// there still matters, because it shows that the broker had the message.
func (r relevance) ignoresAnswer(e *history.Event) bool {
	return r.others[e.Src] && e.Ev != history.Consume
}

// isAboutOtherChannel reports whether an event is a note about a finish or a stored copy on a channel
// that the violation does not concern. If it concerns none, no slow finish matters.
func isAboutOtherChannel(e *history.Event, channel string) bool {
	switch e.What {
	case history.NoteFinishPending, history.NoteFinishTaken:
		return e.Channel != channel
	case history.NoteFinishConfirmed, history.NoteReplicaHas, history.NoteStored:
		return channel != "" && e.Channel != "" && e.Channel != channel
	}
	return false
}
