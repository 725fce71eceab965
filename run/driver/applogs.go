package driver

import (
	"bytes"
	"os"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/rundir"
	"pestle/run/internal/effects"
	"pestle/run/internal/sender"
	"pestle/scenarios"
)

// This file quotes the logs of an application under test.

// loggers lists the processes whose logs the user's programs write, with the stores last.
func (l *runner) loggers() []scenarios.Process {
	var instances, others []scenarios.Process
	for _, p := range scenarios.Cast(l.Plan) {
		if p.Store || p.Role == faults.Producer && l.app.OwnInputs() {
			others = append(others, p)
		} else if p.Role == faults.Application {
			instances = append(instances, p)
		}
	}
	return append(instances, others...)
}

// noteLogTails records the last log lines of one instance or, for "", of all the user's programs.
func (l *runner) noteLogTails(instance string) {
	const lines = 10
	for _, p := range l.loggers() {
		if instance == "" || instance == p.Name {
			l.noteApplication(history.Event{What: history.NoteAppLogTail, Target: p.Name, Text: strings.Join(effects.Tail(rundir.Log(l.Dir, p.Name), lines), "\n")})
		}
	}
}

// noteHungSenders records the producers that had to restart the user's command.
func (l *runner) noteHungSenders() {
	for _, p := range l.Plan.Workload.Producers {
		if log, err := os.ReadFile(rundir.Log(l.Dir, p.Name)); err == nil && bytes.Contains(log, []byte(sender.HungLine)) {
			l.noteApplication(history.Event{What: history.NoteAppSenderHung, Target: p.Name})
		}
	}
}

// explainFailure completes the error of a run without any effect. It leaves other errors as they are.
func (l *runner) explainFailure(failure string) string {
	const lines = 5
	if !strings.HasPrefix(failure, "the application had no effect") {
		return failure
	}
	why := failure
	if l.app.listErr != nil {
		why = "application.effects.command: " + l.app.listErr.Error() + "; correct it, or find out why the application did not create what it reads\n  " + failure
	}
	for _, p := range l.loggers() {
		switch tail := effects.Tail(rundir.Log(l.Dir, p.Name), lines); {
		case p.Number > 1:
		case len(tail) > 0:
			why += "\n  " + rundir.Log("", p.Name) + " ends:\n    " + strings.Join(tail, "\n    ")
		case p.Role == faults.Application:
			why += "\n  " + rundir.Log("", p.Name) + " is empty"
		}
	}
	if l.app.refusal != "" {
		why += "\n  the last input was not accepted: " + l.app.refusal
	}
	return why
}
