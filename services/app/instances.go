package app

import (
	"context"
	"fmt"
	"slices"
	"time"

	"pestle/faults"
	"pestle/internal/appnote"
	"pestle/internal/rundir"
	"pestle/internal/wait"
	"pestle/services"
)

// This file prepares and starts the processes of an application.

const prepareWithin = 2 * time.Minute // limit of one prepare command

// instance returns the instance with the given name, or the zero value.
func (a *App) instance(name string) faults.Process {
	for _, p := range a.Plan.Instances() {
		if p.Name == name {
			return p
		}
	}
	return faults.Process{}
}

// Start starts an instance, and tells the state machine when the instance is ready. life counts the
// instance's starts, from 1. Start reports false if the instance could not be prepared.
func (a *App) Start(name string, life int) bool {
	p := a.instance(name)
	first := life == 1
	if first && !a.prepare(p) {
		return false
	}
	a.note(appnote.Started{Instance: name, Life: life})
	a.launch(p, first && !p.Spare || a.firstStarts.isRepeated(name))
	if first {
		a.addLog(name)
	}
	if first && !p.Store {
		a.startReading()
	}
	return true
}

// Exited ends the wait for the readiness of a process that has exited. a may be nil.
func (a *App) Exited(process string) {
	if a == nil {
		return
	}
	if a.starting[process] != nil {
		a.starting[process]()
	}
	a.noteSwallowedStop(process)
}

// stopForwarder is a Host that passes a graceful stop on if an instance's wrapper does not.
type stopForwarder interface {
	SwallowedStop(process string) bool
}

// noteSwallowedStop notes once that the service got a signal which it would not get in a container.
func (a *App) noteSwallowedStop(process string) {
	host, ok := a.Host.(stopForwarder)
	if !ok || a.swallowed || a.instance(process).Store || !host.SwallowedStop(process) {
		return
	}
	a.swallowed = true
	a.note(appnote.Caveat{
		Kind: appnote.SignalSwallowed,
		Text: "A process of " + process + " did not pass SIGTERM on to its children, so Pestle did. In a container they would be killed, as in a crash. Start the service directly, or with exec in a shell.",
	})
}

// launch starts an instance's process, and waits in the background until it is ready. If the first
// start does not get that far, the service is set up wrongly, and the run ends.
func (a *App) launch(p faults.Process, first bool) {
	check, within := a.readiness(p, first)
	a.Loop.Check(a.Host.Start(p.Name))
	if check == nil {
		a.Loop.Ready(p.Name)
		return
	}
	running, cancel := context.WithCancel(a.background)
	a.starting[p.Name] = cancel
	isAmongOthers := first && a.firstStarts.begin(p)
	go func() {
		defer a.holdForLog(p)()
		err := wait.Ready(running, wait.Limits{Within: within}, check)
		a.post(a.background, func() {
			exited := running.Err() != nil
			a.firstStarts.end(p)
			switch {
			case !exited && err == nil:
				a.Loop.Ready(p.Name)
			case first && exited && (isAmongOthers || a.firstStarts.hasOthers(p)):
				a.firstStarts.repeat(p)
			case first && exited:
				a.failStart(p.Name, "exited before it was ready")
			case first:
				a.failStart(p.Name, fmt.Sprintf("was not ready after %v (ready.within): %v", within, err))
			}
		})
	}()
}

// failStart ends the run, because an instance has never been ready.
func (a *App) failStart(name, problem string) {
	words, _ := a.Host.LastWords(name)
	a.Loop.Check(fmt.Errorf("%s %s; its log, %s, ends: %s", name, problem, rundir.Log(a.Site.Dir, name), words))
}

// prepare runs the commands that precede an instance's first start, and reports whether the instance
// may start. It blocks the run, which is harmless because no input has been sent or, for a
// spare, no fault is active.
func (a *App) prepare(p faults.Process) bool {
	var err error
	if !p.Store && !a.prepared {
		a.Loop.Block(func() { err = a.emptyStore() })
	}
	s := a.scope(p)
	if err == nil && len(s.service.Prepare) > 0 {
		a.Loop.Block(func() {
			_, err = outputOf(a.interrupt, a.Runtime, p.Name, s.command(s.service.Prepare), prepareWithin)
		})
		if err != nil {
			err = fmt.Errorf("prepare the process %s: %w", p.Service, err)
		}
	}
	switch {
	case err != nil && p.Spare: // the service may be unable to run twice
		a.Loop.Unstarted(p.Name, err.Error())
	case a.interrupt.Err() == nil: // an interruption is no error
		a.Loop.Check(err)
	}
	return err == nil
}

// hasStore reports whether one of the service's processes is its store.
func (a *App) hasStore() bool {
	return slices.ContainsFunc(a.spec.Processes, func(s services.Service) bool { return s.Store })
}

// emptyStore runs application.prepare, and makes sure that there are no effects yet.
func (a *App) emptyStore() error {
	a.prepared = true
	if len(a.spec.Prepare) > 0 {
		if _, err := a.runCommand(a.interrupt, a.spec.Prepare, prepareWithin); err != nil {
			return fmt.Errorf("application.prepare: %w", err)
		}
	}
	if err := a.checkNoDeadLetters(); err != nil {
		return err
	}
	if err := a.checkNonePending(); err != nil {
		return err
	}
	return a.checkNoEffects()
}

// runCommand runs a command that belongs to no instance, and returns its standard output.
func (a *App) runCommand(ctx context.Context, words []string, limit time.Duration) ([]byte, error) {
	command := a.scope(faults.Process{}).command(words)
	return outputOf(ctx, a.Runtime, faults.ServiceProcess(a.spec.ListIn), command, limit)
}
