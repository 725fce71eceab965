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

const all = nsq.AllCapabilities

func TestRetriesAndCancellationsKeepTheOrderOfAKey(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		ctx, cancel := context.WithCancel(w.Context())
		n, first, second, third := w.accept(), w.publish(ctx, "1", "k", ""), w.publish(ctx, "2", "k", ""), w.publish(w.Context(), "3", "k", "")
		w.publish(w.Context(), "other", "j", "")
		n.refuse(n.expectPublish("1"), nsq.CodePubFailed, "TOPIC_FULL text")
		n.store(n.expectPublish("other"))
		retry := n.expectPublish("1")
		cancel()
		wantError(w, await(w, first), ErrOutcomeUnknown, context.Canceled)
		wantError(w, await(w, second), ErrNotStored, context.Canceled)
		n.expectNothing()
		n.store(retry)
		n.store(n.expectPublish("3"))
		wantNoError(w, await(w, third))
		synctest.Wait()
		want(w, "the number of remembered keys", len(w.publisher.sequences), 0)
	})
}

func TestANodeWithoutAQuorumIsLeftOnceItHasResponded(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		time.Sleep(time.Second)
		n, first, second := w.accept(), w.publish(w.Context(), "1", "", ""), w.publish(w.Context(), "2", "", "")
		n.refuse(n.expectPublish("1"), nsq.CodePubFailed, "READ_ONLY_DEGRADED text")
		pending := n.expectPublish("2")
		n.expectNothing()
		n.store(pending)
		next := w.accept()
		want(w, "whether the node is the same", next.address == n.address, false)
		next.store(next.expectPublish("1"))
		wantNoError(w, errors.Join(await(w, first), await(w, second)))
	})
}

func TestOnlyMessagesWithoutAKeyMoveToAnotherCluster(t *testing.T) {
	simulate(t, Config{Clusters: map[string][]string{"east": {"east:1"}, "west": {"west:1"}}}, all, func(w *world) {
		var choices []string
		for i := range 8 {
			choices = append(choices, w.publisher.routeOf(fmt.Sprint("customer-", i)).cluster)
		}
		want(w, "the choice, which all releases and languages share,", strings.Join(choices, " "), "west west east west west east east east")
		lost, other := w.accept(), w.accept()
		if lost.address != choices[0]+":1" {
			lost, other = other, lost
		}
		w.down.Store(lost.address, true)
		lost.socket.Close()
		synctest.Wait()
		ctx, cancel := context.WithTimeout(w.Context(), time.Minute)
		defer cancel()
		keyed, idempotent := w.publish(ctx, "1", "customer-0", ""), w.publish(ctx, "2", "", "customer-0")
		for range 2 {
			w.publish(ctx, "free", "", "")
			other.store(other.expectPublish("free"))
		}
		wantError(w, await(w, keyed), ErrNotStored, context.DeadlineExceeded, ErrUnavailable)
		wantError(w, await(w, idempotent), ErrNotStored)
		other.expectNothing()
	})
}

func TestTheBackoffStartsAfterAllNodesHaveFailed(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		expect := func(list ...State) {
			for _, state := range list {
				want(w, "the state", await(w, w.states), state)
			}
		}
		expect(Connecting, Authenticating, Ready)
		time.Sleep(time.Second)
		w.down.Store("a:1", true)
		w.down.Store("b:1", true)
		w.accept().socket.Close()
		expect(Disconnected)
		for _, ms := range []int64{0, 500, 1000, 2000, 4000, 8000, 16000, 30000, 30000} {
			began := time.Now()
			expect(Connecting, Disconnected, Connecting, Disconnected, Backoff)
			if took := time.Since(began).Milliseconds(); took > ms || took < ms*4/5 {
				w.Fatalf("waited %d ms, want about %d", took, ms)
			}
		}
		wantError(w, w.Ping(w.Context()), ErrUnavailable)
		w.down.Clear()
		expect(Connecting, Authenticating, Ready)
	})
}

