package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/format"
)

// This file says how time passed in the test of an application, and how long faults delayed its work.

// Clock describes the time of a run that was asked to skip idle time. Times are in ns.
type Clock struct {
	RunTime int64     `json:"run_time"`          // the time that passed for the application, from the first event to the last
	Skipped int64     `json:"skipped"`           // the part of it in which every process slept, and which took no real time
	Stopped string    `json:"stopped,omitempty"` // why time passed normally from some point on
	Cuts    []WaitCut `json:"cuts,omitempty"`    // the long waits that were ended early

	late   bool // a jump has made a timer of the application late
	began  int64
	workAt int64 // the time of the latest event that the overview chart shows
	quiet  []Span
}

// WaitCut is a long wait that was ended early, because too little of it could be skipped.
type WaitCut struct {
	Wait    string `json:"wait"`    // one of outage, hold, poison, recovery and drain
	Waited  int64  `json:"waited"`  // its length in ns
	Planned int64  `json:"planned"` // the length that it was to have
	Why     string `json:"why"`     // what prevented the skipping
}

// ExactRepeat says what happened when a failure that rests on a deadline was repeated with exact jumps.
type ExactRepeat struct {
	Dir    string `json:"dir"`    // the directory of that run, within this run's
	Status string `json:"status"` // its outcome, like that of a run; inconclusive if it passed only with a wait that was cut

	Waited int64 `json:"waited,omitempty"` // if it failed after a wait for the application that was cut, the length of that wait in ns
}

// Sentence says what the repeat has shown.
func (r *ExactRepeat) Sentence() string {
	const counts = " The failure still counts, because nothing shows that a jump caused it. pestle replay --real-time repeats it without jumps."
	repeat := " with exact jumps of the clock (" + r.Dir + "/)."
	switch r.Status {
	case failed:
		if r.Waited > 0 {
			return "The failure recurs" + repeat + " That run waited only " + roughly(r.Waited) + " for the application; pestle replay --real-time waits in full."
		}
		return "The failure recurs" + repeat
	case passed:
		return "The failure did not recur" + repeat + counts
	}
	return "The fault could not be repeated in full" + repeat + counts
}

func (c *Clock) observe(e *history.Event) {
	c.began = cmp.Or(c.began, e.T)
	c.RunTime = e.T - c.began
	c.findQuietWait(e)
	switch n := e.AppNote().(type) {
	case appnote.Clock:
		c.Skipped = n.Skipped
		c.Stopped = n.Stopped
		c.late = n.LateJumps > 0
	case appnote.WaitCut:
		c.Cuts = append(c.Cuts, WaitCut{Wait: string(n.Wait), Waited: n.Waited, Planned: int64(n.Planned) * second, Why: n.Why})
	}
}

// Span is a part of a run. Its times are those of the history.
type Span struct{ From, To int64 }

// longestUsualWait is the time without work beyond which a chart shortens a wait.
const longestUsualWait = 20 * second

func (c *Clock) findQuietWait(e *history.Event) {
	isWork := e.Ev == history.Ack || e.Ev == history.Fault || e.Ev == history.Phase || e.What == history.NoteEffect
	if !isWork {
		return
	}
	if c.workAt > 0 && e.T-c.workAt > longestUsualWait {
		c.quiet = append(c.quiet, Span{c.workAt, e.T})
	}
	c.workAt = e.T
}

// roughly formats a long time in whole seconds or minutes.
func roughly(ns int64) string {
	if ns < 2*minute {
		return format.Counted(ns/second, "second")
	}
	return format.Counted((ns+minute/2)/minute, "minute")
}

// unskipped returns a sentence that says why time was not skipped and what that left out, or "".
// a may be nil.
func (a *Application) unskipped() string {
	if a == nil || a.Clock == nil || a.Clock.Stopped == "" && len(a.Clock.Cuts) == 0 {
		return ""
	}
	names := map[appnote.Wait]string{
		appnote.OutageWait: "a long outage", appnote.HoldWait: "a hold", appnote.PoisonWait: "the repeated failure of one input",
		appnote.RecoveryWait: "the wait for a recovery", appnote.DrainWait: "the drain",
	}
	var reasons, waits, seen []string
	if a.Clock.Stopped != "" {
		reasons = append(reasons, a.Clock.Stopped)
	}
	for _, cut := range a.Clock.Cuts {
		if !slices.Contains(reasons, cut.Why) {
			reasons = append(reasons, cut.Why)
		}
		if !slices.Contains(seen, cut.Wait) {
			seen = append(seen, cut.Wait)
			waits = append(waits, fmt.Sprintf("%s lasted %s instead of %s", names[appnote.Wait(cut.Wait)], roughly(cut.Waited), roughly(cut.Planned)))
		}
	}
	when := ""
	if a.Clock.Stopped == "" && 2*a.Clock.Skipped > a.Clock.RunTime {
		when = " in parts of the run"
	}
	text := "Time passed normally" + when + ", because " + strings.Join(reasons, ", and because ") + "."
	if len(waits) > 0 {
		text += " So " + strings.Join(waits, ", and ") + "."
	}
	return text
}

