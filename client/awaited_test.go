package client

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"pestle/broker/nsq"
)

func TestTheAnswerWaitsForTheHandlersPublishes(t *testing.T) {
	m, other := Message{Topic: "t", Body: []byte("x")}, context.Background()
	type handler func(ctx context.Context, c *Client, d *Delivery) error
	for name, test := range map[string]struct {
		handle       handler
		afterRefusal nsq.CommandKind
	}{
		"its context":     {func(ctx context.Context, c *Client, _ *Delivery) error { return c.PublishAsync(ctx, m, nil) }, nsq.CmdReq},
		"another context": {func(_ context.Context, c *Client, _ *Delivery) error { return c.PublishAsync(other, m, nil) }, nsq.CmdReq},
		"its context on another goroutine": {func(ctx context.Context, c *Client, _ *Delivery) error {
			return <-start(func() error { return c.PublishAsync(ctx, m, nil) })
		}, nsq.CmdReq},
		"its batch on another goroutine": {func(_ context.Context, c *Client, _ *Delivery) error {
			b := c.NewBatch()
			return <-start(func() error { return b.PublishAsync(other, m, nil) })
		}, nsq.CmdReq},
		"a flush, which covers no batch": {func(ctx context.Context, c *Client, _ *Delivery) error {
			return errors.Join(c.NewBatch().PublishAsync(ctx, m, nil), c.Flush(ctx))
		}, nsq.CmdReq},
		"an explicit finish": {func(ctx context.Context, c *Client, d *Delivery) error {
			return errors.Join(c.PublishAsync(ctx, m, nil), d.Finish())
		}, nsq.CmdReq},
		"a callback that ignores the failure": {func(ctx context.Context, c *Client, _ *Delivery) error {
			return c.PublishAsync(ctx, m, func(Receipt, error) {})
		}, nsq.CmdFin},
		"a callback that answers": {func(ctx context.Context, c *Client, d *Delivery) error {
			return c.PublishAsync(ctx, m, func(_ Receipt, err error) {
				if err != nil {
					_ = d.Retry(0)
					return
				}
				_ = d.Finish()
			})
		}, nsq.CmdReq},
		"an ignored flush": {func(ctx context.Context, c *Client, _ *Delivery) error {
			err := c.PublishAsync(ctx, m, nil)
			_ = c.Flush(ctx)
			return err
		}, nsq.CmdFin},
		"an ignored wait": {func(ctx context.Context, c *Client, _ *Delivery) error {
			b := c.NewBatch()
			err := b.PublishAsync(ctx, m, nil)
			_ = b.Wait(other)
			return err
		}, nsq.CmdFin},
	} {
		t.Run(name, func(t *testing.T) {
			simulateHandler(t, test.handle, func(publishing, consuming *node) {
				consuming.deliver(1)
				output := publishing.expectPublish("x")
				consuming.expectNothing()
				publishing.store(output)
				consuming.expect(nsq.CmdFin)
				consuming.deliver(2)
				publishing.refuse(publishing.expectPublish("x"), nsq.CodePubFailed, "TOPIC_NOT_FOUND text")
				consuming.expect(test.afterRefusal)
				consuming.expectNothing()
			})
		})
	}
}

func simulateHandler(t *testing.T, handle func(context.Context, *Client, *Delivery) error, test func(publishing, consuming *node)) {
	simulate(t, Config{}, all, func(w *world) {
		publishing := w.accept()
		start(func() error {
			return w.Channel("t", "c").Consume(w.Context(), func(ctx context.Context, d *Delivery) error { return handle(ctx, w.Client, d) })
		})
		consuming := w.acceptSubscriber()
		consuming.expect(nsq.CmdRdy)
		test(publishing, consuming)
	})
}

func TestTheNextHandlerStartsWhileAnAnswerWaits(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		publishing, proceed := w.accept(), make(chan struct{})
		start(func() error {
			return w.Channel("t", "c").Consume(w.Context(), func(ctx context.Context, _ *Delivery) error {
				err := w.PublishAsync(ctx, Message{Topic: "t", Body: []byte("x")}, nil)
				<-proceed
				return err
			}, Prefetch(3))
		})
		consuming := w.acceptSubscriber()
		consuming.expect(nsq.CmdRdy)
		for id := range uint64(3) {
			consuming.deliver(id + 1)
		}
		first := publishing.expectPublish("x")
		proceed <- struct{}{}
		second := publishing.expectPublish("x")
		consuming.expectNothing()
		publishing.store(first)
		consuming.expect(nsq.CmdFin)
		publishing.expectNothing() // the second handler still runs
		close(proceed)
		publishing.store(second)
		consuming.expect(nsq.CmdFin)
		publishing.store(publishing.expectPublish("x"))
		consuming.expect(nsq.CmdFin)
	})
}