func TestPublishAsyncIsBoundedAndCloseGivesEveryPublishAResult(t *testing.T) {
	for _, cfg := range []Config{{MaxPending: 2}, {MaxPendingBytes: 4}} {
		simulate(t, cfg, all, func(w *world) {
			n, results := w.accept(), make(chan error, 3)
			publish := func() error {
				body := []byte("x")
				defer clear(body)
				return w.PublishAsync(w.Context(), Message{Topic: "t", Key: "k", Body: body}, func(_ Receipt, err error) { results <- err })
			}
			wantNoError(w, publish())
			flushed := start(func() error { return w.Flush(w.Context()) })
			wantNoError(w, publish())
			third := start(publish)
			want(w, "the number of calls that returned early", len(third)+len(flushed), 0)
			n.store(n.expectPublish("x"))
			wantNoError(w, errors.Join(await(w, third), await(w, flushed), await(w, results)))
			n.expectPublish("x")
			want(w, "whether Close fails", w.Close() != nil, true)
			want(w, "the number of results", len(results), 2)
			wantError(w, <-results, ErrOutcomeUnknown, ErrClosed)
			wantError(w, <-results, ErrNotStored, ErrClosed)
			wantError(w, publish(), ErrNotStored, ErrClosed)
		})
	}
}

func TestFlushWaitsForAnotherGoroutinesPublishButDoesNotReportItsFailure(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		n, result := w.accept(), make(chan error, 1)
		message := Message{Topic: "t", Body: []byte("x")}
		wantNoError(w, w.PublishAsync(w.Context(), message, func(_ Receipt, err error) { result <- err }))
		flushed := start(func() error { return w.Flush(w.Context()) })
		want(w, "the number of flushes that returned early", len(flushed), 0)
		n.refuse(n.expectPublish("x"), nsq.CodePubFailed, "TOPIC_NOT_FOUND text")
		wantError(w, await(w, result), ErrNotStored)
		wantNoError(w, await(w, flushed))
	})
}

func TestInvalidMessagesAreNotSent(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		x := []byte("x")
		for _, m := range []Message{
			{Topic: "t"}, {Body: x}, {Topic: "t\nCLS", Body: x}, {Topic: "t", Body: make([]byte, 1<<20), Key: "k"},
			{Topic: "t", Body: x, Key: "\xff"}, {Topic: "t", Body: x, IdempotencyKey: "\xff"},
			{Topic: "t", Body: x, Headers: map[string]string{"a:b": ""}}, {Topic: "t", Body: x, Headers: map[string]string{"##delay_ms": "x"}},
			{Topic: "t", Body: x, TTL: -1}, {Topic: "t", Body: x, Delay: 1<<63 - 1},
		} {
			_, err := w.Publish(w.Context(), m)
			wantError(w, err, ErrNotStored, ErrInvalid)
		}
		w.accept().expectNothing()
	})
}

func TestInvalidConfigurations(t *testing.T) {
	one := []string{"a:1"}
	for text, cfg := range map[string]Config{
		"either Addresses or Clusters": {},
		"has no address":               {Clusters: map[string][]string{"a": nil}},
		"the form host:port":           {Addresses: []string{"http://a"}},
		"at least 1s":                  {Addresses: one, MessageTimeout: 30},
		"must not be negative":         {Addresses: one, MaxPending: -1},
	} {
		if err := cfg.complete(); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("the error is %v, want %q", err, text)
		}
	}
}

func TestABrokerWithoutCapabilities(t *testing.T) {
	simulate(t, Config{}, 0, func(w *world) {
		n, m := w.accept(), Message{Topic: "t", Body: []byte("x"), Delay: time.Microsecond}
		wantNoError(w, w.PublishAsync(WithTrace(w.Context(), exampleTrace), m, nil))
		c := n.expectPublish("x")
		want(w, "the command", fmt.Sprint(c.Verb, c.DeferMS), "DPUB1")
		n.store(c)
		m.Key = "k"
		_, err := w.Publish(w.Context(), m)
		wantError(w, err, ErrNotStored, errors.ErrUnsupported)
		fetched := start(func() error { _, err := w.Channel("t", "c").Fetch(w.Context(), 1, 0); return err })
		w.acceptSubscriber()
		wantError(w, await(w, fetched), errors.ErrUnsupported)
	})
}

