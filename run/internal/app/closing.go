package app

import (
	"slices"

	"pestle/internal/appnote"
	"pestle/run/internal/effects"
)

// This file collects the evidence with which a trial is closed.

// noteOverdue notes the evidence about inputs that have had their full wait. Those that may be set aside
// are left to the end of the run. It blocks the run, which is harmless because no fault is active.
func (a *App) noteOverdue(ids []string) {
	a.noteClock()
	var found []appnote.Located
	var backlog effects.Backlog
	var err error
	a.Loop.Block(func() {
		backlog = a.askBacklog(a.background)
		found, err = a.findMissing()
	})
	if err != nil {
		return
	}
	for _, id := range ids {
		if a.isSetAside(found, id) && !isKept(found, id, appnote.Queued) {
			continue
		}
		for _, l := range found {
			if l.Input == id {
				a.note(l)
			}
		}
		a.reading.ledger.Overdue(id, backlog)
	}
}

// noteOutlook notes whether the run has failed, and an input that may be lost.
// It blocks the run, which is harmless because no fault is active.
func (a *App) noteOutlook() {
	a.noteClock()
	var located []appnote.Located
	var err error
	a.Loop.Block(func() { located, err = a.findMissing() })
	missing := slices.DeleteFunc(a.reading.ledger.Missing(), func(id string) bool { return a.isSetAside(located, id) })
	outlook := appnote.Outlook{Failed: a.Loop.Failed()}
	if err == nil && len(missing) > 0 {
		outlook.Missing = missing[0]
	}
	a.note(outlook)
}