// mentionedDelay is the shortest delay of work that the summary mentions.
const mentionedDelay = 10 * second

// longestDelay returns a sentence about the fault that delayed an input the most, or "". a may be nil.
func (a *Application) longestDelay() string {
	if a == nil || len(a.Trials) == 0 {
		return ""
	}
	t := slices.MaxFunc(a.Trials, func(x, y Trial) int { return cmp.Compare(x.Delay, y.Delay) })
	if t.Delay < mentionedDelay {
		return ""
	}
	text := fmt.Sprintf("From the end of %s, input %s waits %s for its effect.", t.What, t.DelayedInput, t.delay())
	if t.DelayUncertain {
		text += " Pestle found the effect " + roughly(t.foundAfter) + " after the input was sent."
	} else if a.Clock != nil && a.Clock.late {
		text += " Skipped time made short timers late, so the real delay may be shorter."
	}
	return text
}

func (t Trial) delay() string {
	if t.DelayUncertain {
		return "at least " + roughly(t.Delay)
	}
	return roughly(t.Delay)
}

// delays measures how long the inputs that met a trial waited for their effects after its end.
type delays struct {
	effects []string // the names of the effects that each input must have; nil for one without a name
	spans   []trialSpan
	pending map[string]*pendingInput
	readAt  int64 // every effect that existed at this time has been found
}

// trialSpan is the time from the beginning of a trial to the check that follows it.
type trialSpan struct {
	name     string
	from, to int64 // to is 0 while the trial lasts
}

// pendingInput is an input without an effect.
type pendingInput struct {
	span   int // index of the trial that hit it, or during which it was sent
	sentAt int64
	seenAt int64    // when an instance last began to handle it
	lacks  []string // the names of the effects that it has not had
}

// observe takes in a line of the history. It returns the delay of an input that has had all its
// effects, as a trial that has only its name and that delay.
func (d *delays) observe(e *history.Event) (delayed Trial) {
	last := len(d.spans) - 1
	if e.Ev == history.Attempt && e.Try == 1 && last >= 0 {
		d.pending[e.ID] = &pendingInput{span: last, sentAt: e.T, lacks: slices.Clone(d.effects)}
	}
	switch n := e.AppNote().(type) {
	case appnote.TrialBegan:
		d.spans = append(d.spans, trialSpan{name: n.Name, from: e.T})
	case appnote.Struck:
		if last >= 0 {
			d.spans[last].name = n.Name // a hold can turn into another trial
		}
	case appnote.Checked:
		if last >= 0 {
			d.spans[last].to = cmp.Or(d.spans[last].to, e.T)
		}
	case appnote.Stalled:
		clear(d.pending) // only the harness's restart gives these inputs their effects
	case appnote.EffectsRead:
		d.readAt = e.T - n.Took
	case appnote.Handled:
		if in := d.pending[n.Input]; in != nil {
			in.seenAt = e.T
		}
	case appnote.Effect:
		in := d.pending[n.Input]
		if in == nil {
			break
		}
		in.lacks = slices.DeleteFunc(in.lacks, func(name string) bool { return name == n.Name })
		if len(in.lacks) == 0 {
			delete(d.pending, n.Input)
			return d.measure(n.Input, in, e.T)
		}
	}
	return delayed
}

// measure counts only the time in which the input certainly had no effect, and no fault was active.
func (d *delays) measure(id string, in *pendingInput, foundAt int64) Trial {
	span := d.spans[in.span]
	if span.to == 0 {
		return Trial{}
	}
	from := max(span.to, in.sentAt)
	until := max(in.seenAt, d.readAt)
	delay := until - from
	for _, later := range d.spans[in.span+1:] {
		delay -= max(min(cmp.Or(later.to, until), until)-later.from, 0)
	}
	return Trial{Name: span.name, Delay: delay, DelayedInput: id, DelayUncertain: 10*delay < 9*(foundAt-from), foundAfter: foundAt - in.sentAt}
}
