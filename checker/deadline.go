package checker

import (
	"cmp"
	"fmt"
)

// deadline is an obligation to do something within a time. Its clock stops while the test
// machine is stalled, while a broker or a client that it depends on waits for CPU, and while a slow first
// start explains a slow recovery. No excuse cancels it.
type deadline struct {
	from, allowed int64
	on            *scope // The broker in question, or run.onWorkload.
	stalls        *scope // The known stalls that stop the clock too; nil if none does.

	slack   int64       // Further time that a slow first start adds.
	ignores excuseCause // Causes that do not stop the clock.
}

// plain returns the deadline without any extension.
func (d deadline) plain() int64 { return d.from + d.allowed }

// due returns the extended deadline, and the causes of its extension.
func (r *run) due(d deadline) (int64, excuseCause) {
	of := (slowMachine | slowStart | knownStall) &^ (d.ignores | d.on.ignored())
	at, by := r.unexcusedUntil(d.from, d.allowed+d.slack, of, r.onBrokers.of(anyBroker), d.on, cmp.Or(d.stalls, d.on))
	return at, by | slowStart.when(d.slack > 0)
}

// passed reports whether the extended deadline is before time t.
func (r *run) passed(d deadline, t int64) bool {
	if t <= d.plain() {
		return false
	}
	due, _ := r.due(d)
	return t > due
}

// lackedCPU reports whether a broker or a client that the deadline depends on waited for a CPU for most of the
// time until t. The extension may then be too short, because a starved process also misses timeouts, and
// repeats work.
func (r *run) lackedCPU(d deadline, t int64) bool {
	return d.ignores&cpuStarved == 0 && r.mostlyStarved(d.from, t, d.on)
}

func (r *run) mostlyStarved(from, to int64, on *scope) bool {
	return r.lasted(from, to, (to-from)/2+1, cpuStarved, on)
}

// provesMiss reports whether an obligation that is unmet at time t is a violation on any machine.
func (r *run) provesMiss(d deadline, t int64) bool { return r.passed(d, t) && !r.lackedCPU(d, t) }

// doubtForCPU rules out a pass because of a violation that a lack of CPU may explain.
func (r *run) doubtForCPU(f *findings, v Violation) {
	if f.doubt == "" {
		f.doubt = fmt.Sprintf("a time limit was missed at %s (%s), but a broker or a client was waiting for CPU for most of that time; use a less loaded machine", r.at(v.T), describe(v.Code))
	}
}

// timeout returns the deadline for something that the harness waited for from the given time
// until now. The harness waits longer than a healthy target needs, so half of that time must
// be enough.
func (r *run) timeout(from int64, on *scope) deadline {
	return deadline{from: from, allowed: (r.now - from) / 2, on: on, ignores: slowStart}
}

// slowSince returns the ways in which the test machine has held up the workload since time t.
func (r *run) slowSince(t int64) excuseCause {
	return r.onWorkload.since(t, slowMachine) | r.onBrokers.of(anyBroker).since(t, slowMachine)
}

// starvationLag is the longest time by which CPU starvation or a machine stall is recorded
// after it began to delay the target, in ns.
const starvationLag = 2 * noticeLag

// metAt checks an obligation that was met at time t. The function describes the violation,
// given the extended deadline.
func (r *run) metAt(f *findings, d deadline, t int64, violation func(due int64) Violation) {
	if t <= d.plain() {
		return
	}
	r.judgeLater(f, starvationLag, func(f *findings) {
		switch due, by := r.due(d); {
		case t <= due:
			f.extend(by, due-d.plain())
		case r.lasted(due, due+noticeLag, t-due, cpuStarved, d.on): // Starvation is sampled, and recorded as the end of its sample.
			f.extend(cpuStarved, t-d.plain())
		case r.lackedCPU(d, t):
			r.doubtForCPU(f, violation(due))
		default:
			f.add(violation(due))
		}
	})
}

// unmet checks an obligation that is past its plain deadline, and that the history follows no
// further than now. If the extended deadline has not passed, the outcome is unknown, and
// unknown runs with the causes of the extension.
func (r *run) unmet(f *findings, d deadline, violation func(due int64) Violation, unknown func(*findings, Violation, excuseCause)) {
	now := r.now
	r.judgeLater(f, starvationLag, func(f *findings) { r.judgeUnmet(f, d, now, violation, unknown) })
}

func (r *run) judgeUnmet(f *findings, d deadline, t int64, violation func(due int64) Violation, unknown func(*findings, Violation, excuseCause)) {
	switch due, by := r.due(d); {
	case t < due:
		unknown(f, violation(d.plain()), by)
	case r.lackedCPU(d, t):
		r.doubtForCPU(f, violation(due))
	default:
		f.add(violation(due))
	}
}

// excuseWithDoubt counts an obligation with an unknown outcome as excused, and rules out a
// pass of its property.
func (r *run) excuseWithDoubt(f *findings, v Violation, by excuseCause) {
	f.excuse(by)
	r.addDoubt(f, v, by)
}

// doubtIfSlowMachine rules out a pass if the test machine is to blame for an unknown outcome.
func (r *run) doubtIfSlowMachine(f *findings, v Violation, by excuseCause) {
	if by&slowMachine != 0 {
		r.addDoubt(f, v, by)
	}
}

// addDoubt rules out a pass, because a deadline was missed and its extension was not observed to
// its end. A known stall raises no doubt, because the result names the deadlines that it extends.
func (r *run) addDoubt(f *findings, v Violation, by excuseCause) {
	if f.doubt != "" || by&knownStall != 0 {
		return
	}
	why := "the brokers' first start had been slow"
	if by&cpuStarved != 0 {
		why = "a broker or a client was waiting for CPU"
	} else if by&machineStall != 0 {
		why = "the machine was stalled"
	}
	f.doubt = fmt.Sprintf("a deadline was missed at %s (%s), but %s, and the run did not wait for the extended deadline; use a less loaded machine", r.at(v.T), describe(v.Code), why)
}

// always returns a description of a violation that does not depend on the deadline.
func always(v Violation) func(int64) Violation { return func(int64) Violation { return v } }
