package app

import (
	"fmt"
	"slices"
	"time"

	"pestle/internal/appnote"
)

// This file reads application.dead_letters, and looks for dead letters during a wait, which need not go on for them.

// firstSearchAfter is the time in which most effects come, so that their wait needs no search.
const firstSearchAfter = time.Second

// deadLetterWatch spaces the listings of the dead letters in one wait. It is zero outside a wait.
type deadLetterWatch struct{ began, due time.Time }

// listDeadLetters returns the listed inputs that have no effect, and a noun phrase for the list.
func (a *App) listDeadLetters() (ids []string, where string, err error) {
	command := a.spec.DeadLetterCommand()
	if command == nil {
		return a.reading.ledger.MissingIn(a.reading.deadLetters), "the dead-letter topic " + a.spec.DeadLetterTopic(), nil
	}
	listing, err := a.runCommand(a.background, command, listWithin)
	if err != nil {
		return nil, "", fmt.Errorf("application.dead_letters.command: %w", err)
	}
	return a.reading.ledger.MissingIn(listing), "the list of application.dead_letters.command", nil
}

// watchDeadLetters begins a wait. Where a dead letter is a violation, the service keeps its full time to
// try the input again.
func (a *App) watchDeadLetters() {
	forbidden := slices.ContainsFunc(appnote.Classes(), func(c appnote.Class) bool { return a.Plan.Promises(c, appnote.NoDeadLetter) })
	if a.Plan.Standard != nil && !forbidden {
		a.reading.watch = deadLetterWatch{began: time.Now(), due: time.Now().Add(firstSearchAfter)}
	}
}

// pollDeadLetters tells the ledger of the dead letters, at growing intervals. An input that a queue
// still holds may yet have its effect. It blocks the run, which is harmless because no fault is active.
func (a *App) pollDeadLetters() {
	r := &a.reading
	if r.watch.began.IsZero() || time.Now().Before(r.watch.due) || !r.ledger.Misses() {
		return
	}
	var found []appnote.Located
	var err error
	a.Loop.Block(func() { found, err = a.findMissing() })
	r.watch.due = time.Now().Add(max(firstSearchAfter, time.Since(r.watch.began)))
	if err != nil { // only the last listing must succeed
		return
	}
	var dead []string
	for _, l := range found {
		if l.As == appnote.Failed && !isKept(found, l.Input, appnote.Queued) {
			dead = append(dead, l.Input)
		}
	}
	r.ledger.ListedAsDead(dead)
}
