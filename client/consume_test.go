package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pestle/broker/nsq"
)

// consume starts a consumer and returns its connection, after its RDY.
func (w *world) consume(ctx context.Context, handler Handler, options ...ConsumeOption) (*node, <-chan error) {
	w.accept() // the connection for publishing
	result := start(func() error { return w.Channel("t", "c").Consume(ctx, handler, options...) })
	n := w.acceptSubscriber()
	n.expect(nsq.CmdRdy)
	return n, result
}

func TestAHandlersResultIsTheAnswer(t *testing.T) {
	for _, c := range []struct {
		result  error
		offered nsq.Capabilities
		want    nsq.Command
	}{
		{nil, all, nsq.Command{Kind: nsq.CmdFin}},
		{errors.New("failed"), all, nsq.Command{Kind: nsq.CmdReq, DelayMS: 1000}},
		{fmt.Errorf("bill: %w", Reject(errors.New("no amount"))), all, nsq.Command{Kind: nsq.CmdReject, Reason: "bill: no amount"}},
		{Reject(errors.New(strings.Repeat("€", 400))), all, nsq.Command{Kind: nsq.CmdReject, Reason: strings.Repeat("€", 341) + "?"}},
		{Postpone(time.Minute), all, nsq.Command{Kind: nsq.CmdPostpone, DelayMS: 60_000}},
		{Postpone(time.Minute), 0, nsq.Command{Kind: nsq.CmdReq, DelayMS: 60_000}},
		{Reject(nil), 0, nsq.Command{Kind: nsq.CmdReq, DelayMS: 1000}},
	} {
		simulate(t, Config{}, c.offered, func(w *world) {
			n, _ := w.consume(w.Context(), func(context.Context, *Delivery) error { return c.result })
			n.deliver(1)
			if got := n.expect(c.want.Kind); got.Reason != c.want.Reason || got.DelayMS > c.want.DelayMS || got.DelayMS < c.want.DelayMS*4/5 {
				w.Errorf("the answer to %v is %+v", c.result, got)
			}
			n.expectNothing()
		})
	}
}

func TestLeasesAreExtendedForRunningAndWaitingMessages(t *testing.T) {
	const lease = 10 * time.Second
	simulate(t, Config{MessageTimeout: lease}, all, func(w *world) {
		n, _ := w.consume(w.Context(), func(context.Context, *Delivery) error { time.Sleep(3 * lease); return nil }, Prefetch(2))
		n.deliver(1)
		n.deliver(2)
		for leased := map[nsq.MessageID]time.Time{nsq.ID(1): time.Now(), nsq.ID(2): time.Now()}; len(leased) > 0; {
			c := await(w, n.commands)
			if age := time.Since(leased[c.ID]); age > lease/2 {
				w.Fatalf("the lease of %s was not extended for %v", c.ID, age)
			}
			if leased[c.ID] = time.Now(); c.Kind == nsq.CmdFin {
				delete(leased, c.ID)
			}
		}
	})
}

func TestAConsumerMovesAtOnceAndDropsTheMessagesOfTheLostNode(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		causes := make(chan error, 2)
		n, _ := w.consume(w.Context(), func(ctx context.Context, d *Delivery) error {
			if d.id != nsq.ID(3) {
				<-ctx.Done()
				causes <- context.Cause(ctx)
			}
			return nil
		}, Prefetch(2))
		n.deliver(1)
		n.deliver(2)
		synctest.Wait()
		lostAt := time.Now()
		n.socket.Close()
		n = w.acceptSubscriber()
		want(w, "RDY", n.expect(nsq.CmdRdy).Count, 2)
		n.deliver(3)
		want(w, "the finished message", n.expect(nsq.CmdFin).ID, nsq.ID(3))
		want(w, "the pause", time.Since(lostAt), 0)
		want(w, "the number of interrupted handlers", len(causes), 1)
		wantError(w, <-causes, ErrLeaseLost)
	})
}

