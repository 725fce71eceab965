package app

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"pestle/faults"
	"pestle/internal/wait"
	"pestle/services"
	"pestle/services/internal/effects"
)

// This file lists the effects that are not in a topic.

// listing has a line for each effect with one name.
type listing struct {
	name  string
	lines []byte
}

// listsEffects reports whether some effects come as listings, and not as messages.
func (a *App) listsEffects() bool {
	return slices.ContainsFunc(a.effects, func(e services.Effect) bool { return e.Output == "" })
}

// listsByCommand reports whether some listing needs a command of the user's.
func (a *App) listsByCommand() bool {
	return slices.ContainsFunc(a.effects, func(e services.Effect) bool { return len(e.List) > 0 })
}

// list returns a line for each effect of one kind.
func (a *App) list(ctx context.Context, e services.Effect) ([]byte, error) {
	if e.Calls != "" {
		return a.Runtime.OutsideEffects(e.Calls), nil
	}
	command := a.scope(faults.Process{}).command(e.List)
	lines, err := outputOf(ctx, a.Runtime, faults.ServiceProcess(e.ListIn), command, listWithin)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", effects.CommandKey(e), err)
	}
	return lines, nil
}

// listAll returns the listings that succeed, and the first error of the others.
func (a *App) listAll(ctx context.Context) (all []listing, failure error) {
	for _, e := range a.effects {
		if e.Output != "" {
			continue
		}
		lines, err := a.list(ctx, e)
		if err == nil {
			all = append(all, listing{e.Name, lines})
		}
		failure = cmp.Or(failure, err)
	}
	return all, failure
}

func (a *App) recordListings(all []listing, last bool) {
	for _, l := range all {
		a.reading.ledger.Listed(l.name, time.Now(), l.lines, last)
	}
}

// listLastTime records the last listings.
func (a *App) listLastTime() (err error) {
	for range lastListingTries {
		var all []listing
		all, err = a.listAll(a.background)
		if err == nil {
			a.recordListings(all, true)
			return nil
		}
		wait.Sleep(a.background, readEffectsEvery)
	}
	return err
}

// checkNoEffects makes sure that no effect of an earlier run can hide a loss, because every run uses the
// same ids. A command may fail, because the service has not created its store yet.
func (a *App) checkNoEffects() error {
	if a.spec.ReturnsID() { // an old record has none of the ids that are yet to be returned
		return nil
	}
	for _, e := range a.effects {
		if len(e.List) == 0 {
			continue
		}
		old, _ := a.list(a.interrupt, e)
		first, _, _ := bytes.Cut(bytes.TrimSpace(old), []byte("\n"))
		if len(first) > 0 {
			return fmt.Errorf("%s printed %.100q before the application was started; it must print only effects, so keep the store in {data}, or empty it with application.prepare", effects.CommandKey(e), first)
		}
	}
	return nil
}
