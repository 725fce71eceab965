package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"pestle/internal/appnote"
	"pestle/internal/curl"
)

// This file is the procedure. A first input shows which services answer the request. For each further
// one, all other services are held until the stores have been read. The last input confirms the effect.

const (
	startWithin   = 3 * time.Minute // for the project to accept the example
	answerWithin  = 30 * time.Second
	announceEvery = 20 * time.Second
	readEvery     = 500 * time.Millisecond
	idleSample    = 2 * time.Second
	// After its latest effect, an input gets this long for a further stage.
	quietTime = 6 * time.Second
)

// patience lists how long successive inputs may take for their first effect. A worker that is still
// starting may miss one.
var patience = []time.Duration{15 * time.Second, 30 * time.Second, 45 * time.Second}

type follower struct {
	Task
	world       World
	preparation *curl.Preparation

	idForm   string
	accepted uint64
	answer   []byte // to the latest input

	stores   []*Store
	unread   map[string]error // why a store could not be read, by its service
	workers  []string
	idle     []string          // the services that were taken for workers, but have read no input
	contacts []appnote.Contact // during the latest input
}

// Follow sends the example a few times, and returns its path. If it finds no effect, the error says how
// far the input has got.
func Follow(ctx context.Context, task Task, world World) (Path, error) {
	f := &follower{Task: task, world: world, unread: map[string]error{}}
	f.preparation = curl.NewPreparation(task.Example.Before, world)
	for i := range task.Stores {
		f.stores = append(f.stores, &task.Stores[i])
	}
	world.Progress("sending the example")
	if _, err := f.sendFirst(ctx); err != nil {
		return Path{}, err
	}
	f.findWorkers(ctx)
	t, found, err := f.search(ctx)
	if err != nil {
		return Path{}, err
	}
	if len(found) == 0 {
		return Path{}, f.explainMiss(t, "found no effect of the example")
	}
	if slices.ContainsFunc(found, func(e Effect) bool { return e.failed }) && found[0].rank == rankBookkeeping {
		return Path{}, errors.New("the example's job has failed, so it shows no finished work; correct the example by the worker's log")
	}
	world.EndSample(t.id)
	return f.confirm(ctx, found)
}

// search explores further inputs until one has an effect. If the workers turn out to have no part in
// the work, it looks for what the services that answer do by themselves.
func (f *follower) search(ctx context.Context) (t *trace, found []Effect, err error) {
	var exits int
	for _, within := range patience {
		exits = f.workersExits()
		t, found, err = f.explore(ctx, within)
		if err != nil || len(found) > 0 {
			return t, found, err
		}
	}
	readsInput := func(worker string) bool { return f.readsID(worker, append(f.peersOf(worker), "")) }
	isAnswered := len(f.workers) > 0 && slices.ContainsFunc(f.Services, f.isEntry)
	keepExiting := f.workersExits() > exits
	if !isAnswered || keepExiting || slices.ContainsFunc(f.workers, readsInput) {
		return t, nil, nil
	}
	f.idle = f.workers
	f.workers = nil
	return f.explore(ctx, patience[0])
}

func (f *follower) workersExits() (sum int) {
	for _, service := range f.workers {
		sum += f.world.Exits(service)
	}
	return sum
}

func (f *follower) pause(ctx context.Context, length time.Duration) error {
	f.world.Sleep(ctx, length)
	return cmp.Or(ctx.Err(), f.world.Failure())
}

// noteContacts updates the contacts, and adds the files that they show to the stores.
func (f *follower) noteContacts() {
	f.contacts = f.world.Contacts()
	for _, c := range f.contacts {
		isKnown := func(s *Store) bool { return s.Kind == SQLite && s.Client[len(s.Client)-1] == c.File }
		if c.File != "" && !slices.ContainsFunc(f.stores, isKnown) {
			f.stores = append(f.stores, &Store{Service: c.Service, Kind: SQLite, Client: []string{f.Program, "in-container", SQLiteTask, c.File}})
		}
	}
}

