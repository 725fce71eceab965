package faults

import (
	"slices"

	"pestle/internal/filepoint"
)

// This file schedules the faults at file points. Such a fault is never postponed: it starts while the
// broker is held before a call, or waits for the next matching call.

// fileWatch is the state of a fault that waits for a file operation.
type fileWatch struct {
	trigger filepoint.Trigger
	period  Window   // in which calls count
	length  int64    // until the planned end of the fault and of those that it triggers
	started []string // the brokers that have started in that period
	reached bool     // the fault is to start at the call before which a broker is held
	call    string   // the latest call that counted
	blocked Reason   // why the fault did not start at its point, or ""
}

func (s *Scheduler) newFileWatch(f Fault, all []Fault) *fileWatch {
	w := &fileWatch{period: s.periodOf(f.Group, all), length: f.For}
	if f.Episode != 0 {
		w.period = recoveryOf(f.Episode, all, s.chaos)
	}
	w.trigger, _ = filepoint.ParseTrigger(f.Anchor.After.Point) // the plan is valid
	for _, other := range all {
		if after := other.Anchor.After; after != nil && after.Fault == f.Ref {
			w.length = max(w.length, after.Delay+other.For)
		}
	}
	return w
}

// periodOf returns the time in which a group runs, or for "" the time before all groups.
func (s *Scheduler) periodOf(group string, all []Fault) Window {
	timed := slices.DeleteFunc(slices.Clone(all), func(f Fault) bool { return f.Anchor.After != nil })
	period := Window{To: s.chaos}
	if group != "" {
		period.From = s.chaos
	}
	for _, f := range timed {
		if f.Group == group {
			period.From = min(period.From, f.Anchor.At)
		}
	}
	for _, f := range timed {
		if (f.Group != group || f.Episode != 0) && f.Anchor.At > period.From {
			period.To = min(period.To, f.Anchor.At)
		}
	}
	for _, w := range s.quiet {
		if group != "" && w.From > period.From {
			period.To = min(period.To, w.From)
		}
	}
	return period
}

func (it *item) watchesFiles(now int64) bool {
	return it.file != nil && it.state == waiting && it.file.period.From <= now && now < it.file.period.To
}

// Starting records that a broker is about to start, and reports whether a fault waits for its file
// operations. A fault of a group sees only the brokers that start during the group. That aims it at a
// recovery and a catch-up, and spares the rest of the run the cost of tracing.
func (s *Scheduler) Starting(now int64, broker string) (watched bool) {
	for i := range s.items {
		if it := &s.items[i]; it.watchesFiles(now) && it.fault.WatchesFilesOf(broker) {
			it.file.started = append(it.file.started, broker)
			watched = true
		}
	}
	return watched
}

// FilePoints returns the file points that faults wait for now. If needsLeaders is true, the caller
// must supply the leaders with Lead before it reports a file operation to Point.
func (s *Scheduler) FilePoints(now int64) (points []string, needsLeaders bool) {
	for i := range s.items {
		if it := &s.items[i]; it.watchesFiles(now) {
			points = append(points, it.fault.Anchor.After.Point)
			needsLeaders = needsLeaders || it.fault.hasSelector() && it.fault.Target != Caller
		}
	}
	return points, needsLeaders
}

// countFileCall is Point for a file operation.
func (s *Scheduler) countFileCall(broker, call string) (came bool) {
	s.cluster.Caller = broker
	for i := range s.items {
		it := &s.items[i]
		if it.watchesFiles(s.now) && it.file.trigger.Selects(call) && s.countsCallsOf(it, broker) {
			it.passed++
			it.file.call = call
			it.file.reached = it.passed >= it.fault.Anchor.After.Count
			came = came || it.file.reached
		}
	}
	return came
}

// countsCallsOf reports whether a broker's calls can trigger a fault.
func (s *Scheduler) countsCallsOf(it *item, broker string) bool {
	f := it.fault
	predatesGroup := f.isSequenced() && !slices.Contains(it.file.started, broker)
	if predatesGroup || !f.WatchesFilesOf(broker) {
		return false
	}
	onlyTarget := f.FailsCall() || f.Anchor.After.Process == AnyProcess && IsSelector(f.Target)
	target, _ := s.cluster.find(f.Target)
	return !onlyTarget || target == broker
}

// DueAtCall is like Due for the faults whose point is the file operation that was just reported to
// Point. obstacle returns the caller's own reason why a fault cannot start, or "".
func (s *Scheduler) DueAtCall(obstacle func(Fault) Reason) (due []Fault) {
	for i := range s.items {
		it := &s.items[i]
		if it.file == nil || !it.file.reached {
			continue
		}
		it.file.reached = false
		it.file.blocked = s.obstacleAtCall(it, obstacle)
		if it.file.blocked == "" {
			it.due = s.now
			due = append(due, s.begin(it))
		}
	}
	s.cluster = Cluster{}
	return due
}

func (s *Scheduler) obstacleAtCall(it *item, other func(Fault) Reason) Reason {
	f, found := Resolve(it.fault, s.cluster)
	switch {
	case !found:
		return ReasonNoSelectorMatch
	case !s.fitsNow(it):
		return ReasonNoTimeLeft
	case s.tooManyAway(f):
		return ReasonTooManyAway
	case s.busy(f):
		return ReasonTargetBusy
	}
	return other(f)
}

// fitsNow reports whether there is time for a fault at a file point and for those that it triggers. A
// broker may refuse work after a failed call, so the restart that follows must not be postponed.
func (s *Scheduler) fitsNow(it *item) bool {
	if it.fault.isSequenced() { // the plan's clock stops for it
		return true
	}
	at, _ := s.earliestStart(s.now, Fault{For: it.file.length})
	return at == s.now && at+it.file.length+Margin <= it.file.period.To
}

// noteAtCall returns the note of a fault that has taken effect at a file point.
func (it *item) noteAtCall() string {
	where := "at " + it.file.call + " on " + it.roles.Caller
	if it.note == "" {
		return where
	}
	return where + ": " + it.note
}
