package app

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"pestle/internal/appnote"
	"pestle/services/internal/effects"
	"pestle/services/internal/setaside"
)

// This file looks into a queue whose backlog no broker reports: with application.pending, or with a search of
// the brokers' data. An empty result ends a wait, so each view is tested on inputs that are known to be unfinished.

// queueViews holds the results of those tests.
type queueViews struct {
	listMissed   atomic.Bool // application.pending has left out an unfinished input; the poller reads this field
	brokerKnows  atomic.Bool // a broker has reported the backlog before; the poller writes this field
	searchFound  bool        // the search has found such an input in a queue
	searchMissed bool        // it has missed one
}

// listPending returns the output of application.pending, which is empty without that key.
func (a *App) listPending(ctx context.Context) ([]byte, error) {
	if len(a.spec.Pending) == 0 {
		return nil, nil
	}
	listing, err := a.runCommand(ctx, a.spec.Pending, listWithin)
	if err != nil {
		return nil, fmt.Errorf("application.pending: %w", err)
	}
	return listing, nil
}

// checkNonePending makes sure that no work of an earlier run waits. The command may fail, because the service
// has not created its store yet.
func (a *App) checkNonePending() error {
	old, _ := a.listPending(a.interrupt)
	if ids := a.spec.Input.FindIDs(old); len(ids) > 0 {
		return fmt.Errorf("application.pending printed the input %s before the application was started; keep the queue in {data}, or empty it with application.prepare", a.spec.Input.Text(ids[0]))
	}
	return nil
}

// locatePending returns a note for each input without an effect that application.pending lists.
func (a *App) locatePending() (found []appnote.Located, err error) {
	listing, err := a.listPending(a.background)
	for _, id := range a.reading.ledger.MissingIn(listing) {
		found = append(found, appnote.Located{Input: id, Where: appnote.PendingList, As: appnote.Queued})
	}
	return found, err
}

// withPending returns a backlog together with the inputs that application.pending lists. Any goroutine may call it.
func (a *App) withPending(ctx context.Context, b effects.Backlog) effects.Backlog {
	if len(a.spec.Pending) == 0 {
		return b
	}
	listing, err := a.listPending(ctx)
	for line := range bytes.Lines(listing) {
		mayHaveID := a.spec.ReturnsID() && len(bytes.TrimSpace(line)) > 0
		if mayHaveID || len(a.spec.Input.FindIDs(line)) > 0 {
			b.Listed++
		}
	}
	b.Messages += b.Listed
	if b.Known {
		a.views.brokerKnows.Store(true)
	}
	needsNoBroker := a.spec.OwnInputs() && !a.views.listMissed.Load() && !a.views.brokerKnows.Load()
	b.Known = err == nil && (b.Known || needsNoBroker)
	return b
}

// testViews looks for an input that an instance is handling, and that has no effect yet. It blocks the run,
// which is harmless because that input's thread is held.
func (a *App) testViews(id string) {
	if !a.spec.OwnInputs() {
		return
	}
	var reported effects.Backlog
	a.Loop.Block(func() { reported = a.surveyInputs(a.background) })
	switch {
	case reported.Known:
	case len(a.spec.Pending) > 0:
		a.testPending(id)
	case a.Plan.RepeatsCount() && !a.views.searchMissed:
		queued, complete := a.searchQueues()
		a.views.searchFound = slices.Contains(queued, id)
		a.views.searchMissed = !a.views.searchFound && complete
	}
}

func (a *App) testPending(id string) {
	var found []appnote.Located
	var err error
	a.Loop.Block(func() { found, err = a.locatePending() })
	if err != nil || isKept(found, id, appnote.Queued) || a.views.listMissed.Load() { // the held thread may have locked the store
		return
	}
	a.views.listMissed.Store(true)
	a.note(appnote.Caveat{
		Kind: appnote.PendingIncomplete,
		Text: "application.pending did not list input " + id + " while an instance was handling it, so an empty list ends no wait. " +
			"Either the service had already removed the input from its queue, or the command leaves out the inputs that a worker has claimed.",
	})
}

// checkPendingWorks warns if application.pending fails at the end of a run that has not needed it.
func (a *App) checkPendingWorks() {
	_, err := a.listPending(a.background)
	if err != nil {
		a.note(appnote.Caveat{Kind: appnote.PendingIncomplete, Text: "A command has failed, and so has ended no wait: " + err.Error() + "."})
	}
}

// looksVacant reports whether a search that has passed its test finds no finished input in a queue.
func (a *App) looksVacant() bool {
	if !a.views.searchFound {
		return false
	}
	queued, complete := a.searchQueues()
	return complete && !slices.ContainsFunc(queued, func(id string) bool { return !a.reading.ledger.Awaits(id) })
}

// searchQueues returns the inputs that the brokers' data has in a queue, and reports whether all was read.
func (a *App) searchQueues() (ids []string, complete bool) {
	e := setaside.Evidence{Healthy: a.reading.ledger.First()}
	a.Loop.Block(func() { a.searchBrokers(&e, a.reading.ledger.InputsIn) })
	return e.Queued(), len(e.Searched) > 0
}