// findWorkers takes each service for a worker that has not answered the first request. A tracer's report
// can arrive after the answer.
func (f *follower) findWorkers(ctx context.Context) {
	for end := f.world.Now().Add(quietTime); ; {
		f.world.Sleep(ctx, readEvery)
		f.noteContacts()
		f.workers = slices.DeleteFunc(slices.Clone(f.Services), f.isEntry)
		isAnswered := f.Example.Request == nil || len(f.workers) < len(f.Services)
		if isAnswered || ctx.Err() != nil {
			return
		}
		if f.world.Now().After(end) { // nothing is traced, so holding a service might block the request
			f.workers = slices.DeleteFunc(f.workers, func(service string) bool { return slices.Contains(f.Entries, service) })
			return
		}
	}
}

// isEntry reports whether a service has answered a caller during the latest input.
func (f *follower) isEntry(service string) bool {
	return f.Example.Request != nil && slices.ContainsFunc(f.contacts, func(c appnote.Contact) bool {
		return c.Service == service && c.Peer == "" && c.File == "" && c.Wrote
	})
}

// read returns what the stores and the outside hosts have got. A held service's file is read from an
// earlier reading, because no command can run in its container and it cannot have changed the file.
func (f *follower) read(ctx context.Context, held []string, earlier reading) reading {
	r := reading{calls: f.world.Calls()}
	for _, s := range f.stores {
		var dump []byte
		err := errHeld
		if !slices.Contains(held, s.Service) {
			dump, err = f.world.Exec(ctx, s.Service, s.dumpCommand())
		}
		if s.Kind != SQLite { // any file that is written in pages may be a database
			f.unread[s.Service] = err
		}
		if err == nil {
			r.records = append(r.records, s.parseDump(dump)...)
			r.read = append(r.read, s)
			continue
		}
		r.records = append(r.records, slices.DeleteFunc(slices.Clone(earlier.records), func(old record) bool { return old.store != s })...)
	}
	return r
}

var errHeld = errors.New("its service is held")

// sendHeld sends an input while the workers are held, and reads the stores before it releases them.
// Without workers, it reads the stores before the input, and again after its answer.
func (f *follower) sendHeld(ctx context.Context, whileHeld func(*trace)) (t *trace, err error) {
	f.world.BeginSample()
	before := f.read(ctx, nil, reading{})
	if err := f.world.Hold(ctx, f.workers, true); err != nil {
		return nil, err
	}
	t, err = f.send(ctx)
	if err == nil && len(f.workers) > 0 {
		f.world.Sleep(ctx, readEvery) // a service may publish after its answer
		before = f.read(ctx, f.workers, before)
		whileHeld(t)
	}
	t.readings = []reading{before}
	if err != nil {
		err = fmt.Errorf("the example was accepted once, but not again with a new id: %w", err)
	}
	if err == nil && len(f.workers) == 0 {
		t.answered, err = f.readAtAnswer(ctx)
	}
	return t, cmp.Or(err, f.world.Hold(ctx, f.workers, false))
}

// explore follows one input until its effects have settled, or it has had none for the given time.
func (f *follower) explore(ctx context.Context, within time.Duration) (t *trace, found []Effect, err error) {
	f.world.Progress("comparing the stores before and after the work" + withHeld(f.workers))
	t, err = f.sendHeld(ctx, func(*trace) {})
	if err != nil {
		return nil, nil, err
	}
	for end := f.world.Now().Add(within); f.world.Now().Before(end); {
		if err := f.pause(ctx, readEvery); err != nil {
			return nil, nil, err
		}
		f.noteContacts()
		t.readings = append(t.readings, f.read(ctx, nil, t.readings[len(t.readings)-1]))
		now := append(t.effectsByAnswer(), f.publishedTo()...)
		if len(withoutEarly(now)) > len(withoutEarly(found)) {
			end = f.world.Now().Add(timeForMore(now[0]))
		}
		found = now
	}
	return t, found, nil
}

// timeForMore returns how long to wait for a further stage of the work, given its best effect so far.
func timeForMore(best Effect) time.Duration {
	if best.rank >= rankMessage { // that is rarely the end of the work
		return 3 * quietTime
	}
	return quietTime
}

func withHeld(workers []string) string {
	if len(workers) == 0 {
		return ""
	}
	return " of " + strings.Join(workers, ", ")
}

