//det:ring0

package scenarios

import (
	"slices"
	"strconv"

	"pestle/faults"
	"pestle/internal/form"
)

// This file handles faults that overlap the fault that triggers them, on the same process
// or on more brokers than the cluster can spare.

// Fault targets that refer to the target of the triggering fault.
const (
	sameProcess  = "same"
	otherBroker  = "other"
	otherBrokers = "others"
)

// maxRepeat is the limit of the key after.repeat.
const maxRepeat = 20

// causeLine returns the entry of the faults list that triggers f, if there is one.
func (s Scenario) causeLine(f faultLine) (cause faultLine, ok bool) {
	i := slices.IndexFunc(s.faults, func(c faultLine) bool { return f.after != nil && c.name != "" && c.name == f.after.fault })
	if i < 0 {
		return cause, false
	}
	return s.faults[i], true
}

// inheritFromCauses gives each triggered line the group of its trigger. A line with a
// relative target such as "same" also gets the trigger's target, so that it is validated
// like the trigger.
func (s Scenario) inheritFromCauses() {
	for i := range s.faults {
		f := &s.faults[i]
		if slices.Contains([]string{sameProcess, otherBroker, otherBrokers}, f.target) {
			f.relative, f.target, f.overlap = f.target, anyBroker, true
		}
		if cause, ok := s.causeLine(*f); ok {
			if f.group == "" {
				f.group = cause.group
			}
			if f.relative != "" && (cause.after == nil || cause.after.fault == "") {
				f.target = cause.target
			}
		}
	}
}

// checkRelative validates the keys that are relative to a triggering fault.
func (s Scenario) checkRelative(f faultLine) error {
	cause, triggered := s.causeLine(f)
	unrelated := f.after == nil || f.after.fault == ""
	switch path := f.path + ".target"; {
	case unrelated && f.relative != "":
		return s.contradiction(path, "is %s, which refers to the target of a triggering fault; name that fault in after.fault", f.relative)
	case unrelated && f.overlap:
		return s.contradiction(f.path+".overlap", "applies only to a fault that sets after.fault")
	case unrelated && s.hasKey(f.path+".after.repeat"):
		return s.contradiction(f.path+".after.repeat", "applies only to after.fault; use times to repeat other faults")
	case f.relative == "" || !triggered:
	case several(cause.target):
		return s.contradiction(path, "is %s, but the fault %s hits several brokers; name a target such as broker", f.relative, cause.name)
	case f.relative == sameProcess:
	case !clustered(s.Target):
		return s.contradiction(path, "is %s, but the target has one broker: %s", f.relative, s.moreBrokers())
	case !slices.ContainsFunc(s.candidates(cause.target), isBrokerTarget) && len(s.candidates(cause.target)) > 0:
		return s.contradiction(path, "is %s, which applies only to brokers, but the fault %s hits %s", f.relative, cause.name, cause.target)
	case f.relative == otherBrokers && (f.peer != "" || f.shape != "" || faults.IsOperation(faults.Kind(f.kind))):
		return s.contradiction(path, "is %s, but a %s fault must target a single process; write %s", f.relative, f.kind, otherBroker)
	}
	return nil
}

func isBrokerTarget(target string) bool {
	role, _ := faults.TargetRole(target)
	return role == faults.Broker
}

// checkOverlap checks that f has a possible target while the fault that triggers it is
// still active.
func (s Scenario) checkOverlap(f, cause faultLine) error {
	kind, causeKind := faults.Kind(f.kind), faults.Kind(cause.kind)
	until := cause.length.Hi + faults.Settle
	if f.overlap {
		until = cause.length.Hi
	}
	switch spec, _ := faults.Find(causeKind); {
	case f.after.delay.Lo >= until, faults.Stacks(kind, causeKind):
	case f.relative == otherBroker, f.relative == otherBrokers:
	case f.relative == "" && spec.Ends && faults.IsSelector(f.target) && !several(cause.target): // the role passes to another broker
	case f.relative == sameProcess, s.occupied(f, cause):
		word := f.target
		if f.relative != "" {
			word = f.relative
		}
		return s.contradiction(f.path+".target", "is %s, but the fault %s occupies that process for up to %s, and a %s fault cannot overlap a %s fault; %s",
			word, cause.name, form.FormatDuration(until), f.kind, cause.kind, s.heldAdvice(f, cause))
	}
	return nil
}

// occupied reports whether the fault that triggers f can hit every process that f could
// target, in a way that needs Fault.Overlap.
func (s Scenario) occupied(f, cause faultLine) bool {
	held := s.candidates(cause.target)
	return !s.sharesTarget(f, cause) && slices.ContainsFunc(held, func(target string) bool {
		if several(cause.target) && slices.Contains(brokersOf(s.Target), target) {
			return len(without(s.candidates(f.target), brokersOf(s.Target)...)) == 0
		}
		return len(without(s.candidates(f.target), target)) == 0
	})
}

