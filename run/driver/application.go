package driver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/rundir"
	"pestle/run"
	"pestle/run/internal/effects"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/workload"
)

// This file observes the effects of an application under test.

const (
	readEffectsEvery   = 500 * time.Millisecond
	readEffectsSoonest = 50 * time.Millisecond
	lastListingTries   = 3
	listWithin         = 20 * time.Second
	prepareWithin      = 2 * time.Minute
	outputChannel      = scenarios.OutputChannel
	outputInFlight     = 100
	outputLease        = 5 * time.Second
)

// application holds what the driver knows about the application. Only the main loop uses its
// fields, unless they say otherwise.
type application struct {
	*scenarios.Application
	ledger *effects.Ledger
	logs   []*effects.Log

	links   map[string]bool // the brokers to which the reader of the output is connected
	backlog effects.Backlog
	listErr error  // why the latest listing failed, or nil
	refusal string // why the latest send was not accepted, or ""
	closed  bool   // the effects were read for the last time

	draining atomic.Bool // the backlog is to be polled too
	stop     context.CancelFunc
	watching sync.WaitGroup
}

func isInstance(process string) bool {
	role, _ := faults.RoleOf(process)
	return role == faults.Application
}

// observe records the outcome of a send. a may be nil.
func (a *application) observe(e history.Event) {
	switch {
	case a == nil:
	case e.Ev == history.Ack:
		a.refusal = ""
		a.ledger.Acked(e.ID)
	case e.Ev == history.Fail, e.Ev == history.Unknown:
		a.refusal = e.Text
	}
}

// noteApplication writes a note about the application.
func (l *runner) noteApplication(e history.Event) {
	e.Ev = history.Note
	if e.What == history.NoteAppStep {
		e.Peer = l.redact(e.Peer)
	}
	l.check(l.history.note(e))
}

// prepareApplication makes sure that the application's store is empty, and declares the
// application's promises in the history.
func (l *runner) prepareApplication(ctx context.Context) error {
	a := l.Plan.Workload.Application
	if a == nil {
		return nil
	}
	if err := l.beginStartup(ctx); err != nil {
		return err
	}
	l.app = &application{
		Application: a, links: map[string]bool{},
		ledger: effects.NewLedger(l.Plan, l.noteApplication),
	}
	declared := history.Event{What: history.NoteApplication, Text: a.Guarantee, Topic: l.Plan.OutputTopic()}
	if a.OrderByKey {
		declared.Size = a.Input.Keys
	}
	l.noteApplication(declared)
	return nil
}

// list runs the command that lists the application's effects.
func (l *runner) list(ctx context.Context) ([]byte, error) {
	return l.outputOf(ctx, l.Plan.Workload.Application.List, listWithin)
}

// startInstance starts or restarts an instance. The first start also begins the observation.
func (l *runner) startInstance(name string) {
	l.noteApplication(history.Event{What: history.NoteAppStarted, Target: name, Try: l.incarnations[name]})
	l.launchInstance(name)
	if l.incarnations[name] > 1 {
		return
	}
	go l.watchStarvation(name, history.NoteAppStarved)
	l.app.logs = append(l.app.logs, effects.NewLog(name, rundir.Log(l.Dir, name), l.app.Input))
	if l.app.stop == nil && !l.instance(name).Store {
		ctx, stop := context.WithCancel(l.ctx)
		l.app.stop = stop
		l.app.watching.Go(func() { l.pollEffects(ctx) })
		if l.app.Output != "" {
			l.app.watching.Go(func() { l.readOutput(ctx) })
		}
	}
}

// followApplicationLogs records the new log lines that name an input.
func (l *runner) followApplicationLogs() {
	if l.app != nil && !l.app.closed {
		for _, log := range l.app.logs {
			log.Read(l.noteApplication)
		}
	}
}

// postWhileOpen is like post, but drops results that arrive after the last reading.
func (l *runner) postWhileOpen(ctx context.Context, do func()) {
	select {
	case l.callbacks <- func() {
		if !l.app.closed {
			do()
		}
	}:
	case <-ctx.Done():
	}
}

