package app

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"pestle/internal/appnote"
	"pestle/internal/runclock"
	"pestle/internal/wait"
	"pestle/services"
	"pestle/services/internal/effects"
)

// This file observes the effects of an application under test.

const (
	lastListingTries = 3
	listWithin       = 20 * time.Second
	surveyWithin     = 5 * time.Second
)

// reading is the state of the search for effects. Only the main loop uses its fields, unless they
// say otherwise.
type reading struct {
	ledger    *effects.Ledger
	links     map[link]bool // the connections of the readers of the output topics
	backlog   effects.Backlog
	malformed int   // the malformed inputs that the brokers hold beside it
	listErr   error // why the latest listing failed, or nil
	listed    bool  // some listing has succeeded
	failures  int   // the listings that failed before that
	closed    bool  // the effects were read for the last time

	deadLetters []byte // the messages of the dead-letter topic so far, one on each line
	watch       deadLetterWatch

	lazy        bool // nothing waits for an effect, so signs of work cause no reading
	checking    bool // a check of the recovery has begun, and has not ended
	demand      demand
	fresh       freshness
	latestInput string        // the input that was last accepted or handled
	stirredAt   time.Time     // when there was last a sign of work
	stirred     chan struct{} // has a value if the poller has not seen that sign

	crowded  atomic.Bool        // many effects were awaited at that sign; the poller reads this field
	draining atomic.Bool        // the backlog is to be polled too; the poller reads this field
	stop     context.CancelFunc // nil until the reading has begun
	readers  sync.WaitGroup
}

// declareEffects notes the effects of a scenario that names them.
func (a *App) declareEffects() {
	for _, e := range a.effects {
		if e.Name != "" {
			a.note(appnote.EffectDeclared{Name: e.Name, Guarantee: e.Guarantee, OutputTopic: e.Output})
		}
	}
}

// startReading begins the search for effects, unless that has been done.
func (a *App) startReading() {
	r := &a.reading
	if r.stop != nil {
		return
	}
	ctx, stop := context.WithCancel(a.background)
	r.stop = stop
	r.readers.Go(func() { a.pollEffects(ctx) })
	for _, e := range a.inTopics() {
		r.readers.Go(func() { a.readOutput(ctx, e) })
	}
	if a.spec.DeadLetterTopic() != "" {
		r.readers.Go(func() { a.readDeadLetters(ctx) })
	}
}

// AwaitEffects says that the last input has been sent. The state machine gets run.EffectsSettled
// when no further effect is to be expected.
// Each further call has the effects read at once.
func (a *App) AwaitEffects() {
	a.reading.draining.Store(true)
	a.noteClock()
	a.allowCoarse(true)
	a.watchDeadLetters()
	a.stirReading("")
}

// resumeInputs undoes AwaitEffects. The next wait is only for the inputs that are yet to be sent.
func (a *App) resumeInputs() {
	if b := a.reading.backlog; b.Known {
		a.note(appnote.Backlog{Messages: int(b.Messages)})
	}
	a.reading.draining.Store(false)
	a.reading.watch = deadLetterWatch{}
	a.allowCoarse(false)
	a.reading.ledger.Resume(a.Plan.Promises(appnote.BadInput, appnote.NoRepeat) || a.Plan.Promises(appnote.BadInput, appnote.Invariant))
}

// StopReading ends the search for effects, and waits until no command of it runs. a may be nil.
func (a *App) StopReading() {
	if a == nil || a.reading.stop == nil {
		return
	}
	a.reading.closed = true
	a.reading.stop()
	a.reading.readers.Wait()
}

// postWhileOpen is like post, but drops results that arrive after the last reading.
func (a *App) postWhileOpen(ctx context.Context, do func()) {
	a.post(ctx, func() {
		if !a.reading.closed {
			do()
		}
	})
}

// poll is the result of one look at the effects.
type poll struct {
	began    time.Time
	listings []listing
	complete bool // no listing has failed
	draining bool
	backlog  effects.Backlog // unknown unless draining is set
}

// pollEffects reads the effects again and again, and after the last input also the backlog.
func (a *App) pollEffects(ctx context.Context) {
	for pause := readEffectsEvery; a.reading.awaitReading(ctx, pause); {
		if onLoop(ctx, a, a.beginListing) {
			pause = a.pollOnce(ctx)
		} else {
			pause = onLoop(ctx, a, func() time.Duration { return a.nextPause(0, false) })
		}
	}
}

