package trials

import (
	"pestle/history"
	"pestle/services"
	"pestle/services/internal/inputs"
)

const (
	millisecond = int64(1_000_000)
	second      = 1000 * millisecond
)

// runner runs the trials of one run.
type runner struct {
	*bench
	schedule *schedule
	task     task // the work in progress, or nil
}

// newRunner returns the runner for a plan with an application.
func newRunner(plan services.Plan, record *inputs.Record, w World) *runner {
	b := newBench(plan, record, w)
	return &runner{bench: b, schedule: newSchedule(b)}
}

// Busy reports whether work is in progress. r may be nil.
func (r *runner) Busy() bool { return r != nil && r.task != nil }

// Disturbs reports whether the work in progress may inject a fault at any moment. r may be nil.
func (r *runner) Disturbs() bool { return r.Busy() && !r.schedule.resting }

// Advance continues the work in progress.
func (r *runner) Advance() {
	if r.Busy() && r.task() {
		r.task = nil
	}
}

// Observe takes in a line of the history.
func (r *runner) Observe(e *history.Event) {
	note := e.AppNote()
	r.fleet.observe(e, note)
	r.traffic.observe(note)
	r.tracer.observe(note)
	r.tracer.observeCalls(note)
	r.recovery.observe(e, note)
	r.schedule.invariant.observe(note)
}

// WarmUp sends inputs until the given function reports true.
func (r *runner) WarmUp(warm func() bool) {
	if r.plan.Compose != nil {
		r.task = r.traffic.oneByOne(warm)
		return
	}
	rest := do(func() { r.traffic.send(int(r.plan.Phases.WarmUpAcks) - r.inputs.Sent) })
	works := func() bool { return warm() || r.inputs.Done > 0 }
	r.task = inOrder(r.traffic.feeding(works), decide(func() task {
		if int(r.plan.Phases.WarmUpAcks) <= r.inputs.Sent {
			return nil
		}
		return inOrder(rest, r.within(second, warm))
	}), r.traffic.feeding(warm))
}

// RunStandard makes the runner busy with all trials apart from the malformed inputs.
func (r *runner) RunStandard() {
	// An instance that is still starting would miss the first fault.
	started := r.traffic.feeding(r.within(shareWithin+r.fleet.startup, r.fleet.hasStarted))
	r.task = inOrder(started, r.tracer.learn(), r.schedule.runFaults())
}

// HasBadInputs reports whether trials with malformed inputs are still to come. r may be nil.
func (r *runner) HasBadInputs() bool { return r != nil && r.schedule.hasBadInputs() }

// RunBadInputs makes the runner busy with the malformed inputs. Call it when the effects have settled.
func (r *runner) RunBadInputs() { r.task = r.schedule.runBadInputs() }

// Current describes the trial in progress, or returns "". r may be nil.
func (r *runner) Current() string {
	if !r.Busy() || r.schedule.current == nil {
		return ""
	}
	return r.schedule.current.what
}

// Left returns the number of trials that are expected to follow the current one. r may be nil.
func (r *runner) Left() int {
	if r == nil {
		return 0
	}
	return r.schedule.countLeft()
}

// DefersRestarts reports whether an instance that has exited stays down for now. A supervisor backs
// off in a long outage too, and a service that is restarted all the time would never sleep. r may be nil.
func (r *runner) DefersRestarts() bool { return r != nil && r.fleet.backingOff }

// BeginDrain returns the function that reports whether the wait for a missing effect is over. Call
// that function only once the usual wait is.
func (r *runner) BeginDrain() (over func() bool) {
	wait := r.beginDrain()
	r.announced = announcement{wait, func() string { return describeAwaited(r.inputs.Awaited()) }}
	return func() bool { return r.schedule.claims.hasWaitedEnough() || r.recovery.isDownForGood() || wait.over() }
}

// EndDrain says that the wait of BeginDrain is over.
func (r *runner) EndDrain() { r.endAnnouncement() }
