package app

import (
	"bytes"
	"os"
	"strings"

	"pestle/faults"
	"pestle/internal/appnote"
	"pestle/internal/rundir"
	"pestle/services/internal/effects"
	"pestle/services/internal/sender"
)

// This file quotes the logs of an application under test.

// addLog begins to follow the log of an instance.
func (a *App) addLog(instance string) {
	a.logs = append(a.logs, effects.NewLog(instance, rundir.Log(a.Site.Dir, instance), a.spec.Input))
}

// followLogs records the new log lines that name an input.
func (a *App) followLogs() {
	if a.reading.closed {
		return
	}
	for _, log := range a.logs {
		log.Read(a.note)
	}
}

// loggers lists the processes whose logs the user's programs write, with the stores last.
func (a *App) loggers() []faults.Process {
	var instances, others []faults.Process
	for _, p := range a.Plan.Cast() {
		if p.Store || p.Role == faults.Producer && a.spec.OwnInputs() {
			others = append(others, p)
		} else if p.Role == faults.Application {
			instances = append(instances, p)
		}
	}
	return append(instances, others...)
}

// NoteLogTails records the last log lines of one instance or, for "", of all the user's programs.
func (a *App) NoteLogTails(instance string) {
	const lines = 10
	for _, p := range a.loggers() {
		if instance == "" || instance == p.Name {
			tail := effects.Tail(rundir.Log(a.Site.Dir, p.Name), lines)
			a.note(appnote.LogTail{Process: p.Name, Lines: strings.Join(tail, "\n")})
		}
	}
}

// noteHungSenders records the producers that had to restart the user's command.
func (a *App) noteHungSenders() {
	for _, p := range a.Plan.Workload.Producers {
		if log, err := os.ReadFile(rundir.Log(a.Site.Dir, p.Name)); err == nil && bytes.Contains(log, []byte(sender.HungLine)) {
			a.note(appnote.SenderHung{Producer: p.Name})
		}
	}
}

// ExplainFailure completes the error of a run without any effect. It leaves other errors as they
// are. a may be nil.
func (a *App) ExplainFailure(failure string) string {
	const lines = 5
	lacksEffects := strings.HasPrefix(failure, "the application had no effect") || strings.HasPrefix(failure, "application.effects: ")
	if a == nil || !lacksEffects {
		return failure
	}
	why := failure
	if a.reading.listErr != nil {
		why = a.reading.listErr.Error() + "; correct it, or find out why the application did not create what it reads\n  " + failure
	}
	for _, p := range a.loggers() {
		tail := effects.Tail(rundir.Log(a.Site.Dir, p.Name), lines)
		switch {
		case p.Number > 1:
		case len(tail) > 0:
			why += "\n  " + rundir.Log("", p.Name) + " ends:\n    " + strings.Join(tail, "\n    ")
		case p.Role == faults.Application:
			why += "\n  " + rundir.Log("", p.Name) + " is empty"
		}
	}
	if a.refusal != "" {
		why += "\n  the last input was not accepted: " + a.refusal
	}
	return why
}
