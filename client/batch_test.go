package client

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pestle/broker/nsq"
)

// addTo publishes through a batch, and returns the command that the node receives.
func (w *flushWorld) addTo(ctx context.Context, b *Batch, done func(Receipt, error)) nsq.Command {
	w.Helper()
	wantNoError(w, b.PublishAsync(ctx, Message{Topic: "t", Body: []byte("x")}, done))
	return w.publishing.expectPublish("x")
}

func (w *flushWorld) refuse(c nsq.Command) {
	w.publishing.refuse(c, nsq.CodePubFailed, "TOPIC_NOT_FOUND text")
	synctest.Wait()
}

func (w *flushWorld) startWait(b *Batch) <-chan error {
	return start(func() error { return b.Wait(context.Background()) })
}

func (w *flushWorld) wantStillWaiting(result <-chan error) {
	w.Helper()
	synctest.Wait()
	want(w, "the number of results", len(result), 0)
}

func TestABatchIsNotConcernedByOtherPublishes(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		ctx, healthy := w.startHandler(1), w.NewBatch()
		w.publishing.store(w.addTo(ctx, healthy, nil))
		w.failPublish(ctx)
		w.failPublish(w.Context())
		w.refuse(w.addTo(ctx, w.NewBatch(), nil))
		pending := w.addTo(ctx, w.NewBatch(), nil)
		wantNoError(w, await(w, w.startWait(healthy)))
		w.publishing.store(pending)
	})
}

func TestAFailureOfABatchReachesEveryWaitAndNoFlush(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		handler := w.startHandler(1)
		for _, ctx := range []context.Context{handler, w.Context()} {
			b := w.NewBatch()
			w.refuse(w.addTo(ctx, b, nil))
			wantNoError(w, w.Flush(handler))
			wantNoError(w, w.Flush(w.Context()))
			wantCode(w, b.Wait(ctx), "TOPIC_NOT_FOUND")
			w.publishing.store(w.addTo(ctx, b, nil))
			wantCode(w, b.Wait(ctx), "TOPIC_NOT_FOUND")
		}
	})
}

func TestWaitCoversPublishesThatAreAddedDuringItOrBeforeTheNext(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		b := w.NewBatch()
		wantNoError(w, b.Wait(w.Context()))
		first := w.addTo(w.Context(), b, nil)
		waits := []<-chan error{w.startWait(b), w.startWait(b)}
		second := w.addTo(w.Context(), b, nil)
		w.publishing.store(first)
		w.wantStillWaiting(waits[0])
		w.refuse(second)
		for _, result := range waits {
			wantError(w, await(w, result), ErrNotStored)
		}
	})
}

func TestWaitRepeatsTheErrorOfPublishAsync(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		b := w.NewBatch()
		wantError(w, b.PublishAsync(w.Context(), Message{Topic: "t"}, nil), ErrInvalid)
		wantError(w, b.Wait(w.Context()), ErrNotStored, ErrInvalid)
	})
}

func TestWaitPrefersAnUnknownOutcome(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		b := w.NewBatch()
		ctx, cancel := context.WithCancel(w.Context())
		w.refuse(w.addTo(ctx, b, nil))
		cancelled := w.addTo(ctx, b, nil)
		cancel()
		synctest.Wait()
		w.publishing.store(cancelled)
		w.refuse(w.addTo(w.Context(), b, nil))
		wantError(w, b.Wait(w.Context()), ErrOutcomeUnknown, context.Canceled)
	})
}

func TestTheEndOfAWaitsContextLeavesThePublishesAlone(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		b := w.NewBatch()
		command := w.addTo(w.Context(), b, nil)
		ctx, cancel := context.WithTimeout(w.Context(), time.Second)
		defer cancel()
		wantError(w, b.Wait(ctx), ErrOutcomeUnknown, context.DeadlineExceeded)
		w.publishing.store(command)
		synctest.Wait()
		wantNoError(w, b.Wait(ctx))
	})
}

func TestWaitWaitsOnlyForTheCallbacksOfItsBatch(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		slow, other, results := w.NewBatch(), w.NewBatch(), make(chan error)
		w.refuse(w.addTo(w.Context(), slow, func(_ Receipt, err error) { results <- err }))
		w.publishing.store(w.addTo(w.Context(), other, nil))
		wantNoError(w, await(w, w.startWait(other)))
		waiting := w.startWait(slow)
		w.wantStillWaiting(waiting)
		wantError(w, await(w, results), ErrNotStored)
		wantError(w, await(w, waiting), ErrNotStored)
	})
}

func TestABatchHasItsResultAfterClose(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		stored, abandoned, late := w.NewBatch(), w.NewBatch(), w.NewBatch()
		w.publishing.store(w.addTo(w.Context(), stored, nil))
		w.addTo(w.Context(), abandoned, nil)
		waiting := w.startWait(abandoned)
		wantError(w, w.Close(), ErrAbandoned)
		wantError(w, await(w, waiting), ErrOutcomeUnknown)
		wantNoError(w, stored.Wait(w.Context()))
		wantError(w, late.PublishAsync(w.Context(), Message{Topic: "t", Body: []byte("x")}, nil), ErrClosed)
		wantError(w, late.Wait(w.Context()), ErrNotStored, ErrClosed)
	})
}

func TestFlushRecommendsABatchUnlessItKnowsWhoseFailureItIs(t *testing.T) {
	simulateFlushes(t, func(w *flushWorld) {
		handler := w.startHandler(1)
		recommendsBatch := func(publishing, flushing context.Context) bool {
			w.failPublish(publishing)
			err := w.Flush(flushing)
			wantCode(w, err, "TOPIC_NOT_FOUND")
			return strings.Contains(err.Error(), "NewBatch")
		}
		want(w, "the advice for a handler's own publish", recommendsBatch(handler, handler), false)
		want(w, "the advice for an unknown publisher", recommendsBatch(w.Context(), handler), true)
		want(w, "the advice for an unknown caller", recommendsBatch(handler, w.Context()), true)
	})
}