// pollEffects reads the effects at intervals, and after the drain also the backlog.
func (l *runner) pollEffects(ctx context.Context) {
	for a, pause := l.app, readEffectsEvery; ; {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
		var backlog effects.Backlog
		draining := a.draining.Load()
		if draining {
			backlog = l.applicationBacklog(ctx)
		}
		var listing []byte
		began := time.Now()
		if len(a.List) > 0 {
			var err error
			if listing, err = l.list(ctx); err != nil {
				l.postWhileOpen(ctx, func() { a.listErr = err })
				pause = readEffectsEvery
				continue // a fault may have locked the store; only the last listing must succeed
			}
		}
		// Standard faults wait for effects, so they are read as often as a quarter of the time allows.
		if pause = readEffectsEvery; l.Plan.Standard != nil && len(a.List) > 0 && !draining {
			pause = min(max(3*time.Since(began), readEffectsSoonest), readEffectsEvery)
		}
		l.postWhileOpen(ctx, func() {
			if a.listErr = nil; a.Output != "" && len(a.links) == 0 {
				return
			}
			if len(a.List) > 0 {
				a.ledger.Listed(time.Now(), listing, false)
			}
			l.noteApplication(history.Event{What: history.NoteEffectsRead, Defer: int64(time.Since(began))})
			if backlog.Known {
				a.backlog = backlog
			}
			if draining && a.ledger.Settled(time.Now(), backlog) {
				l.enqueue(run.Event{Kind: run.EffectsSettled})
			}
		})
	}
}

// applicationBacklog asks the brokers how many messages they hold for the application, and
// for the reader of its output.
func (l *runner) applicationBacklog(ctx context.Context) (b effects.Backlog) {
	ctx, cancel := context.WithTimeout(ctx, findWithin)
	defer cancel()
	b.Messages, b.Known = l.system.Survey(ctx, l.cluster.Members(), l.Plan.Workload.Topic).Left[l.app.Channel]
	if topic := l.Plan.OutputTopic(); topic != "" {
		unread, known := l.system.Survey(ctx, l.cluster.Members(), topic).Left[outputChannel]
		b.Messages, b.Known = b.Messages+unread, b.Known && known
	}
	return b
}

// readOutput consumes the application's output topic with the system's own client.
func (l *runner) readOutput(ctx context.Context) {
	topic, positioned := l.Plan.OutputTopic(), !l.system.Promises().PublisherPositions
	config := workload.ClientConfig{
		Name: scenarios.Harness, Topic: topic, Channel: outputChannel, InFlight: outputInFlight, MsgTimeout: int64(outputLease),
		Certificates: systems.CertificateDir(l.Plan.Target, l.Dir), Committed: true,
	}
	for _, n := range l.nodes {
		config.Brokers = append(config.Brokers, workload.Broker{Name: n.Name, Address: n.TCP})
	}
	var mu sync.Mutex
	var arrived []workload.Event
	wake := make(chan struct{}, 1)
	client, err := l.system.Connect("", config, func(e workload.Event) { // must not block
		mu.Lock()
		defer mu.Unlock()
		e.Delivery.Body = bytes.Clone(e.Delivery.Body)
		arrived = append(arrived, e)
		select {
		case wake <- struct{}{}:
		default:
		}
	})
	if err != nil {
		l.postWhileOpen(ctx, func() { l.check(fmt.Errorf("read the application's topic %s: %w", topic, err)) })
		return
	}
	defer client.Stop()
	for {
		select {
		case <-wake:
		case <-ctx.Done():
			return
		}
		mu.Lock()
		events := arrived
		arrived = nil
		mu.Unlock()
		l.postWhileOpen(ctx, func() {
			for _, e := range events {
				switch e.Kind {
				case workload.EvDelivery:
					l.app.ledger.Delivered(topic, e.Delivery, positioned && e.Delivery.Position != "")
				case workload.EvConnected:
					l.app.links[e.Target] = true
				case workload.EvDisconnected:
					delete(l.app.links, e.Target)
				}
			}
		})
		for _, e := range events {
			if e.Kind == workload.EvDelivery {
				client.Carry(workload.Effect{Kind: workload.FxFinish, Token: e.Delivery.Token})
			}
		}
	}
}

// stopWatching ends the observation, and waits until no command of it runs. a may be nil.
func (a *application) stopWatching() {
	if a != nil && a.stop != nil {
		a.closed = true
		a.stop()
		a.watching.Wait()
	}
}

// finishEffects reads the effects for the last time. It blocks the run, which is harmless
// because the application has finished.
func (l *runner) finishEffects() {
	a := l.app
	if a == nil {
		return
	}
	a.stopWatching()
	l.noteLogTails("")
	l.noteHungSenders()
	var err error
	for try := 0; try < lastListingTries && len(a.List) > 0; try++ {
		var listing []byte
		if listing, err = l.list(l.ctx); err == nil {
			a.ledger.Listed(time.Now(), listing, true)
			break
		}
		time.Sleep(readEffectsEvery)
	}
	if a.Output != "" && len(a.links) == 0 {
		err = errors.New("the reader of " + l.Plan.OutputTopic() + " has no connection")
	}
	if err != nil {
		l.noteApplication(history.Event{What: history.NoteEffectsUnknown, Text: err.Error()})
		return
	}
	final := history.Event{What: history.NoteEffectsFinal, Size: int(a.backlog.Messages), Defer: int64(a.ledger.SteadyFor(time.Now()))}
	if !a.backlog.Known {
		final.Text = "the backlog is unknown"
	}
	l.noteApplication(final)
}