func TestAShutdownWaitsForHandlersAndGivesTheRestBack(t *testing.T) {
	for work, wanted := range map[time.Duration][]nsq.CommandKind{
		time.Second: {nsq.CmdCls, nsq.CmdPostpone, nsq.CmdFin},
		time.Hour:   {nsq.CmdCls, nsq.CmdPostpone, nsq.CmdPostpone},
	} {
		simulate(t, Config{ShutdownTimeout: 5 * time.Second}, all, func(w *world) {
			ctx, cancel := context.WithCancel(w.Context())
			n, result := w.consume(ctx, func(ctx context.Context, _ *Delivery) error {
				select {
				case <-time.After(work):
				case <-ctx.Done():
				}
				return ctx.Err()
			}, Prefetch(2))
			n.deliver(1)
			n.deliver(2)
			synctest.Wait()
			cancel()
			wantNoError(w, await(w, result))
			for _, kind := range wanted {
				n.expect(kind)
			}
			n.expectNothing()
		})
	}
}

func TestConsumeFailsOnlyIfAllNodesRefuseItForGood(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		w.accept()
		result := start(func() error {
			return w.Channel("t", "c").Consume(w.Context(), func(context.Context, *Delivery) error { return nil })
		})
		for _, cause := range []string{"NOT_READY", "CHANNEL_NOT_FOUND", "CHANNEL_NOT_FOUND", "CHANNEL_NOT_FOUND"} {
			n := w.accept()
			n.refuse(n.expect(nsq.CmdSub), nsq.CodeSubFailed, cause+" text")
		}
		wantCode(w, await(w, result), "CHANNEL_NOT_FOUND")
	})
}

func TestFetch(t *testing.T) {
	simulate(t, Config{MessageTimeout: time.Second}, all, func(w *world) {
		var batch []*Delivery
		fetch := func(ctx context.Context) <-chan error {
			return start(func() (err error) { batch, err = w.Channel("t", "c").Fetch(ctx, 5, time.Minute); return err })
		}
		w.accept()
		ctx, cancel := context.WithCancel(w.Context())
		result, n := fetch(ctx), w.acceptSubscriber()
		want(w, "the wait", n.expect(nsq.CmdPull).DelayMS, nsq.MaxPullWaitMS)

		// A message for a caller that has left goes back.
		cancel()
		wantError(w, await(w, result), context.Canceled)
		want(w, "the count", n.expect(nsq.CmdPull).Count, 0)
		n.deliver(1)
		n.do(func(s *nsq.Session) { s.EndPull(1) })
		n.expect(nsq.CmdPostpone)

		// A call continues at another node, and its lease expires.
		result = fetch(w.Context())
		n.socket.Close()
		n = w.acceptSubscriber()
		n.expect(nsq.CmdPull)
		n.deliver(2)
		n.do(func(s *nsq.Session) { s.EndPull(1) })
		wantNoError(w, await(w, result))
		wantNoError(w, batch[0].Extend())
		n.expect(nsq.CmdTouch)
		n.expectNothing()
		wantNoError(w, batch[0].Finish())
		n.expect(nsq.CmdFin)
		wantError(w, batch[0].Finish(), ErrLeaseLost)

		// An outage does not look like an empty channel.
		w.down.Store("a:1", true)
		w.down.Store("b:1", true)
		n.socket.Close()
		wantError(w, await(w, fetch(w.Context())), ErrUnavailable)
		result = fetch(w.Context())
		w.Channel("t", "c").StopFetching()
		wantError(w, await(w, result), ErrClosed)
	})
}

func TestAPausedConsumerGivesItsPrefetchBack(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		n, _ := w.consume(w.Context(), func(context.Context, *Delivery) error { time.Sleep(5 * time.Second); return nil }, Prefetch(2))
		n.deliver(1)
		n.deliver(2)
		synctest.Wait()
		w.Channel("t", "c").PauseConsuming()
		want(w, "RDY", n.expect(nsq.CmdRdy).Count, 0)
		want(w, "the message that goes back", n.expect(nsq.CmdPostpone).ID, nsq.ID(2))
		n.expect(nsq.CmdFin)
		n.expectNothing()
		w.Channel("t", "c").ResumeConsuming()
		want(w, "RDY", n.expect(nsq.CmdRdy).Count, 2)
		want(w, "Stats", w.Stats(), Stats{Received: 2, Finished: 1, GivenBack: 1})
	})
}

func TestAFetchWithoutAMajorityFails(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		w.accept()
		result := start(func() error { _, err := w.Channel("t", "c").Fetch(w.Context(), 1, 0); return err })
		n := w.acceptSubscriber()
		n.expect(nsq.CmdPull)
		n.do(func(s *nsq.Session) { s.RefusePull("READ_ONLY_DEGRADED", "text") })
		wantError(w, await(w, result), ErrUnavailable)
	})
}