// pollOnce reads the effects, and returns the pause until the next reading.
func (a *App) pollOnce(ctx context.Context) time.Duration {
	p := poll{draining: a.reading.draining.Load()}
	if p.draining {
		p.backlog = a.askBacklog(ctx)
	}
	p.began = time.Now()
	var err error
	p.listings, err = a.listAll(ctx)
	p.complete = err == nil
	took := time.Since(p.began)
	return onLoop(ctx, a, func() time.Duration {
		a.noteListing(err)
		a.recordPoll(p)
		if err != nil { // a fault may have locked the store; only the last listing must succeed
			a.reading.fresh.expire()
		}
		return a.nextPause(took, err != nil)
	})
}

// onLoop returns what a function returns on the main loop, or the zero value once the reading has ended.
func onLoop[T any](ctx context.Context, a *App, get func() T) (result T) {
	results := make(chan T, 1)
	a.postWhileOpen(ctx, func() { results <- get() })
	select {
	case result = <-results:
	case <-ctx.Done():
	}
	return result
}

// noteListing records the outcome of a listing. If none has ever worked and a program could not gain its
// privileges, it ends the run, which is then repeated in real time.
func (a *App) noteListing(err error) {
	const patience = 10 // the first listings may come before the service has created its store
	r := &a.reading
	r.listErr = err
	r.listed = r.listed || err == nil
	if r.listed {
		return
	}
	r.failures++
	if r.failures == patience && runclock.Read().Privileged != "" {
		a.Loop.Check(err)
	}
}

// recordPoll notes the new effects, and tells the state machine if they have settled.
func (a *App) recordPoll(p poll) {
	r := &a.reading
	before := r.ledger.Effects()
	a.recordListings(p.listings, false)
	if a.Skips() && r.ledger.Effects() > before {
		r.fresh.foundEffects(a.tracing.watcher.Activity())
	}
	if !p.complete || a.unreadableTopic() != "" {
		return
	}
	a.note(appnote.EffectsRead{Took: int64(time.Since(p.began))})
	a.pollDeadLetters()
	if p.backlog.Known {
		held := p.backlog.Messages
		p.backlog = r.ledger.WithoutMalformed(p.backlog)
		r.malformed = int(held - p.backlog.Messages)
		r.backlog = p.backlog
	}
	if p.draining && r.draining.Load() && r.ledger.Settled(time.Now(), p.backlog) {
		a.Loop.Settled(r.ledger.MayChange(a.Loop.Failed()))
	}
}

// askBacklog asks how many messages wait for the service, and for the reader of its output.
func (a *App) askBacklog(ctx context.Context) effects.Backlog {
	b := a.withPending(ctx, a.surveyInputs(ctx))
	ctx, cancel := wait.WithTimeout(ctx, surveyWithin)
	defer cancel()
	for _, e := range a.inTopics() {
		unread, known := a.Brokers.Backlog(ctx, e.Output, services.OutputChannel)
		b.Messages += unread
		b.Known = b.Known && known
	}
	return b
}

// surveyInputs asks the brokers how many messages they hold for the service.
func (a *App) surveyInputs(ctx context.Context) effects.Backlog {
	ctx, cancel := wait.WithTimeout(ctx, surveyWithin)
	defer cancel()
	messages, known := a.Brokers.Backlog(ctx, a.Plan.Workload.Topic, a.spec.Channel)
	return effects.Backlog{Messages: messages, Known: known}
}

// Finish reads the effects for the last time. It blocks the run, which is harmless because the
// service has finished. a may be nil.
func (a *App) Finish() {
	if a == nil {
		return
	}
	a.StopReading()
	a.allowCoarse(false)
	a.noteClock()
	a.NoteLogTails("")
	a.noteHungSenders()
	for _, why := range a.Runtime.OutsideRefusals() {
		a.note(appnote.Unanswered{Why: why})
	}
	err := a.listLastTime()
	if topic := a.unreadableTopic(); topic != "" {
		err = errors.New("the reader of " + topic + " has no connection")
	}
	if err == nil {
		err = a.locateMissing()
	}
	if err != nil {
		a.note(appnote.EffectsUnknown{Why: err.Error()})
		return
	}
	a.checkPendingWorks()
	r := &a.reading
	a.note(appnote.EffectsFinal{
		Backlog: int(r.backlog.Messages), BacklogUnknown: !r.backlog.Known, SteadyFor: int64(r.ledger.SteadyFor(time.Now())),
		Malformed: r.malformed, Listed: int(r.backlog.Listed),
	})
}
