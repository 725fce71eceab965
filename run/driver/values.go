package driver

import (
	"context"
	"strings"
	"time"

	"pestle/history"
	"pestle/internal/wait"
	"pestle/run/internal/brokers/values"
	"pestle/systems"
)

// valuesWithin is the least time that the store of workload.values gets for each step of its
// final reading.
const valuesWithin = 20 * time.Second

// valueWriters controls the goroutines of workload.values.
type valueWriters struct {
	stop context.CancelFunc // nil before they have started
	done chan struct{}
}

// valueWorkload returns the workload of overwritten keys, and reports whether the plan has one.
func (l *runner) valueWorkload() (values.Workload, bool) {
	store, ok := l.system.(systems.ValueStore)
	return values.Workload{
		Values: l.Plan.Workload.Values, Seed: l.Plan.Seed, System: store, Members: l.cluster.Members,
		Store: strings.ReplaceAll(l.Plan.Workload.Topic, ".", "-") + "-values",
		Note: func(e history.Event) {
			e.Ev = history.Note
			l.post(func() { l.check(l.history.note(e)) })
		},
	}, ok && l.Plan.Workload.Values.Keys > 0
}

// advanceValues starts the writes with the warm-up, and ends them with the drain phase.
func (l *runner) advanceValues(phase string) {
	switch w, planned := l.valueWorkload(); {
	case planned && phase == history.PhaseWarmUp:
		ctx, stop := context.WithCancel(l.ctx)
		l.values = valueWriters{stop, make(chan struct{})}
		go func() { defer close(l.values.done); w.Write(ctx) }()
	case l.values.stop != nil && phase == history.PhaseDrain:
		l.values.stop()
	}
}

// readValues records what each replica of the store holds. It blocks the run's state machine.
func (l *runner) readValues() {
	if l.values.stop == nil {
		return
	}
	l.values.stop()
	w, _ := l.valueWorkload()
	l.awaitNotes(func() {
		<-l.values.done
		w.ReadBack(l.ctx, max(valuesWithin, 2*time.Duration(l.Plan.Phases.Recovery)))
	})
}

// awaitNotes runs work in the background, and records the notes that it posts until it returns.
func (l *runner) awaitNotes(work func()) {
	done := false
	go func() {
		work()
		l.post(func() { done = true })
	}()
	tick := wait.After(tickEvery)
	for !done {
		select {
		case callback := <-l.callbacks:
			callback()
		case <-tick:
			tick = wait.After(tickEvery)
			l.reportProgress()
			l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteTick}))
		}
	}
}