func TestAHandlerMayCloseItsClient(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		publishing, began := w.accept(), time.Now()
		result := start(func() error {
			return w.Channel("t", "c").Consume(w.Context(), func(ctx context.Context, _ *Delivery) error {
				return errors.Join(w.Close(), w.PublishAsync(ctx, Message{Topic: "t", Body: []byte("last")}, nil))
			})
		})
		w.acceptSubscriber().deliver(1)
		last := publishing.expectPublish("last")
		synctest.Wait()
		want(w, "whether Consume has returned before the last publish", len(result) > 0, false)
		publishing.refuse(last, nsq.CodePubFailed, "TOPIC_NOT_FOUND")
		wantError(w, await(w, result), ErrClosed, ErrNotStored)
		want(w, "the retried messages", w.Stats().Retried, 1)
		want(w, "the wait", time.Since(began), 0)
	})
}

func TestACallbackMayCloseItsClient(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		n, began, result := w.accept(), time.Now(), make(chan error, 1)
		wantNoError(w, w.PublishAsync(w.Context(), Message{Topic: "t", Body: []byte("1")}, func(Receipt, error) { result <- w.Close() }))
		n.store(n.expectPublish("1"))
		wantNoError(w, errors.Join(await(w, result), w.Close()))
		want(w, "the wait", time.Since(began), 0)
	})
}

func TestAStuckHandlerLeavesCreditForOtherPartitions(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		released := make(chan struct{})
		defer close(released)
		n, _ := w.consume(w.Context(), func(context.Context, *Delivery) error { <-released; return nil }, Concurrency(2))
		for range 2 { // the second copy ends the first lease, and then waits for its handler
			n.do(func(s *nsq.Session) {
				s.Message(0, 1, nsq.ID(1), nsq.AppendExtended(nsq.AppendOrigin(nil, nsq.Origin{Ordered: true}), nil, []byte("body")))
			})
		}
		n.expectNothing() // with RDY 1, that copy would use all the credit
	})
}

func TestALateFinishAnswersTheWaitingCopy(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		n, _ := w.consume(w.Context(), func(context.Context, *Delivery) error { time.Sleep(time.Second / 2); return nil })
		n.deliver(1)
		n.deliver(1)
		want(w, "the commands", strings.Join(n.recordAnswers(""), ", "), "RDY 0, FIN, RDY 1")
		want(w, "the messages in flight", w.Stats().InFlight, 0)
	})
}

func TestALateRetryIsNotFollowedByAFinish(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		n, _ := w.consume(w.Context(), func(_ context.Context, d *Delivery) error {
			time.Sleep(90 * time.Second)
			_ = d.Retry(0) // the lease is lost
			return nil
		})
		n.deliver(1)
		want(w, "the commands", strings.Join(n.recordAnswers("TOUCH"), ", "), "RDY 0, RDY 1")
	})
}

// fetchOneFrom makes the calling goroutine fetch a message from a new connection.
func (w *world) fetchOneFrom() (*node, *Delivery) {
	w.accept() // the connection for publishing
	nodes := make(chan *node, 1)
	go func() {
		n := w.acceptSubscriber()
		n.expect(nsq.CmdPull)
		n.deliver(1)
		n.do(func(s *nsq.Session) { s.EndPull(1) })
		nodes <- n
	}()
	batch, err := w.Channel("t", "c").Fetch(w.Context(), 1, time.Minute)
	wantNoError(w, err)
	return <-nodes, batch[0]
}

func TestCloseWaitsForAFetchedMessage(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		n, d := w.fetchOneFrom()
		closed := start(w.Close)
		n.expect(nsq.CmdCls)
		n.expectNothing()
		wantNoError(w, d.Finish())
		n.expect(nsq.CmdFin)
		wantNoError(w, await(w, closed))
	})
}

func TestCloseReportsAFetchedMessageThatItAbandons(t *testing.T) {
	simulate(t, Config{ShutdownTimeout: time.Second}, all, func(w *world) {
		_, d := w.fetchOneFrom()
		wantError(w, await(w, start(w.Close)), ErrAbandoned)
		want(w, "whether the message is lost", d.Lost(), true)
	})
}

