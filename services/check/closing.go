package check

import (
	"cmp"
	"slices"

	"pestle/internal/appnote"
)

// This file judges an input at the end of its trial. A loss stays a violation if a later fault frees
// the input, because the fault that caused it would fail alone.

// absence is the evidence about an input that had no effect at some time.
type absence struct {
	at        int64
	backlog   int      // Messages that the brokers held.
	noBacklog bool     // The brokers could not say how many.
	kept      *keeping // Where the input was; nil if that is unknown.
}

// closure is what was known about an input without an effect when its trial stopped waiting.
type closure struct {
	at        int64    // 0 if no trial has stopped waiting for the input.
	overdue   *absence // The evidence of its loss; nil if there is none.
	undecided bool     // Its effect may still have been to come.
}

// noteClosing takes in the notes with which a trial ends.
func (p *noLostEffects) noteClosing(a *application, at int64, note appnote.Note) {
	switch n := note.(type) {
	case appnote.Overdue:
		if in := a.owed(n.Input); in != nil {
			p.noteOverdue(a, in, absence{at: at, backlog: n.Backlog, noBacklog: n.BacklogUnknown, kept: in.kept})
		}
	case appnote.Undecided:
		if in := a.owed(n.Input); in != nil {
			in.closure = closure{at: at, undecided: true}
		}
	case appnote.DeadLetter:
		if in := a.owed(n.Input); in != nil {
			in.noteDeadLetter(at, n.Left)
		}
	case appnote.Closed:
		a.reopenAfterStall()
	}
}

// owed returns an acked input without an effect, or nil.
func (a *application) owed(id string) *input {
	if in := a.byID[id]; in != nil && in.ackedAt > 0 && in.firstAt == 0 {
		return in
	}
	return nil
}

// isUndecided reports whether a trial has left the input's fate open, and it still is.
func (in *input) isUndecided() bool { return in.closure.undecided && in.firstAt == 0 && in.deadAt == 0 }

// noteDeadLetter records that the input has been found among failed work, or has left it.
func (in *input) noteDeadLetter(at int64, left bool) {
	in.deadAt = at
	if left {
		in.deadAt = 0
	}
}

// noteOverdue records a loss, unless the application was still working, the brokers may yet have
// delivered the input, or it may have been set aside. The end of the run decides in those cases.
func (p *noLostEffects) noteOverdue(a *application, in *input, seen absence) {
	mayReturn := seen.backlog > 0 && !p.run.Passed(p.redeliveryBy(in.seenAt()), seen.at)
	isIdle := p.run.Passed(p.idleBy(a), a.progress.check.readAt)
	maySetAside := !a.promises.made(a.trials.at(seen.at).class, appnote.NoDeadLetter)
	switch as := in.keptAs(); {
	case as == appnote.Failed && maySetAside:
	case as == appnote.Unread || mayReturn || !isIdle:
		in.closure = closure{at: seen.at, undecided: true}
	default:
		in.closure = closure{at: seen.at, overdue: &seen}
	}
	in.kept = nil // The input may yet move, and the end of the run locates it again.
}

// reopenAfterStall forgets what a trial had found before an instance turned out to have stalled. The
// inputs may only have waited for that instance, which application-progress reports.
func (a *application) reopenAfterStall() {
	if a.trials.stalledAt <= a.trials.began {
		return
	}
	for _, in := range a.inputs {
		if a.trials.began < in.closure.at && in.closure.at < a.trials.stalledAt {
			in.closure = closure{}
		}
	}
}

// weighOverdue judges an overdue input.
func (p *noLostEffects) weighOverdue(a *application, j *Result, in *input, suspects []trial) {
	seen := *in.closure.overdue
	if seen.kept != nil && seen.kept.as == appnote.Failed {
		b := a.promises.blame(appnote.NoDeadLetter, suspects)
		p.run.weigh(a, j, b, p.setAside(a, in, b, seen))
		return
	}
	b := a.promises.blame(appnote.NoLoss, suspects)
	v := p.missing(a, in, b, seen)
	if in.firstAt > 0 {
		v.Detail += "; its effect came only at " + p.run.At(in.firstAt) + ", after further faults or inputs"
	}
	p.run.weigh(a, j, b, v)
}

// mayHaveBeenFreed reports whether an undecided input was finished or set aside only after a further fault.
func (a *application) mayHaveBeenFreed(in *input) bool {
	endedAt := in.firstAt
	if endedAt == 0 && in.keptAs() == appnote.Failed {
		endedAt = cmp.Or(in.deadAt, a.finalAt)
	}
	cameBetween := func(t trial) bool { return in.closure.at < t.began && t.began < endedAt }
	return in.closure.undecided && (slices.ContainsFunc(a.trials.list, cameBetween) || slices.ContainsFunc(a.trials.others, cameBetween))
}

// weighFreed records that the effect of such an input proves nothing.
func (p *noLostEffects) weighFreed(a *application, j *Result, in *input, suspects []trial) {
	b := a.promises.blame(appnote.NoLoss, suspects)
	j.suspectLoss(b, in)
	if j.excuse(p.run.unpromised(b)) || j.Doubt != "" {
		return
	}
	j.Doubt = "the wait for " + in.id + " after " + cmp.Or(b.what, "the warm-up") +
		" ended early, and a later fault may have freed that input; make phases.drain longer than the application's longest lease or retry"
}
