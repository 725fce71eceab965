package app

import (
	"cmp"
	"time"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/runclock"
	"pestle/services"
	"pestle/services/trials"
)

// This file tells the run's clock when work is in flight, and records what the clock has done.

// clock is the App's view of the clock that skips idle time.
type clock struct {
	coarse     bool          // a long quiet wait is in progress
	exactTime  time.Duration // how long its jumps stay exact after a sign of work
	exactUntil time.Time
	stopped    string // a clause that says why no time is skipped, or ""
}

// openClock finds out whether time will be skipped.
func (a *App) openClock() {
	if !a.Plan.SkipsTime() {
		return
	}
	a.allowCoarse(false)
	if !runclock.Active() {
		a.clock.stopped = cmp.Or(a.Unskipped, "this world keeps real time")
		a.note(appnote.Clock{Stopped: a.clock.stopped})
	}
}

// Skips reports whether idle time is still being skipped. a may be nil.
func (a *App) Skips() bool { return a != nil && a.Plan.SkipsTime() && a.clock.stopped == "" }

// Quiet reports whether the jumps of the clock may be coarse by now. a may be nil.
func (a *App) Quiet() bool {
	return a.Skips() && time.Now().After(a.clock.exactUntil)
}

// observeWork keeps the jumps exact after each line of the history that shows or causes work.
func (a *App) observeWork(e *history.Event) {
	if !a.Skips() {
		return
	}
	switch n := e.AppNote().(type) {
	case appnote.Effect:
		a.ReleaseClock()
		a.keepExact()
	case appnote.Handled:
		a.expectEffect(n.Input)
	case appnote.Logged:
		if a.reading.ledger.Awaits(n.Input) {
			a.expectEffect(n.Input)
		}
	case appnote.Held, appnote.Started, appnote.Impaired, appnote.Restored:
		a.keepExact()
	case appnote.Checked:
		a.reading.checking = true
	case appnote.Recovered, appnote.Stalled:
		a.reading.checking = false
	case appnote.TrialBegan:
		a.noteClock()
		a.keepExact()
	default:
		firstTry := e.Ev == history.Attempt && e.Try == 1
		if e.Ev == history.Ack || firstTry && a.reading.checking {
			a.expectEffect(e.ID)
		} else if firstTry || e.Ev == history.Fault || e.Ev == history.Phase {
			a.keepExact()
		}
	}
}

// expectEffect says that work is in flight, on an input if that is known.
func (a *App) expectEffect(input string) {
	a.keepExact()
	a.stirReading(input)
}

// allowCoarse begins or ends a long quiet wait.
func (a *App) allowCoarse(allowed bool) {
	if a.Plan.SkipsTime() {
		a.clock.coarse = allowed && a.Plan.Standard.Time != services.TimeExact
		a.clock.exactUntil = time.Time{}
		a.keepExact()
		runclock.Grant(a.leeway())
	}
}

// leeway returns which timers may be more than a second late.
func (a *App) leeway() runclock.Leeway {
	if !a.clock.coarse {
		return runclock.NoLeeway
	}
	return runclock.LateTicks
}

func (a *App) keepExact() {
	const slack = 100 * time.Millisecond // saves most requests, each of which stops this process
	const endless = 1000 * time.Hour
	if a.Quiet() && !a.listsEffects() {
		a.reading.wake() // its pause has grown with the quiet time
	}
	c := &a.clock
	if !c.coarse && c.exactUntil.IsZero() {
		c.exactUntil = time.Now().Add(endless)
		runclock.KeepExact(endless)
	} else if c.coarse && time.Until(c.exactUntil) < c.exactTime {
		c.exactUntil = time.Now().Add(c.exactTime + slack)
		runclock.KeepExact(c.exactTime + slack)
	}
}

// noteClock records the clock's status, and returns it. It does nothing without a clock.
func (a *App) noteClock() runclock.Status {
	status := runclock.Read()
	if runclock.Active() {
		if a.clock.stopped != status.Stopped {
			a.reading.wake() // its pause was chosen for skipped time
		}
		a.clock.stopped = status.Stopped
		a.note(appnote.Clock{
			Skipped: int64(status.Skipped), Stopped: status.Stopped,
			Jumps: status.Jumps, CoarseJumps: status.CoarseJumps, LateJumps: status.LateJumps,
		})
	}
	return status
}

func (a *App) noteCutWait(c *trials.Command) {
	status := a.noteClock()
	why := cmp.Or(a.clock.stopped, status.Obstacle, "the processes hardly ever slept at the same time")
	if a.clock.stopped == "" && a.Plan.Standard.Time == services.TimeExact {
		why = "exact jumps are too slow for it"
	}
	a.note(appnote.WaitCut{Wait: appnote.Wait(c.Name), Waited: c.Length, Planned: c.Count, Why: why})
}