func TestCloseSaysAtOnceWhatItWaitsFor(t *testing.T) {
	var log strings.Builder
	simulate(t, Config{Log: slog.New(slog.NewTextHandler(&log, nil))}, all, func(w *world) {
		_, d := w.fetchOneFrom()
		start(w.Close)
		if !strings.Contains(log.String(), "count=1 topic=t channel=c") {
			w.Errorf("the log is %q", &log)
		}
		wantNoError(w, d.Finish())
	})
}

func TestCloseDoesNotWaitForTheBatchOfItsCaller(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		w.fetchOneFrom()
		began := time.Now()
		wantNoError(w, w.Close())
		want(w, "the wait", time.Since(began), 0)
	})
}

func TestAHandlersContextEndsWhenTheClientHasClosed(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		ended, causes := make(chan struct{}, 1), make(chan error, 1)
		n, _ := w.consume(w.Context(), func(ctx context.Context, d *Delivery) error {
			if d.id == nsq.ID(1) {
				go func(done <-chan struct{}) { ended <- <-done }(ctx.Done())
			} else {
				context.AfterFunc(ctx, func() { causes <- context.Cause(ctx) })
			}
			return nil
		})
		for id := range uint64(2) {
			n.deliver(1 + id)
			n.expect(nsq.CmdFin)
		}
		n.expectNothing()
		runtime.GC()
		want(w, "the contexts that have ended before Close", len(ended)+len(causes), 0)
		wantNoError(w, w.Close())
		await(w, ended)
		wantError(w, await(w, causes), ErrClosed)
	})
}

func TestTheClientKeepsOnlyTheOldContextsThatAreInUse(t *testing.T) {
	var life lifetime
	life.ctx, life.cancel = context.WithCancelCause(context.Background())
	derive := func() (context.Context, context.CancelFunc) {
		ctx, cancel := context.WithCancelCause(context.Background())
		return context.WithCancel(&handlerContext{Context: ctx, cancel: cancel, life: &life})
	}
	inUse, cancel := derive()
	defer cancel()
	for i := range keptContexts + 10_000 {
		derive()
		if i%1000 == 0 {
			runtime.GC()
		}
	}
	if kept := len(life.channels); kept > 4000 {
		t.Errorf("the client keeps %d of 10,000 old contexts", kept)
	}
	life.end()
	wantError(t, context.Cause(inUse), ErrClosed)
}

func TestAnExplicitLateFinishNeedsTheHandlersOutput(t *testing.T) {
	for publishes, commands := range map[bool]string{false: "RDY 0, FIN, RDY 1", true: "RDY 0, RDY 1"} {
		simulate(t, Config{}, all, func(w *world) {
			n, _ := w.consume(w.Context(), func(ctx context.Context, d *Delivery) error {
				if publishes {
					wantNoError(w, w.PublishAsync(ctx, Message{Topic: "out", Body: d.Body}, nil))
				}
				<-ctx.Done()
				return d.Finish()
			})
			n.deliver(1)
			want(w, "the commands", strings.Join(n.recordAnswers("TOUCH"), ", "), commands)
		})
	}
}

func TestAHandlerWhoseOutputWasCancelledSendsNoLateFinish(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		n, _ := w.consume(w.Context(), func(ctx context.Context, d *Delivery) error {
			defer time.Sleep(90 * time.Second)
			return w.PublishAsync(ctx, Message{Topic: "out", Body: d.Body}, nil)
		})
		n.deliver(1)
		want(w, "the commands", strings.Join(n.recordAnswers("TOUCH"), ", "), "RDY 0, RDY 1")
	})
}

func TestALateFinishDoesNotAnswerARunningCopy(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		n, _ := w.consume(w.Context(), func(context.Context, *Delivery) error { time.Sleep(5 * time.Second); return nil }, Concurrency(2))
		for range 2 {
			n.do(func(s *nsq.Session) {
				s.Message(0, 1, nsq.ID(1), nsq.AppendExtended(nsq.AppendOrigin(nil, nsq.Origin{}), nil, []byte("body")))
			})
			time.Sleep(2 * time.Second)
		}
		want(w, "the commands", strings.Join(n.recordAnswers(""), ", "), "RDY 1, RDY 2, FIN")
	})
}
