package app

import (
	"context"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/services/internal/effects"
	"pestle/services/internal/inputs"
)

// Host is the part of driver.Host that an App uses.
type Host interface {
	Start(process string) error
	Tell(process, line string) error
	Pid(ctx context.Context, process string) int
	LastWords(process string) (words string, crash bool)
}

// Loop is the driver's main loop. Its functions are called only on that loop.
type Loop struct {
	Callbacks  chan<- func()              // the loop runs the functions that other goroutines send here
	Note       func(history.Event)        // writes a line to the harness's history
	Ready      func(instance string)      // tells the run that an instance is ready
	Unstarted  func(instance, why string) // tells it that an instance could not be started
	Settled    func(mayChange bool)       // tells it that the usual wait for effects is over, and whether a long lease could still add one
	Check      func(error)                // ends the run with an error, unless that is nil
	Block      func(work func())          // runs slow work to its end, and meanwhile keeps the history alive
	Failed     func() bool                // reports whether a violation is certain by now
	HasFinding func() bool                // is like Failed, but counts only the findings so far, and may be called during a trial
}

// Options configures an App.
type Options struct {
	Plan    services.Plan
	Host    Host
	Runtime Runtime
	Brokers Brokers
	Site    Site
	Loop    Loop
	Inputs  *inputs.Record // the state machine keeps it up to date

	ReleaseClock func() // lets the clock begin to skip; it may be called again
	Unskipped    string // a clause that says why the harness has no such clock, if that is known
}

// App is the service under test. Only the main loop may call its methods. In a run without a
// service the App is nil, and the methods that say so then do nothing.
type App struct {
	Options
	spec    *services.Application
	effects []services.Effect

	interrupt  context.Context // done when the user interrupts the run
	background context.Context // done when the main loop has ended

	prepared    bool                          // application.prepare has run
	starting    map[string]context.CancelFunc // ends the wait for an instance's readiness, by its name
	firstStarts firstStarts
	swallowed   bool // a wrapper that swallows the stop signal has been noted
	logs        []*effects.Log
	refusal     string // why the latest input was not accepted, or ""
	reading     reading
	tracing     tracing
	clock       clock
	invariant   invariant
	views       queueViews
}

// Open returns the plan's service, or nil if it has none. It makes sure that the service's store is
// empty, and declares the service's promises in the history. It starts no instance.
func Open(interrupt, background context.Context, o Options) (*App, error) {
	if o.Plan.Application == nil {
		return nil, nil
	}
	a := &App{
		Options: o, spec: o.Plan.Application, effects: o.Plan.Effects(),
		interrupt: interrupt, background: background, starting: map[string]context.CancelFunc{},
	}
	a.reading.ledger = effects.NewLedger(o.Plan, o.Inputs, a.note)
	a.reading.links = map[link]bool{}
	a.reading.stirred = make(chan struct{}, 1)
	if !a.hasStore() { // otherwise the run has to start that store first
		if err := a.emptyStore(); err != nil {
			return nil, err
		}
	}
	declared := appnote.Declared{Guarantee: a.spec.Guarantee, OutputTopic: o.Plan.OutputTopic()}
	if a.spec.OrderByKey {
		declared.OrderedKeys = a.spec.Input.Keys
	}
	a.note(declared)
	a.declareEffects()
	a.notePromises()
	a.openClock()
	if err := a.startTracing(); err != nil {
		return nil, err
	}
	return a, nil
}

// Poll records what the logs and the tracers have shown since the last call. a may be nil.
func (a *App) Poll() {
	if a != nil {
		a.followLogs()
		a.noteOvertaking()
	}
}

// Observe takes in a line of the history. a may be nil.
func (a *App) Observe(e history.Event) {
	if a == nil {
		return
	}
	switch e.Ev {
	case history.Ack:
		a.refusal = ""
		if a.spec.ReturnsID() {
			a.reading.ledger.Returned(e.ID, e.Pos)
		}
	case history.Fail, history.Unknown:
		a.refusal = e.Text
	}
	if n, ok := e.AppNote().(appnote.SentMalformed); ok && n.Outcome != string(history.Fail) {
		a.reading.ledger.SentMalformed()
	}
	a.observeWork(&e)
	a.observeInvariant(e.AppNote())
}

// Close stops listening to the tracers. Call it after the instances have exited. a may be nil.
func (a *App) Close() error {
	if a == nil || a.tracing.watcher == nil {
		return nil
	}
	return a.tracing.watcher.Close()
}

// note writes a note about the service.
func (a *App) note(n appnote.Note) {
	e := history.AppNote(n)
	switch n.(type) {
	case appnote.Effect, appnote.EffectsUnknown, appnote.SetAside, appnote.Unanswered: // their text is the service's
		e.Text = a.Runtime.Quoted(e.Text)
	}
	a.Loop.Note(e)
}

// post runs a function on the main loop, unless ctx is done first. Any goroutine may call it.
func (a *App) post(ctx context.Context, do func()) {
	select {
	case a.Loop.Callbacks <- do:
	case <-ctx.Done():
	}
}