var exampleTrace = Trace{"00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01", "vendor=1"}

// A trace from a stranger never makes a publish invalid.
func FuzzTrace(f *testing.F) {
	f.Add(exampleTrace.Parent, exampleTrace.State)
	f.Fuzz(func(t *testing.T, parent, state string) {
		x := nsq.Extension{Headers: TraceOf(WithTrace(t.Context(), Trace{parent, state})).appendHeaders(nil)}
		_, problem := x.Check()
		want(t, "the problem", problem, "")
	})
}

func TestAFrozenNodeCostsLittleMoreMemoryThanTheLimit(t *testing.T) {
	const limit, size = 16 << 20, 64 << 10
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	simulate(t, Config{MaxPendingBytes: limit}, all, func(w *world) {
		n, before, body := w.accept(), heap(), make([]byte, size)
		thaw := n.freeze()
		const count = limit * 3 / 4 / size
		for i := range count {
			body[0] = byte(i)
			wantNoError(w, w.PublishAsync(w.Context(), Message{Topic: "t", Body: body}, nil))
		}
		// This caller leaves, and uses its body again before the connection has written it.
		ctx, cancel := context.WithTimeout(w.Context(), time.Second)
		defer cancel()
		body[0] = count
		_, err := w.Publish(ctx, Message{Topic: "t", Body: body})
		clear(body)
		used := heap() - before
		thaw()
		for i := range count + 1 {
			c := n.expect(nsq.CmdPub)
			want(w, "the first byte", c.Bodies[0][0], byte(i))
			n.store(c)
		}
		if wantError(w, err, ErrOutcomeUnknown); used > limit {
			w.Errorf("the client holds %d MiB with a limit of %d MiB", used>>20, limit>>20)
		}
	})
}

func TestKeysCountTowardTheLimitInBytes(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		m := Message{Topic: "t", Body: []byte("1"), Key: "22", IdempotencyKey: "4444"}
		wantNoError(w, w.PublishAsync(w.Context(), m, nil))
		want(w, "the pending bytes", w.Stats().PendingBytes, 7)
	})
}

func TestBrokerOfAnOlderReleaseIsRefused(t *testing.T) {
	w := &world{T: t, offered: all &^ nsq.CapOrigin, accepted: make(chan *node, 10)}
	_, err := Dial(t.Context(), Config{Addresses: []string{"a:1"}, Dial: w.dial, Log: slog.New(slog.DiscardHandler)})
	wantError(t, err, errors.ErrUnsupported)
}

func TestARetryStatesItsAge(t *testing.T) {
	simulate(t, Config{}, all, func(w *world) {
		first := w.accept()
		result := w.publish(w.Context(), "x", "", "once")
		want(w, "the age of the first attempt", first.expectPublish("x").Extension.AgeMS, 0)
		time.Sleep(3 * time.Second)
		_ = first.socket.Close()
		second := w.accept()
		second.expectPublish("x")
		time.Sleep(4 * time.Second)
		_ = second.socket.Close()
		third := w.accept()
		retry := third.expectPublish("x")
		if age := retry.Extension.AgeMS; age < 7000 || age > 9000 {
			w.Errorf("the second retry has the age %d ms", age)
		}
		third.refuse(retry, nsq.CodePubFailed, "KEY_FORGOTTEN text")
		wantError(w, await(w, result), ErrOutcomeUnknown)
		third.expectNothing()
	})
}

func TestARetryStatesNoAgeToANodeThatWouldStoreIt(t *testing.T) {
	simulate(t, Config{}, all&^nsq.CapRetries, func(w *world) {
		first := w.accept()
		w.publish(w.Context(), "x", "", "once")
		first.expectPublish("x")
		_ = first.socket.Close()
		want(w, "the age", w.accept().expectPublish("x").Extension.AgeMS, 0)
	})
}
