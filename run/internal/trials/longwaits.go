package trials

import (
	"pestle/internal/appnote"
	"pestle/scenarios"
)

// This file extends waits to the lengths of scenarios.LongWaits, as long as skipping makes them cheap.

const (
	// A long wait may take its usual length in real time, and this fraction of the time so far.
	// With a process that never sleeps, it therefore ends soon after the usual one would.
	slowestSkipping = 8
	// rampTime is the least real time that an extension gets, because its first jumps are short.
	rampTime = 5 * second
	// backOffAfter is the time in a long outage from which an instance that exits stays down.
	backOffAfter = 2 * second
	// exactAllowance is the real time for which the exact repeat of one fault waits for a late effect.
	exactAllowance = 10 * second
)

// expectedLength returns how long a wait will be, unless something prevents the skipping meanwhile.
func (r *Runner) expectedLength(usual, long int64) int64 {
	if r.world.Skips() || r.plan.Standard.Time == scenarios.TimeReal {
		return max(usual, long)
	}
	return usual
}

// longWait is a wait that may go on after its usual length.
type longWait struct {
	runner           *Runner
	kind             appnote.Wait
	usual, long      int64
	began, realBegan int64
	allowance        int64 // the real time that it may take apart from a fraction of its length; 0 until the extension begins
	cut              bool  // it has ended early
}

func (r *Runner) beginWait(kind appnote.Wait, usual, long int64) *longWait {
	return &longWait{runner: r, kind: kind, usual: usual, long: long, began: r.world.Now(), realBegan: r.world.RealNow()}
}

// over reports whether the extension has ended. Call it only after the usual wait has.
func (w *longWait) over() bool {
	r := w.runner
	if w.cut || w.long <= w.usual || r.world.Reached(w.began+w.long) {
		return true
	}
	if w.affordable() {
		return false
	}
	w.cut = true
	r.world.Do(Command{Kind: CutWait, Name: string(w.kind), Length: r.world.Now() - w.began, Count: int(w.long / second)})
	return true
}

// overSilently reports whether the usual wait and its extension have ended. It records no cut, so it is
// for a wait whose end proves nothing.
func (w *longWait) overSilently() bool {
	world := w.runner.world
	return world.Reached(w.began+w.usual) && (world.Reached(w.began+w.long) || !w.affordable())
}

func (w *longWait) affordable() bool {
	r := w.runner
	spent := r.world.RealNow() - w.realBegan
	if w.allowance == 0 {
		w.allowance = max(w.usual, spent+rampTime)
	}
	switch {
	case r.plan.Standard.Time == scenarios.TimeReal: // a replay keeps the waits of the run that it repeats
		return true
	case !r.world.Skips():
		return false
	case r.plan.Standard.Long.Brief && !w.isFault():
		return spent <= exactAllowance
	}
	return spent <= w.allowance+(r.world.Now()-w.began)/slowestSkipping
}

// isFault reports whether the wait is the length of a fault, and no deadline.
func (w *longWait) isFault() bool { return w.kind == appnote.OutageWait || w.kind == appnote.HoldWait }

// longWaits returns the plan's extensions, which a plan with listed faults does not have.
func (r *Runner) longWaits() (none scenarios.LongWaits) {
	if r.plan.Standard == nil {
		return none
	}
	return r.plan.Standard.Long
}

// quietly returns the task that runs t, which is a long quiet wait. All other jumps are exact.
func (r *Runner) quietly(t task) task {
	return inOrder(r.command(AllowCoarse, ""), t, r.command(KeepExact, ""))
}

// longOutage returns the task that lasts as long as a long outage. first runs during its usual length.
// If the outage ends early, cut is called with its length in whole seconds.
func (r *Runner) longOutage(first func(task) task, cut func(lasted int64)) task {
	return decide(func() task {
		wait := r.beginWait(appnote.OutageWait, r.plan.Standard.Outage, r.plan.Standard.Long.Outage)
		backOff := do(func() { r.backingOff = r.world.Skips() })
		usual := inOrder(r.sleep(min(backOffAfter, wait.usual)), backOff, r.sleep(wait.usual-backOffAfter))
		return r.quietly(inOrder(first(usual), wait.over, do(func() {
			r.backingOff = false
			if wait.cut {
				cut((r.world.Now() - wait.began) / second * second)
			}
		})))
	})
}

// DefersRestarts reports whether an instance that has exited stays down for now. A supervisor backs
// off in a long outage too, and a service that is restarted all the time would never sleep. r may be nil.
func (r *Runner) DefersRestarts() bool { return r != nil && r.backingOff }

// BeginDrain returns the function that reports whether the wait for a missing effect is over. Call
// that function only once the usual wait is.
func (r *Runner) BeginDrain() (over func() bool) {
	return r.beginWait(appnote.DrainWait, r.plan.Phases.DrainWithin, r.longWaits().Drain).over
}