func TestAMissingOutputTurnsARejectionIntoARetry(t *testing.T) {
	simulateHandler(t, func(ctx context.Context, c *Client, _ *Delivery) error {
		_ = c.NewBatch().PublishAsync(ctx, Message{Topic: "t"}, nil) // it has no body
		return Reject(nil)
	}, func(_, consuming *node) {
		consuming.deliver(1)
		consuming.expect(nsq.CmdReq)
	})
}

func TestAFinishInACallbackWaitsForTheOtherOutputs(t *testing.T) {
	simulateHandler(t, func(ctx context.Context, c *Client, d *Delivery) error {
		finish := func(Receipt, error) { _ = d.Finish() }
		return errors.Join(c.PublishAsync(ctx, Message{Topic: "t", Body: []byte("x")}, finish), c.PublishAsync(ctx, Message{Topic: "t", Body: []byte("y")}, nil))
	}, func(publishing, consuming *node) {
		consuming.deliver(1)
		first, second := publishing.expectPublish("x"), publishing.expectPublish("y")
		publishing.store(first)
		consuming.expectNothing()
		publishing.refuse(second, nsq.CodePubFailed, "TOPIC_NOT_FOUND text")
		consuming.expect(nsq.CmdReq)
	})
}

func TestAShutdownDoesNotFinishAMessageWhoseOutputIsPending(t *testing.T) {
	simulate(t, Config{ShutdownTimeout: time.Second}, all, func(w *world) {
		publishing := w.accept()
		start(func() error {
			return w.Channel("t", "c").Consume(w.Context(), func(context.Context, *Delivery) error {
				return w.PublishAsync(context.Background(), Message{Topic: "t", Body: []byte("x")}, nil)
			})
		})
		w.acceptSubscriber().deliver(1)
		publishing.expectPublish("x")
		synctest.Wait()
		wantError(w, w.Close(), ErrAbandoned)
		want(w, "the finished messages", w.Stats().Finished, 0)
	})
}

func TestAnErrorOfPublishAsyncCountsAsUnseen(t *testing.T) {
	empty := Message{Topic: "t"}
	for name, test := range map[string]struct {
		then   func(ctx context.Context, c *Client, d *Delivery, err error) error
		answer nsq.CommandKind
	}{
		"a return":           {func(context.Context, *Client, *Delivery, error) error { return nil }, nsq.CmdReq},
		"a finish":           {func(_ context.Context, _ *Client, d *Delivery, _ error) error { return d.Finish() }, nsq.CmdReq},
		"another rejection":  {func(context.Context, *Client, *Delivery, error) error { return Reject(nil) }, nsq.CmdReq},
		"its rejection":      {func(_ context.Context, _ *Client, _ *Delivery, err error) error { return Reject(err) }, nsq.CmdReject},
		"its explicit one":   {func(_ context.Context, _ *Client, d *Delivery, err error) error { return d.Reject(err.Error()) }, nsq.CmdReject},
		"a flush that tells": {func(ctx context.Context, c *Client, _ *Delivery, _ error) error { return wantInvalid(c.Flush(ctx)) }, nsq.CmdFin},
	} {
		for _, done := range []func(Receipt, error){nil, func(Receipt, error) {}} {
			t.Run(name, func(t *testing.T) {
				simulateHandler(t, func(ctx context.Context, c *Client, d *Delivery) error {
					return test.then(ctx, c, d, c.PublishAsync(context.Background(), empty, done))
				}, func(_, consuming *node) {
					consuming.deliver(1)
					consuming.expect(test.answer)
				})
			})
		}
	}
}

func wantInvalid(err error) error {
	if errors.Is(err, ErrInvalid) {
		return nil
	}
	return errors.New("the flush has not reported the publish")
}