// confirm sends one more input, and returns the path with the effects that it has again.
func (f *follower) confirm(ctx context.Context, found []Effect) (Path, error) {
	f.world.Progress("checking " + found[0].What + " with a further input")
	f.world.BeginSample()
	f.world.Sleep(ctx, idleSample)
	f.world.EndSample("")
	checks := f.prepareChecks(ctx, found)
	t, err := f.sendHeld(ctx, func(t *trace) {
		checks = slices.DeleteFunc(checks, func(c check) bool { return c.Command != nil && !slices.Contains(f.workers, c.Service) && c.holds(t) })
	})
	if err != nil {
		return Path{}, err
	}
	best := -1
	isComplete := func() bool { return best == 0 && allHold(companions(checks, checks[0].Effect), t) }
	for end := f.world.Now().Add(patience[len(patience)-1]); !isComplete() && f.world.Now().Before(end); {
		if err := f.pause(ctx, readEvery); err != nil {
			return Path{}, err
		}
		t.readings = append(t.readings[:1], reading{calls: f.world.Calls()})
		holding := slices.IndexFunc(checks, func(c check) bool { return c.holds(t) })
		if best < 0 && holding >= 0 {
			end = f.world.Now().Add(2 * quietTime)
		}
		best = holding
	}
	f.world.Sleep(ctx, idleSample) // for the steps after the effect
	f.noteContacts()
	if best < 0 {
		t.readings = []reading{f.read(ctx, nil, reading{})}
		return Path{}, f.explainMiss(t, "saw "+found[0].What+" once, but not for a further input")
	}
	f.world.EndSample(t.id)
	steps := f.world.Steps()
	p := Path{IDForm: f.idForm, Handlers: f.handlers(steps), Idle: f.idle, Effect: checks[best].Effect}
	t.readings = append(t.readings[:1], reading{calls: f.world.Calls()})
	others := slices.DeleteFunc(checks[best+1:], func(c check) bool { return !c.holds(t) })
	checks = append([]check{checks[best]}, others...)
	if p.Effect.Early {
		checks = preferLateBySteps(checks, steps)
		p.Effect = checks[0].Effect
	}
	for _, c := range companions(checks, p.Effect) {
		p.Further = append(p.Further, c.Effect)
	}
	p.nameEffects()
	for _, e := range found {
		if !hasEffect(p.Effects(), e) && e.rank != rankMessage && !slices.Contains(p.Others, e.What) {
			p.Others = append(p.Others, e.What)
		}
	}
	return p, nil
}

// check is an effect, with the function that reports whether an input has had it.
type check struct {
	Effect
	holds func(*trace) bool
}

// prepareChecks returns the checks that look for effects as a run will.
func (f *follower) prepareChecks(ctx context.Context, found []Effect) (checks []check) {
	const most = 6
	if late := withoutEarly(found); len(late) > 0 {
		found = late
	}
	slices.SortStableFunc(found, func(a, b Effect) int { return a.rank - b.rank })
	for _, e := range found[:min(len(found), most)] {
		c := check{Effect: e}
		switch {
		case e.Command != nil:
			c.holds = func(t *trace) bool {
				listing, err := f.world.Exec(ctx, e.Service, e.Command)
				return err == nil && t.isIn(e, strings.Split(string(listing), "\n"))
			}
		case e.Calls != "":
			c.holds = func(t *trace) bool {
				return slices.ContainsFunc(t.effects(), func(again Effect) bool { return again.Calls == e.Calls && again.Returns == e.Returns })
			}
		case len(checks) > 0 && checks[0].rank < rankMessage: // reading a topic may take messages from a service
			continue
		default:
			var messages func() []string
			var err error
			c.Topic, messages, err = f.world.Subscribe(ctx, e.Topic.Topic)
			c.holds = func(t *trace) bool { return err == nil && t.isIn(e, messages()) }
		}
		checks = append(checks, c)
	}
	return checks
}

// isIn reports whether one of some records has the mark of the input that an effect uses.
func (t *trace) isIn(e Effect, records []string) bool {
	i := slices.IndexFunc(t.marks, func(m mark) bool { return m.returns == e.Returns })
	return i >= 0 && slices.ContainsFunc(records, t.marks[i].in)
}
