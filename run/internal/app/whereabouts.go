package app

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"pestle/faults"
	"pestle/internal/appnote"
	"pestle/internal/wait"
	"pestle/scenarios"
	"pestle/systems"
)

// This file records what a service promises, and where the inputs without an effect are.

const locateWithin = 20 * time.Second

// notePromises records what the checker needs to judge each class of faults.
func (a *App) notePromises() {
	if a.spec.Builtin != "" { // its violations are the broker's
		return
	}
	for _, class := range appnote.Classes() {
		a.note(appnote.Promised{Class: class, Promises: strings.Join(a.Plan.PromisesFor(class), " ")})
	}
	for _, p := range scenarios.Cast(a.Plan) {
		if p.Store && p.Role == faults.Application {
			a.note(appnote.Store{Process: p.Name})
		}
	}
}

// checkNoDeadLetters makes sure that no dead letter of an earlier run can hide a loss. The command may
// fail, because the service has not created its store yet.
func (a *App) checkNoDeadLetters() error {
	command := a.spec.DeadLetterCommand()
	if command == nil {
		return nil
	}
	old, _ := a.runCommand(a.interrupt, command, listWithin)
	if ids := a.spec.Input.FindIDs(old); len(ids) > 0 {
		return fmt.Errorf("application.dead_letters.command printed the input %s before the application was started; keep the dead letters in {data}, or remove them with application.prepare", a.spec.Input.Text(ids[0]))
	}
	return nil
}

// locateMissing notes where the inputs without an effect are. It fails if the dead letters that the
// scenario names cannot be read.
func (a *App) locateMissing() error {
	found, err := a.findMissing()
	for _, note := range found {
		a.note(note)
	}
	return err
}

// findMissing returns what locateMissing notes.
func (a *App) findMissing() ([]appnote.Located, error) {
	if !a.reading.ledger.Misses() {
		return nil, nil
	}
	found := a.searchBrokers()
	dead, where, err := a.listDeadLetters()
	for _, id := range dead {
		found = append(found, appnote.Located{Input: id, Where: where, As: appnote.Failed})
	}
	return found, err
}

// isKept reports whether an input has been found in a place of the given kind.
func isKept(found []appnote.Located, id string, as appnote.Keeping) bool {
	return slices.ContainsFunc(found, func(l appnote.Located) bool { return l.Input == id && l.As == as })
}

// isSetAside reports whether an input has been found among failed work, or was seen to be put there.
func (a *App) isSetAside(found []appnote.Located, id string) bool {
	return isKept(found, id, appnote.Failed) || slices.ContainsFunc(a.seenSetAside(), func(n appnote.SetAside) bool { return n.Input == id })
}

// searchBrokers looks for the missing inputs in brokers that hold only this run's data.
func (a *App) searchBrokers() (found []appnote.Located) {
	locator, ok := a.System.(systems.Locator)
	if !ok || a.Plan.Target.Existing() {
		return nil
	}
	ctx, cancel := wait.WithTimeout(a.background, locateWithin)
	defer cancel()
	for _, l := range a.locations(ctx, locator) {
		note := appnote.Located{Input: l.Input, Where: l.Where, As: appnote.Recorded}
		if l.Queued {
			note.As = appnote.Queued
		} else if l.Failed {
			note.As = appnote.Failed
		}
		if !slices.Contains(found, note) {
			found = append(found, note)
		}
	}
	return found
}

// locations returns the answer of the first broker that gives one. Without any, the verdict only
// says less.
func (a *App) locations(ctx context.Context, locator systems.Locator) []systems.Location {
	for _, n := range a.Cluster.Members() {
		if found, err := locator.Locate(ctx, n, a.reading.ledger.MissingIn); err == nil {
			return found
		}
	}
	return nil
}