// sharesTarget reports whether f always hits the process of the fault that triggers it, as
// a kill after bit rot does.
func (s Scenario) sharesTarget(f, cause faultLine) bool {
	return faults.Together(faults.Kind(f.kind), faults.Kind(cause.kind)) && len(without(s.candidates(cause.target), s.candidates(f.target)...)) == 0
}

// hitsAllItsTargets reports whether f targets several brokers, and need not spare one for the
// fault that triggers it.
func (s Scenario) hitsAllItsTargets(f, cause faultLine) bool {
	return several(f.target) && (f.after.delay.Lo >= cause.length.Hi+faults.Settle || s.occupied(f, cause) ||
		faults.Together(faults.Kind(cause.kind), faults.Kind(f.kind)))
}

// overlaps reports whether f is meant to overlap the fault that triggers it. It is if the
// scenario says so, or if f could not otherwise start when it is due.
func (s Scenario) overlaps(f, cause faultLine) bool {
	switch {
	case f.overlap:
		return true
	case faults.IsOperation(faults.Kind(f.kind)), faults.IsOperation(faults.Kind(cause.kind)):
		return false
	case f.after.delay.Lo >= cause.length.Hi+faults.Settle, s.sharesTarget(f, cause):
		return false
	}
	return s.occupied(f, cause) || s.tooManyAway(f, cause)
}

// tooManyAway reports whether f and the fault that triggers it would together make more
// brokers unavailable than the cluster tolerates.
func (s Scenario) tooManyAway(f, cause faultLine) bool {
	return s.takesAway(f) && s.takesAway(cause) && faults.Expendable(s.Target.Size()) < 2 && cause.target != allFollowers
}

// takesAway reports whether an entry of the scenario's faults list makes brokers of a
// cluster unavailable.
func (s Scenario) takesAway(f faultLine) bool {
	spec, _ := faults.Find(faults.Kind(f.kind))
	return clustered(s.Target) && spec.TakesAway && slices.ContainsFunc(s.candidates(f.target), isBrokerTarget)
}

// heldAdvice returns the advice for a scenario in which f's target is still occupied by the
// fault that triggers f.
func (s Scenario) heldAdvice(f, cause faultLine) string {
	advice := "wait longer with after.delay"
	if cause.length.Hi+faults.Settle > maxTimeout {
		advice = "shorten " + cause.name + " to " + form.FormatDuration(maxTimeout-faults.Settle) + " and set after.delay to " + form.FormatDuration(maxTimeout) + ", which is the longest delay"
	}
	spec, _ := faults.Find(faults.Kind(f.kind))
	if allHeld := !clustered(s.Target) || several(cause.target); allHeld && (len(spec.Roles) == 1 || isBroker(f.target) && (spec.CutsPower || spec.Kind == faults.Refuse)) { // this kind of fault can only target brokers, and none is free
		return advice
	}
	return "choose another target, or " + advice
}

// repeats returns the further faults that the key after.repeat adds to o.
func (s Scenario) repeats(seed uint64, o *occurrence) (more []*occurrence) {
	line := s.faults[o.line]
	if line.after == nil {
		return nil
	}
	previous := o
	for n := int64(1); n < between(stream(seed, o.key, "repeat"), line.after.repeat); n++ {
		previous = &occurrence{line: o.line, nth: o.nth, of: o.of, key: slices.Concat(o.key, []string{"repeat", strconv.FormatInt(n, 10)}), follows: previous}
		more = append(more, previous)
	}
	return more
}

// delayRepeat makes the delay of a repeated fault count from the planned end of the fault
// that it follows.
func (o *occurrence) delayRepeat() {
	if o.follows == nil {
		return
	}
	longest := int64(0)
	for _, f := range o.follows.faults() {
		longest = max(longest, f.For)
	}
	o.fault.Anchor.After.Delay += o.follows.fault.Anchor.After.Delay + longest
}

// relativeTargets returns the processes that a target such as "same" can mean, given the
// target that was drawn for the triggering fault.
func (s Scenario) relativeTargets(word, causeTarget string) []string {
	if word == sameProcess {
		return []string{causeTarget}
	}
	return without(brokersNamedLike(s.Target, causeTarget), causeTarget)
}

// markOverlap lifts the scheduler's limits for o, if it is meant to overlap its trigger.
func (s Scenario) markOverlap(o *occurrence) {
	line, cause := s.faults[o.line], o.cause.fault
	if !s.overlaps(line, s.faults[o.cause.line]) {
		return
	}
	o.fault.Overlap = true
	for i := range o.also {
		o.also[i].Overlap = true
	}
	if o.fault.Away > 0 {
		o.allowAway(s.Target.Size())
	}
	spec, _ := faults.Find(cause.Kind)
	same := o.fault.Target == cause.Target && !spec.Ends && faults.Stacks(o.fault.Kind, cause.Kind)
	o.fault.Anchor.After.SameRoles = faults.IsSelector(cause.Target) && (line.relative != "" || same)
}
