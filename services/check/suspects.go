package check

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// This file lists the faults that could have caused an anomaly of an application. A list may be too
// long but must not be too short, because the strictest class in it decides.

// timeOrder answers when an application had gone on to newer inputs.
type timeOrder struct {
	inputs   []*input // In the order of their first sends.
	earliest []int64  // For each input, the earliest first effect of it and of all later ones.
}

func (a *application) timeOrder() timeOrder {
	o := timeOrder{inputs: a.inputs, earliest: make([]int64, len(a.inputs)+1)}
	o.earliest[len(a.inputs)] = math.MaxInt64
	for i, in := range slices.Backward(a.inputs) {
		o.earliest[i] = min(o.earliest[i+1], cmp.Or(in.firstAt, math.MaxInt64))
	}
	return o
}

// overtaken returns when an input that was sent after t first had an effect, or math.MaxInt64.
func (o timeOrder) overtaken(t int64) int64 {
	return o.earliest[sort.Search(len(o.inputs), func(i int) bool { return o.inputs[i].sentAt > t })]
}

// lineup finds the suspects of one verdict.
type lineup struct {
	*application
	timeOrder
	faults []trial // All faults, in the order of their beginnings.
	margin int64   // For how long an overtaken input may still be in work.
}

func (r *run) lineup(a *application) lineup {
	l := lineup{application: a, timeOrder: a.timeOrder(), faults: slices.Concat(a.trials.list, a.trials.others)}
	if a.trials.closes {
		l.faults = slices.DeleteFunc(l.faults, a.trials.isPartOfCheck)
	}
	slices.SortStableFunc(l.faults, func(x, y trial) int { return cmp.Compare(x.began, y.began) })
	if a.trials.listed() { // Listed faults do not wait until the application is idle.
		l.margin = r.cfg.Recovery
	}
	for i := range l.faults {
		f := &l.faults[i]
		if f.name == "" && f.over > 0 {
			f.until = l.overtaken(f.over)
		}
		f.until = cmp.Or(f.until, math.MaxInt64)
	}
	return l
}

// isPartOfCheck reports whether the harness injected a fault to check the recovery from a trial. What
// follows is then held against that trial.
func (l *trialLog) isPartOfCheck(f trial) bool {
	owner := l.at(f.began)
	return f.name == "" && owner.name != "" && (owner.until == 0 || f.began < owner.until)
}

// during returns the faults that were active, or from which the application was recovering, at some
// time in a period.
func (l lineup) during(from, to int64) (list []trial) {
	for _, f := range l.faults {
		if f.began <= to && from < f.until {
			list = append(list, f)
		}
	}
	return list
}

// exposure returns the faults that an input met from the time at which it was sent or handled, until
// the application had gone on to newer inputs or the harness had waited for it.
func (l lineup) exposure(from int64) []trial {
	to := l.overtaken(from)
	if to < math.MaxInt64 {
		to += l.margin
	}
	return l.during(from, min(to, l.trials.drainAfter(from)))
}

// ofLoss returns the suspects for an input without an effect.
func (l lineup) ofLoss(in *input) []trial {
	if closedAt := cmp.Or(in.closure.at, in.deadAt); closedAt > 0 {
		return aimedFirst(l.during(in.sentAt, closedAt), in)
	}
	var list []trial
	for _, at := range append([]int64{in.sentAt, in.ackedAt}, in.touches...) {
		list = append(list, l.exposure(at)...)
	}
	if !l.seesHandling() {
		list = append(list, l.ofCompanions(in)...)
	}
	return aimedFirst(list, in)
}

// ofDisappearance returns the suspects for an effect that the listings have lacked since some time. A
// trial's check reads the effects, so the effect was there before the trial in which it was missed.
func (l lineup) ofDisappearance(t *effectTally) []trial {
	if l.trials.listed() {
		return l.during(t.firstAt, t.goneAt)
	}
	return l.during(t.goneAt, t.goneAt)
}

// seesHandling reports whether the history shows each time that an instance takes an input up.
func (a *application) seesHandling() bool { return a.traced && !a.blind }

// ofCompanions returns the faults during which the inputs that were sent together with an input had
// their effects. If these had to wait, the input may have waited with them.
func (l lineup) ofCompanions(in *input) (list []trial) {
	t := l.trials.at(in.sentAt)
	for _, other := range l.timeOrder.inputs {
		together := t.began <= other.sentAt && other.sentAt < t.until
		if together && other.firstAt > t.until {
			list = append(list, l.during(other.firstAt, other.firstAt)...)
		}
	}
	return list
}

// ofRepeat returns the suspects for an effect that an input had several times. The cause of a repeat lies with the
// earlier effect: the later one is only the redelivery, which may come during any fault.
func (l lineup) ofRepeat(in *input, t effectTally) []trial {
	last := len(t.appeared) - 1
	if l.trials.listed() {
		return l.during(in.sentAt, t.appeared[last].to)
	}
	var resends []trial
	if in.copies > 1 {
		resends = l.during(in.sentAt, max(in.sentAt, in.ackedAt))
	}
	from := in.sentAt
	var causes []trial
	for i, effect := range t.appeared[:last] {
		causes = append(causes, l.ofEffect(in, from, effect, t.appeared[i+1].to)...)
		from = effect.to
	}
	return append(causes, resends...)
}

// ofEffect returns the faults that can explain why an effect was followed by another at the time next.
// The work on it began no earlier than from.
func (l lineup) ofEffect(in *input, from int64, effect period, next int64) []trial {
	at := effect.to
	touches := slices.DeleteFunc(slices.Clone(in.touches), func(t int64) bool { return t < from || t > at })
	if len(touches) == 0 || !l.seesHandling() {
		touches = append(touches, from)
	}
	var direct, later []trial
	disturbed := false // A fault may have come between the effect and its acknowledgement.
	for _, f := range l.faults {
		over := cmp.Or(f.over, f.until)
		foundInIt := f.began <= at && at < f.until
		inWork := slices.ContainsFunc(touches, func(t int64) bool { return t <= over && (t >= f.began || foundInIt) })
		aimed := f.input == in.id && from < f.until && f.began <= at
		if inWork || aimed {
			direct = append(direct, f)
			disturbed = disturbed || foundInIt && effect.from <= over
		} else if at < over && f.began <= next {
			later = append(later, f)
		}
	}
	direct = aimedFirst(direct, in)
	current := l.during(at, at)
	switch {
	case disturbed:
		return direct
	case len(later) > 0: // Any of them may have undone the acknowledgement.
		return append(later, direct...)
	case len(current) > 0:
		return append(current, direct...)
	}
	return append(direct, trial{})
}

// ofStall returns the suspects for an application, or one instance, that was found not to work.
func (l lineup) ofStall(s stall) []trial {
	if s.unfaulted {
		return nil
	}
	if l.trials.listed() {
		list := l.during(0, s.T)
		slices.Reverse(list)
		return list
	}
	list := l.during(s.T, s.T)
	if len(list) == 0 {
		list = []trial{{}}
	}
	for _, f := range l.faults { // A standby is not checked after every fault.
		if s.workedAt < f.struck && f.struck <= s.T {
			list = append(list, f)
		}
	}
	return list
}

// aimedFirst moves the faults that were aimed at an input to the front, the latest first.
func aimedFirst(list []trial, in *input) []trial {
	rank := func(t trial) int64 {
		if t.input == in.id {
			return -t.struck
		}
		return 0
	}
	slices.SortStableFunc(list, func(x, y trial) int { return cmp.Compare(rank(x), rank(y)) })
	return list
}
