package driver

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"pestle/history"
	"pestle/internal/runnote"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/systems"
)

const (
	attemptWithin = 20 * time.Second       // timeout of one attempt of an administrative call, which may start a JVM or an Erlang VM
	attemptEvery  = 250 * time.Millisecond // pause between attempts of a call, and between polls of its effect
)

// task is a sequence of administrative calls, made by one background goroutine. It records
// each call in the history.
type task struct {
	*runner
	ctx    context.Context // done when the task is abandoned
	cancel context.CancelFunc
	ended  chan struct{}  // closed when the goroutine has returned
	ref    int            // number of the task's fault; 0 for an audit
	ask    []systems.Node // the nodes that get the calls, in order of preference

	// These fields belong to the main loop.
	open    *history.Event // the NoteAdminCall of the call in progress, or nil
	problem string         // why that call has not succeeded yet
}

// call is one administrative call.
type call struct {
	name, topic string
	replicas    int  // the number of replicas that the call sets, or 0
	refusable   bool // the system may refuse the call with systems.ErrRefused

	request func(context.Context, systems.Node) error // makes one attempt
	pending func(context.Context) string              // returns "" once the accepted call has taken effect; may be nil
}

// startTask ends the task in progress and runs work as the next one. It reports the result
// to the state machine.
func (l *runner) startTask(ref int, ask []systems.Node, work func(*task) error) {
	l.abandonTask(0)
	previous := l.task
	t := &task{runner: l, ended: make(chan struct{}), ref: ref, ask: ask}
	t.ctx, t.cancel = context.WithCancel(l.ctx)
	l.task = t
	go func() {
		defer close(t.ended)
		if previous != nil {
			<-previous.ended // tasks share the state of the side topics
		}
		result := run.Event{Kind: run.Reconfigured, Ref: ref}
		if err := work(t); errors.Is(err, systems.ErrUnsupported) {
			result.Text = err.Error()
		} else if err != nil {
			result.Kind = run.Declined
		}
		t.onLoop(func() { l.enqueue(result) })
	}()
}

// abandonCall is like abandonTask. If lost is not "", that broker has lost its data, which may
// explain the failure of any call that involves it.
func (l *runner) abandonCall(waited int64, lost string) {
	if t := l.task; lost != "" && t != nil && t.open != nil {
		if waited == 0 || t.open.Text != history.CallCheckExists && t.open.Text != history.CallCheckDeleted {
			waited, t.problem = 0, t.problem+"; not checked, because "+lost+" has lost its data"
		}
	}
	l.abandonTask(waited)
}

// abandonTask ends the task in progress. If waited is not 0, its call has failed to succeed
// in that many ns without a fault.
func (l *runner) abandonTask(waited int64) {
	t := l.task
	if t == nil {
		return
	}
	t.cancel()
	switch {
	case t.open == nil:
	case waited > 0:
		t.closeCall(runnote.Line[history.Event](runnote.AdminFailed{Waited: waited}), t.problem)
	default:
		t.closeCall(history.Event{What: history.NoteAdminAbandoned}, t.problem)
	}
}

// onLoop runs do on the main loop and waits for it, unless the task has been abandoned.
func (t *task) onLoop(do func()) {
	done := make(chan struct{})
	t.post(func() {
		if t.ctx.Err() == nil {
			do()
			close(done)
		}
	})
	select {
	case <-done:
	case <-t.ctx.Done():
	}
}

// noteCall writes a note about the call in progress. It runs on the main loop.
func (t *task) noteCall(e history.Event, details string) {
	e.Ev, e.Ref, e.Try, e.Topic, e.Text = history.Note, t.ref, t.open.Try, t.open.Topic, t.open.Text
	if details != "" {
		e.Text += ": " + strings.Join(strings.Fields(details), " ")
	}
	t.check(t.history.note(e))
}

// closeCall writes the outcome of the call in progress. It runs on the main loop.
func (t *task) closeCall(outcome history.Event, details string) {
	t.noteCall(outcome, details)
	t.open = nil
}

// perform makes a call: it asks each node in turn until one accepts, and then waits for the
// effect. It returns an error only if the call was refused or the task was abandoned.
func (t *task) perform(c call) error {
	t.onLoop(func() {
		t.calls++
		t.open, t.problem = &history.Event{Try: t.calls, Topic: c.topic, Text: c.name}, "no broker has answered"
		t.noteCall(runnote.Line[history.Event](runnote.AdminCall{Replicas: c.replicas}), "")
	})
	done, err := t.request(c)
	if err != nil {
		t.onLoop(func() { t.closeCall(history.Event{What: history.NoteAdminRefused, Target: done.Broker}, err.Error()) })
		return err
	}
	t.onLoop(func() {
		if c.pending != nil {
			t.problem = "its effect could not be checked"
			t.noteCall(history.Event{What: history.NoteAdminAccepted, Target: done.Broker}, "")
		}
		t.enqueue(run.Event{Kind: run.Accepted, Ref: t.ref})
	})
	for c.pending != nil && t.ctx.Err() == nil {
		ctx, cancel := wait.WithTimeout(t.ctx, attemptWithin)
		why := c.pending(ctx)
		if cancel(); why == "" {
			break
		}
		t.retryLater(why)
	}
	t.onLoop(func() {
		t.closeCall(runnote.Line[history.Event](done), "")
		t.enqueue(run.Event{Kind: run.Progressed, Ref: t.ref})
	})
	return t.ctx.Err()
}

// request repeats a call's request until it succeeds or is refused. It returns the
// note that describes the attempts.
func (t *task) request(c call) (done runnote.AdminDone, err error) {
	for t.ctx.Err() == nil {
		n := t.ask[done.Attempts%len(t.ask)]
		done.Attempts, done.Broker = done.Attempts+1, n.Name
		ctx, cancel := wait.WithTimeout(t.ctx, attemptWithin)
		err := c.request(ctx, n)
		if err != nil && (ctx.Err() != nil || isTimeout(err)) {
			done.TimedOut++
		}
		cancel()
		if err == nil || errors.Is(err, systems.ErrUnsupported) || c.refusable && errors.Is(err, systems.ErrRefused) {
			return done, err
		}
		if state := finding(""); errors.As(err, &state) {
			t.retryLater(string(state))
		} else {
			t.retryLater(fmt.Sprintf("asking %s: %v", n.Name, err))
		}
	}
	return done, t.ctx.Err()
}

func isTimeout(err error) bool {
	var timeout interface{ Timeout() bool }
	return errors.As(err, &timeout) && timeout.Timeout()
}

// retryLater records why the call in progress has not succeeded, and pauses.
func (t *task) retryLater(why string) {
	t.onLoop(func() { t.problem = why })
	wait.Sleep(t.ctx, attemptEvery)
}
