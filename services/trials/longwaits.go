package trials

import (
	"pestle/internal/appnote"
	"pestle/services"
)

// This file extends waits to the lengths of services.LongWaits, as long as skipping makes them cheap.

const (
	// A long wait may take its usual length in real time, and this fraction of the time so far.
	// With a process that never sleeps, it therefore ends soon after the usual one would.
	slowestSkipping = 8
	// In its second half a wait may be slower, because a cut would waste most of what it costs.
	slowestSkippingNearEnd = 3
	// rampTime is the least real time that an extension gets, because its first jumps are short.
	rampTime = 5 * second
	// backOffAfter is the time in a long outage from which an instance that exits stays down.
	backOffAfter = 2 * second
	// exactAllowance is the real time for which the exact repeat of one fault waits for a late effect.
	exactAllowance = 10 * second
)

// expectedLength returns how long a wait will be, unless something prevents the skipping meanwhile.
func (b *bench) expectedLength(usual, long int64) int64 {
	if b.world.Skips() || b.plan.Standard.Time == services.TimeReal {
		return max(usual, long)
	}
	return usual
}

// longWait is a wait that may go on after its usual length.
type longWait struct {
	*bench
	kind             appnote.Wait
	usual, long      int64
	began, realBegan int64
	allowance        int64 // the real time that it may take apart from a fraction of its length; 0 until the extension begins
	cut              bool  // it has ended early
}

func (b *bench) beginWait(kind appnote.Wait, usual, long int64) *longWait {
	return &longWait{bench: b, kind: kind, usual: usual, long: long, began: b.world.Now(), realBegan: b.world.RealNow()}
}

// beginDrain begins a wait for missing effects.
func (b *bench) beginDrain() *longWait {
	return b.beginWait(appnote.DrainWait, b.plan.Phases.DrainWithin, b.longWaits().Drain)
}

// over reports whether the extension has ended. Call it only after the usual wait has.
func (w *longWait) over() bool {
	if w.cut || w.long <= w.usual || w.world.Reached(w.began+w.long) {
		return true
	}
	if w.affordable() {
		return false
	}
	w.cut = true
	w.world.Do(Command{Kind: CutWait, Name: string(w.kind), Length: w.world.Now() - w.began, Count: int(w.long / second)})
	return true
}

// overSilently reports whether the usual wait and its extension have ended. It records no cut, so it is
// for a wait whose end proves nothing.
func (w *longWait) overSilently() bool {
	world := w.world
	return world.Reached(w.began+w.usual) && (world.Reached(w.began+w.long) || !w.affordable())
}

func (w *longWait) affordable() bool {
	spent := w.world.RealNow() - w.realBegan
	if w.allowance == 0 {
		w.allowance = max(w.usual, spent+rampTime)
	}
	switch {
	case w.plan.Standard.Time == services.TimeReal: // a replay keeps the waits of the run that it repeats
		return true
	case !w.world.Skips():
		return false
	case w.plan.Standard.Long.Brief && !w.isFault():
		return spent <= exactAllowance
	}
	waited := w.world.Now() - w.began
	if waited > w.long/2 {
		return spent <= w.allowance+waited/slowestSkippingNearEnd
	}
	return spent <= w.allowance+waited/slowestSkipping
}

// isFault reports whether the wait is the length of a fault, and no deadline.
func (w *longWait) isFault() bool {
	return w.kind == appnote.OutageWait || w.kind == appnote.HoldWait || w.kind == appnote.PoisonWait
}

// longWaits returns the plan's extensions, which a plan with listed faults does not have.
func (b *bench) longWaits() (none services.LongWaits) {
	if b.plan.Standard == nil {
		return none
	}
	return b.plan.Standard.Long
}

// quietly returns the task that runs t, which is a long quiet wait. All other jumps are exact.
func (b *bench) quietly(t task) task {
	return inOrder(b.command(AllowCoarse, ""), t, do(b.endAnnouncement), b.command(KeepExact, ""))
}
