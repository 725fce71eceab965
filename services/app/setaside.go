package app

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pestle/faults"
	"pestle/internal/appnote"
	"pestle/internal/processgroup"
	"pestle/internal/wait"
	"pestle/services/internal/setaside"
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
	for _, p := range a.Plan.Cast() {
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

// locateMissing notes where the inputs without an effect are. It fails if a list that the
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
	found := a.gatherEvidence().Judge()
	dead, where, err := a.listDeadLetters()
	for _, id := range dead {
		found = append(found, appnote.Located{Input: id, Where: where, As: appnote.Failed})
	}
	pending, pendingErr := a.locatePending()
	return append(found, pending...), cmp.Or(err, pendingErr)
}

// isKept reports whether an input has been found in a place of the given kind.
func isKept(found []appnote.Located, id string, as appnote.Keeping) bool {
	return slices.ContainsFunc(found, func(l appnote.Located) bool { return l.Input == id && l.As == as })
}

// gatherEvidence looks for the missing inputs in the brokers, and in the files that the tracers point to.
func (a *App) gatherEvidence() setaside.Evidence {
	ledger := a.reading.ledger
	e := setaside.Evidence{Input: a.spec.Input, Topic: a.Plan.Workload.Topic, Healthy: ledger.First(), Listed: a.spec.DeadLetters != nil}
	for _, in := range a.Inputs.Missing() {
		if a.Inputs.HasSomeEffects(in.ID) {
			e.Partial = append(e.Partial, in.ID)
		}
	}
	if a.tracing.watcher != nil {
		e.Trace = a.tracing.watcher.Trace()
	}
	e.Signs = slices.DeleteFunc(e.Signs, func(s setaside.Sign) bool { return !ledger.Awaits(s.Input) })
	a.searchBrokers(&e, ledger.SoughtIn)
	if !e.Listed {
		a.searchFiles(&e)
	}
	return e
}

// searchBrokers searches brokers that hold only this run's data.
func (a *App) searchBrokers(e *setaside.Evidence, idsIn func([]byte) []string) {
	if a.Plan.Target.Existing {
		return
	}
	ctx, cancel := wait.WithTimeout(a.background, locateWithin)
	defer cancel()
	found, complete := a.Brokers.Locate(ctx, idsIn)
	e.Found = append(e.Found, found...)
	if complete {
		e.Searched = append(e.Searched, a.Plan.Target.Title)
	}
}

// searchFiles reads each file with a sign, as the instance that wrote it sees it.
func (a *App) searchFiles(e *setaside.Evidence) {
	read := map[[2]string]bool{}
	for _, sign := range e.Signs {
		file := [2]string{sign.Instance, sign.Path}
		if sign.Path == "" || read[file] {
			continue
		}
		read[file] = true
		content, err := outputOf(a.background, a.Runtime, sign.Instance, processgroup.Invocation{Args: []string{"cat", sign.Path}}, locateWithin)
		if err != nil {
			continue // the sign stays a doubt
		}
		e.Searched = append(e.Searched, sign.Where)
		records := slices.Collect(bytes.Lines(content))
		if json.Valid(content) {
			records = [][]byte{content}
		}
		for _, record := range records {
			for _, id := range a.reading.ledger.SoughtIn(record) {
				e.Found = append(e.Found, setaside.Location{Input: id, Where: sign.Where, Failed: true, Name: filepath.Base(sign.Path), Record: string(record)})
			}
		}
	}
}
