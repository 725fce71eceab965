package report

import (
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/format"
)

// This file says what became of the inputs that kept failing.

// FailingInput describes an input that could not succeed for some time. Times are in ns.
type FailingInput struct {
	Trial    string `json:"trial"`           // the name of the standard fault
	Input    string `json:"input,omitempty"` // the valid input whose call kept failing; empty for a malformed input
	Attempts int    `json:"attempts"`        // the failed calls, or the deliveries of a malformed input; at most 1,000 are counted
	Watched  int64  `json:"watched"`         // the time for which they were counted
	Span     int64  `json:"span"`            // the time from the first attempt to the last
	Fate     string `json:"fate"`            // one of done, done-early, set-aside, stranded, gone, no-effect and unknown; for a malformed input, retried or ended
	NoPause  bool   `json:"no_pause"`        // whether 100 attempts came within 5 s
	Others   int    `json:"others"`          // number of inputs that were sent while a valid input kept failing
	HeldUp   int    `json:"held_up"`         // number of those whose effects did not come in time

	what      string // a noun phrase for the fault
	dropped   bool   // the broker no longer has the malformed input
	isSettled bool   // its trial has stopped waiting, so a later effect does not change its fate
}

// The values of FailingInput.Fate.
const (
	fateDone      = "done"
	fateDoneEarly = "done-early"
	fateSetAside  = "set-aside"
	fateStranded  = "stranded"
	fateGone      = "gone"
	fateNoEffect  = "no-effect"
	fateUnknown   = "unknown"
	fateRetried   = "retried"
	fateEnded     = "ended"
)

// tightAttempts attempts within tightTime show a loop without a pause. A library's immediate retries are fewer.
const tightAttempts, tightTime = 100, 5 * second

// attemptLog holds the attempts of the latest trial.
type attemptLog struct {
	trial appnote.Trial
	times appnote.Attempts
	kept  []appnote.Keeping // the places in which the trial's input has been found
}

// observeAttempts takes in a line of the history for Application.FailingInputs.
func (t *Tally) observeAttempts(e *history.Event) {
	log := &t.attempts
	switch n := e.AppNote().(type) {
	case appnote.TrialBegan:
		*log = attemptLog{trial: n.Trial}
	case appnote.Attempted:
		log.times = append(log.times, e.T)
	case appnote.Watched:
		if len(log.times) > 0 {
			t.FailingInputs = append(t.FailingInputs, log.sumUp(e.T, n))
		}
	default:
		last := len(t.FailingInputs) - 1
		if last >= 0 && e.ID != "" && t.FailingInputs[last].Input == e.ID {
			log.follow(&t.FailingInputs[last], n)
		}
	}
}

func (l *attemptLog) sumUp(at int64, n appnote.Watched) FailingInput {
	last := l.times[len(l.times)-1]
	f := FailingInput{
		Trial: l.trial.Name, what: l.trial.What, Input: n.Input, Attempts: len(l.times), Watched: n.For, Span: last - l.times[0],
		Fate: fateUnknown, NoPause: l.hasTightLoop(), Others: n.Others, HeldUp: n.HeldUp, dropped: n.Dropped,
	}
	switch {
	case n.Done:
		f.Fate = fateDoneEarly
		f.isSettled = true
	case n.Input == "" && l.times.GoOn(at, n.For) && !n.Dropped:
		f.Fate = fateRetried
	case n.Input == "":
		f.Fate = fateEnded
	}
	return f
}

func (l *attemptLog) hasTightLoop() bool {
	for i := tightAttempts; i <= len(l.times); i++ {
		if l.times[i-1]-l.times[i-tightAttempts] < tightTime {
			return true
		}
	}
	return false
}

// follow takes in a note about a valid input whose call works again.
func (l *attemptLog) follow(f *FailingInput, note appnote.Note) {
	if f.isSettled {
		return
	}
	switch n := note.(type) {
	case appnote.Effect:
		f.Fate = fateDone
	case appnote.DeadLetter:
		f.Fate = fateSetAside
		if n.Left {
			f.Fate = fateUnknown
		}
	case appnote.Located:
		l.kept = append(l.kept, n.As)
	case appnote.Undecided:
		f.Fate = fateUnknown
		f.isSettled = true
	case appnote.Overdue:
		f.Fate = l.fateOfOverdue(n)
		f.isSettled = true
	}
}

func (l *attemptLog) fateOfOverdue(n appnote.Overdue) string {
	switch {
	case slices.Contains(l.kept, appnote.Queued):
		return fateStranded
	case slices.Contains(l.kept, appnote.Failed):
		return fateSetAside
	case slices.Contains(l.kept, appnote.Unread):
		return fateUnknown
	case n.Backlog > 0 || n.BacklogUnknown:
		return fateNoEffect
	}
	return fateGone
}

// sentence says what became of the input, and of the others meanwhile.
func (f FailingInput) sentence() string {
	attempts := format.Counted(int64(f.Attempts), "attempt")
	if f.Span >= second {
		attempts += " in " + roughly(f.Span)
	}
	if f.NoPause {
		attempts += " without a pause"
	}
	if f.dropped {
		return fmt.Sprintf("%s gets %s, and then leaves its queue.", format.UpperFirst(f.what), attempts)
	}
	switch f.Fate {
	case fateRetried:
		return fmt.Sprintf("%s is still being retried after %s.", format.UpperFirst(f.what), attempts)
	case fateEnded:
		return fmt.Sprintf("%s gets %s, and no more in the next %s.", format.UpperFirst(f.what), attempts, roughly(f.Watched-f.Span))
	}
	if f.Fate == fateDoneEarly {
		return fmt.Sprintf("Pestle could not sustain %s: after %s, it did not recognise the next one for input %s.", f.what, attempts, f.Input)
	}
	fate := map[string]string{
		fateDone: "is done once the call works again,", fateSetAside: "is set aside", fateStranded: "stays in its queue", fateGone: "is gone",
		fateNoEffect: "has no effect", fateUnknown: "has no known outcome",
	}[f.Fate]
	return fmt.Sprintf("With %s, input %s %s after %s.%s", f.what, f.Input, fate, attempts, f.describeOthers())
}

func (f FailingInput) describeOthers() string {
	switch {
	case f.Others == 0:
		return ""
	case f.HeldUp == 0:
		return " The other inputs go on."
	}
	return fmt.Sprintf(" It holds up %d of %s.", f.HeldUp, format.Counted(int64(f.Others), "other input"))
}

// needsWarning reports whether the input did harm that fails no run, or escaped its fault.
func (f FailingInput) needsWarning() bool {
	return f.NoPause || f.HeldUp > 0 || f.Fate == fateRetried || f.Fate == fateDoneEarly
}

// describeFailingInputs returns the sentences about the inputs that need a warning, or about the others.
func (a *Application) describeFailingInputs(warnings bool) (list []string) {
	for _, f := range a.FailingInputs {
		if f.needsWarning() == warnings {
			list = append(list, f.sentence())
		}
	}
	return list
}

// countLoops returns a noun phrase for the inputs that were retried without an end or a pause, or "".
func (a *Application) countLoops() string {
	var endless, tight int64
	for _, f := range a.FailingInputs {
		if f.NoPause {
			tight++
		} else if f.Fate == fateRetried {
			endless++
		}
	}
	var parts []string
	if endless > 0 {
		parts = append(parts, format.Counted(endless, "malformed input")+" that kept coming back")
	}
	if tight > 0 {
		parts = append(parts, format.Counted(tight, "retry loop")+" without a pause")
	}
	return strings.Join(parts, " and ")
}
