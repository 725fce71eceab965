package client

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"pestle/broker/nsq"
)

// flushWorld is a client whose handlers run until the test ends them.
type flushWorld struct {
	*world
	publishing, consuming *node
	started               chan context.Context
	release               chan struct{}
}

func simulateFlushes(t *testing.T, test func(*flushWorld)) {
	simulate(t, Config{}, all, func(base *world) {
		w := &flushWorld{world: base, publishing: base.accept(), started: make(chan context.Context), release: make(chan struct{})}
		defer close(w.release)
		start(func() error { return w.Channel("t", "c").Consume(w.Context(), w.handle, Concurrency(3)) })
		w.consuming = w.acceptSubscriber()
		test(w)
	})
}

func (w *flushWorld) handle(ctx context.Context, _ *Delivery) error {
	w.started <- ctx
	<-w.release
	return nil
}

func (w *flushWorld) startHandler(id uint64) context.Context {
	w.consuming.deliver(id)
	return await(w, w.started)
}

func (w *flushWorld) endHandler() {
	w.release <- struct{}{}
	synctest.Wait()
}

func (w *flushWorld) failPublish(ctx context.Context) {
	wantNoError(w, w.PublishAsync(ctx, Message{Topic: "t", Body: []byte("x")}, nil))
	w.publishing.refuse(w.publishing.expectPublish("x"), nsq.CodePubFailed, "TOPIC_NOT_FOUND text")
	synctest.Wait()
}

func (w *flushWorld) wantOneFailure(ctx context.Context) {
	w.Helper()
	wantError(w, w.Flush(ctx), ErrNotStored)
	wantNoError(w, w.Flush(ctx))
}

func TestFlushLeavesOutTheFailureOfAnotherHandler(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		first, second := w.startHandler(1), w.startHandler(2)
		w.failPublish(first)
		wantNoError(w, w.Flush(second))
		w.wantOneFailure(first)
		wantNoError(w, w.Flush(w.Context()))
	})
}

func TestAFailureWithoutAnOwnerReachesTheHandlersThatWereRunning(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		first, second := w.startHandler(1), w.startHandler(2)
		w.failPublish(w.Context())
		wantNoError(w, w.Flush(w.startHandler(3)))
		w.wantOneFailure(first)
		w.wantOneFailure(second)
	})
}

func TestAnUnknownCallerGetsAFailureUntilItsPossibleInputIsAnswered(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		w.startHandler(1)
		w.failPublish(w.Context())
		for range 2 {
			wantError(w, w.Flush(w.Context()), ErrNotStored)
		}
		w.endHandler()
		wantNoError(w, w.Flush(w.Context()))
	})
}

func TestAFailureThatItsHandlerDidNotFlushReachesALaterFlush(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		w.failPublish(w.startHandler(1))
		w.endHandler()
		w.wantOneFailure(w.Context())
	})
}

func TestTheContextOfAnEndedHandlerNamesNoOwner(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		ended := w.startHandler(1)
		w.endHandler()
		running := w.startHandler(2)
		w.failPublish(ended)
		w.wantOneFailure(running)
	})
}

func TestAFlushThatOutlivesItsHandlerGetsTheFailure(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		ctx := w.startHandler(1)
		wantNoError(w, w.PublishAsync(ctx, Message{Topic: "t", Body: []byte("x")}, nil))
		flushed := start(func() error { return w.Flush(ctx) })
		w.endHandler()
		w.publishing.refuse(w.publishing.expectPublish("x"), nsq.CodePubFailed, "TOPIC_NOT_FOUND text")
		wantError(w, await(w, flushed), ErrNotStored)
	})
}

func TestAFailureIsKeptForTheMessagesOfAnotherClient(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		_, d := w.fetchOneFrom()
		other, err := Dial(w.Context(), Config{Addresses: []string{"a:1"}, Dial: w.dial, Heartbeat: time.Minute, Log: w.cfg.Log})
		wantNoError(w, err)
		defer other.Close()
		n := w.accept()
		wantNoError(w, other.PublishAsync(w.Context(), Message{Topic: "t", Body: []byte("x")}, nil))
		n.refuse(n.expectPublish("x"), nsq.CodePubFailed, "TOPIC_NOT_FOUND text")
		for range 2 {
			wantError(w, other.Flush(w.Context()), ErrNotStored)
		}
		d.from.change(func() { d.expire(errExpired) })
		wantNoError(w, other.Flush(w.Context()))
		wantError(w, d.Finish(), ErrLeaseLost)
	})
}

func TestTheFlushOfAnotherGoroutineDoesNotHideAFailure(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		w.failPublish(w.Context())
		other := start(func() error { return w.Flush(w.Context()) })
		wantError(w, await(w, other), ErrNotStored)
		w.wantOneFailure(w.Context())
	})
}
