package driver

import (
	"errors"
	"strings"
	"sync/atomic"

	"pestle/history"
	"pestle/internal/rundir"
	"pestle/internal/setup"
	"pestle/reports/evidence"
)

// This file tells a target that never worked from one that failed. The first has violated nothing.

// firstStart is what the driver knows about the target before its first ack.
type firstStart struct {
	ready     map[string]bool       // the brokers that have been ready
	createErr atomic.Pointer[error] // why the latest attempt to create a topic or channel failed
	rebooted  bool                  // the brokers have been started a second time
	awaited   string                // what the run waits for before its first phase
	refusal   string                // why the latest send was not acked
}

// checkSetup returns a setup error if a line that the state machine wants to record shows that the
// target has never worked.
func (l *runner) checkSetup(e history.Event) error {
	f := &l.firstStart
	if e.Ev == history.Phase && e.What == history.PhaseDrain && f.refusal != "" && !l.machine.WarmedUp() && l.machine.Progress().Acks == 0 && !l.Plan.HasClientProgram() {
		return l.setupError("it accepted no message in the warm-up: " + f.refusal)
	}
	if e.Ev == history.Note && e.What == history.NoteRebooted {
		f.ready, f.rebooted = nil, true
	}
	if e.Ev != history.Note || l.node(e.Target).Name == "" || l.booted {
		return nil
	}
	switch e.What {
	case history.NoteReady:
		if f.ready == nil {
			f.ready = map[string]bool{}
		}
		f.ready[e.Target] = true
	case history.NoteExited, history.NoteCrashed:
		if how, _, _ := strings.Cut(e.Text, ";"); !f.ready[e.Target] {
			return l.setupError(e.Target + " exited before it was ready (" + how + ")" + l.startupLog(e.Target))
		}
	case history.NoteAbsent:
		cause := e.Target + strings.TrimPrefix(e.Text, "it")
		if f.rebooted {
			cause += ", even after a restart of all brokers"
		}
		if err := f.createErr.Load(); err != nil {
			cause += ": " + (*err).Error()
		}
		return l.setupError(cause + l.describeCluster() + l.startupLog(e.Target))
	}
	return nil
}

// startupLog quotes the part of a broker's log that says why it did not start.
func (l *runner) startupLog(broker string) string {
	if l.Plan.Target.ConfiguredElsewhere() && l.cluster.project == nil {
		return ""
	}
	lines := evidence.StartupLines(rundir.Log(l.Dir, broker))
	if len(lines) == 0 {
		words, _ := l.Host.LastWords(broker)
		lines = []string{words}
	}
	return "\n  " + rundir.Log("", broker) + " says:\n    " + strings.Join(lines, "\n    ")
}

// setupError returns the error for a target that never worked, with advice for its kind.
func (l *runner) setupError(cause string) error {
	advice := "Check the target's version and settings. The brokers' logs are in the run directory."
	switch t := l.Plan.Target; {
	case t.ConfiguredElsewhere():
		advice = "Check that the brokers of target.running are up, and that they let Pestle create and use a topic."
	case t.Config != nil:
		advice = t.Config.Advice()
	case len(t.Flags) > 0:
		advice = "Check that this release accepts target.flags and target.settings."
	}
	return setup.Error(setup.Target, errors.New(cause), advice)
}
