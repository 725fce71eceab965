package app

import (
	"pestle/internal/appnote"
	"pestle/services/internal/effects"
)

// This file collects the evidence with which a trial is closed.

// noteOverdue notes the evidence about inputs that have had their full wait.
// It blocks the run, which is harmless because no fault is active.
func (a *App) noteOverdue(ids []string) {
	a.noteClock()
	var found []appnote.Located
	var backlog effects.Backlog
	var err error
	a.Loop.Block(func() {
		backlog = a.askBacklog(a.background)
		found, err = a.findMissing()
	})
	for _, id := range ids {
		if err != nil { // the input may be pending, or among the dead letters
			a.note(appnote.Undecided{Input: id})
			continue
		}
		if isKept(found, id, appnote.Failed) && !isKept(found, id, appnote.Queued) {
			a.note(appnote.DeadLetter{Input: id})
		}
		for _, l := range found {
			if l.Input == id {
				a.note(l)
			}
		}
		a.note(appnote.Overdue{Input: id, Backlog: int(backlog.Messages - backlog.Listed), BacklogUnknown: !backlog.Known})
	}
}

// noteOutlook notes how many messages the brokers hold for the service.
// It blocks the run, which is harmless because no fault is active.
func (a *App) noteOutlook() {
	var backlog effects.Backlog
	a.Loop.Block(func() { backlog = a.askBacklog(a.background) })
	isVacant := !backlog.Known && a.looksVacant()
	a.note(appnote.Outlook{Backlog: int(backlog.Messages), BacklogKnown: backlog.Known, Vacant: isVacant, Failed: a.Loop.HasFinding()})
}
