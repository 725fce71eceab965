package client_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pestle/client"
)

var (
	firstSeed = flag.Int("seed", 1, "the first seed of TestContract")
	seedCount = flag.Int("seeds", 100, "the number of seeds of TestContract")
)

const (
	shutdownTimeout = 3 * time.Second
	patience        = 10 * time.Second // the deadline of a publish that is not cancelled early
	longestHandler  = 20 * time.Second
)

// TestContract checks the contract in doc.go in virtual time. A seed decides the handlers,
// callers, faults and the shutdown, but not how Go schedules goroutines. The test and its model
// compile with the library of release 0.4.0 too, which breaks many of the rules.
//
// To run more seeds of this test and of its Python counterpart, or to search new ones:
//
//	go test ./client -run TestContract -seeds 1000
//	SEEDS=1000 python3 -m unittest tests.test_seeded   # in client/python
//	.ci/run client-contract
//
// Both libraries also run the tables in client/testdata. The scenarios targets/go-client and
// client/python/tests/faults.yaml run them under faults, and client/testdata/service/service.yaml
// and client/python/tests/service.yaml are application tests.
func TestContract(t *testing.T) { playSeeds(t, (*run).play) }

func playSeeds(t *testing.T, play func(*run, *testing.T)) {
	for seed := *firstSeed; seed < *firstSeed+*seedCount; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &run{seed: seed, outcomes: map[string][]outcome{}, model: model{offsets: map[string]int{}, violations: map[string]string{}}}
				play(r, t)
				for rule, example := range r.violations {
					t.Errorf("broken rule: %s: %srepeat with: go test ./client -run TestContract -seed %d -seeds 1 -count 20", rule, example, seed)
				}
			})
		})
	}
}

// run is an application. The model's lock guards it.
type run struct {
	model
	seed        int
	client      *client.Client
	concurrency int
	lossy       bool // the faults may make any publish fail
	closing     bool
	running     [partitions]int
	outcomes    map[string][]outcome // by body
}

type outcome struct {
	client.Receipt
	err error
}

// draws returns an independent random stream.
func (r *run) draws(stream int) *rand.Rand {
	return rand.New(rand.NewPCG(uint64(r.seed), uint64(stream)))
}

func pick[T any](draws *rand.Rand, choices ...T) T { return choices[draws.IntN(len(choices))] }

func sleepUpTo(draws *rand.Rand, limit time.Duration) {
	time.Sleep(time.Duration(draws.Int64N(int64(limit))))
}

// connect fills the channel, and creates a client for one or two nodes.
func (r *run) connect(t *testing.T, nodes int) {
	for i := range 12 {
		r.inputs = append(r.inputs, &input{number: i})
	}
	var err error
	r.client, err = client.Dial(t.Context(), client.Config{
		Addresses: []string{"a:1", "b:1"}[:nodes], Dial: r.dial, Log: slog.New(slog.DiscardHandler),
		Heartbeat: heartbeat, MaxBackoff: time.Second, ShutdownTimeout: shutdownTimeout, MaxPending: maxPending,
	})
	if err != nil {
		t.Fatal(err)
	}
}

func (r *run) play(t *testing.T) {
	draws := r.draws(0)
	r.ordered, r.lossy, r.concurrency = pick(draws, true, false), pick(draws, true, false), pick(draws, 1, 2, 4)
	r.connect(t, pick(draws, 1, 2))
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var tasks sync.WaitGroup
	prefetch := pick(draws, 1, 4, 8)
	tasks.Go(func() {
		err := r.client.Channel("t", "c").Consume(ctx, r.handle, client.Concurrency(r.concurrency), client.Prefetch(prefetch))
		r.do(func() {
			r.require(err != nil || r.running == [partitions]int{}, "Consume reports the handlers that it abandons")
		})
	})
	tasks.Go(r.disturb)
	for caller := range 3 {
		tasks.Go(func() { r.call(caller) })
	}
	r.serveDuring(func() { r.shutDown(draws, stop) })
	tasks.Wait()
	time.Sleep(2 * longestHandler)
	r.do(r.checkOutcomes)
}

func (r *run) handle(ctx context.Context, d *client.Delivery) (err error) {
	number := int(d.Body[0])
	var a *attempt
	r.do(func() {
		a = r.inputs[number].attempts[d.Attempts-1]
		r.require(!a.seen && (!a.expired || a.to.fault != ""), "no handler starts after its lease has ended", number)
		r.require(!r.ordered || r.running[number%partitions] == 0, "handlers do not share an ordered partition", number)
		r.require(r.running[0]+r.running[1] < r.concurrency, "the concurrency is a limit")
		a.seen = true
		r.running[number%partitions]++
	})
	defer r.do(func() { r.running[number%partitions]--; a.succeeded = a.succeeded || err == nil })
	draws := r.draws(1000*d.Attempts + number)
	sleepUpTo(draws, pick(draws, tick, tick, 2*leaseTime))
	switch draws.IntN(8 + 2*d.Attempts) {
	case 0:
		return pick(draws, errors.New("failed"), context.Canceled, client.Reject(nil), client.Postpone(time.Second))
	case 1:
		return pick(draws, d.Retry, d.Postpone)(time.Second)
	case 2:
		r.do(func() { a.succeeded = true })
		return errors.Join(d.Finish(), d.Finish(), d.Extend())
	case 3:
		sleepUpTo(draws, longestHandler)
		return nil
	case 4:
		select {
		case <-ctx.Done():
		case <-time.After(longestLease + time.Second):
			r.do(func() { r.require(false, "a handler's context ends with its lease", number) })
		}
		return context.Canceled
	}
	return r.publish(ctx, client.Message{Topic: "out", Key: "k", Body: fmt.Appendf(nil, "out %d %d", number, d.Attempts)}, true, func(err error) {
		r.require(!a.finished || a.to.fault != "" || !errors.Is(err, context.Canceled), "the output of a finished message is not cancelled", number)
	})
}

// publish records each outcome of a message, and passes it to check with the lock held.
func (r *run) publish(ctx context.Context, m client.Message, async bool, check func(error)) (err error) {
	body := string(m.Body)
	r.do(func() { r.outcomes[body] = nil })
	record := func(receipt client.Receipt, err error) {
		r.do(func() {
			r.outcomes[body] = append(r.outcomes[body], outcome{receipt, err})
			check(err)
		})
	}
	if !async {
		record(r.client.Publish(ctx, m))
	} else if err = r.client.PublishAsync(ctx, m, record); err != nil {
		record(client.Receipt{}, err)
	}
	return err
}

// call publishes a series of messages. Only caller 0 uses the topics that fail.
func (r *run) call(caller int) {
	draws, topic := r.draws(10+caller), "healthy"
	if caller == 0 {
		topic = pick(draws, topic, "full", "forbidden")
	}
	key, limit, last := pick(draws, "", fmt.Sprint(caller)), pick(draws, patience, patience, tick), -1
	if topic == "full" {
		limit *= 3
	}
	for i := range 40 {
		time.Sleep(pick(draws, 0, 0, 0, 2*tick, 10*tick)) // equal times make the callers meet
		ctx, cancel := context.WithTimeout(context.Background(), limit)
		body := fmt.Sprint(topic, " ", caller, " ", i)
		m := client.Message{Topic: topic, Key: key, IdempotencyKey: pick(draws, "", body), Body: []byte(body)}
		_ = r.publish(ctx, m, topic == "full" || pick(draws, true, true, false), func(err error) { // publish records the error
			cancel()
			r.require(err == nil || topic != "healthy" || limit < patience || r.lossy || r.closing, "a bad topic or node fails no other publish", err)
			if err == nil && key != "" {
				if earlier, ok := r.offsets[fmt.Sprint(topic, " ", caller, " ", last)]; ok {
					r.require((earlier < r.offsets[body]) == (last < i), "a key keeps its order", body)
				}
				last = i
			}
		})
	}
}

func (r *run) disturb() {
	draws := r.draws(1)
	for range 4 {
		sleepUpTo(draws, 4*time.Second)
		fault, consumer := pick(draws, "no majority", "pause"), pick(draws, true, false)
		if r.lossy {
			fault = pick(draws, fault, "hang up", "silence", "slow link")
		}
		r.setFault(fault, consumer)
	}
}

func (r *run) setFault(fault string, consumer bool) {
	type pausable interface {
		PauseConsuming()
		ResumeConsuming()
	}
	if fault != "pause" {
		r.do(func() {
			for _, p := range r.peers {
				if (p.session.State() != 0) == (consumer && fault != "no majority") && p.fault != "silence" {
					p.fault = fault
				}
			}
		})
	} else if channel, ok := any(r.client.Channel("t", "c")).(pausable); ok {
		channel.PauseConsuming()
		time.Sleep(leaseTime)
		channel.ResumeConsuming()
	}
}

func (r *run) awaitInputs() {
	for left, wait := 600, true; wait; left-- {
		time.Sleep(time.Second)
		r.do(func() {
			r.require(left > 0, "every message is handled in the end")
			wait = left > 0 && slices.ContainsFunc(r.inputs, func(in *input) bool { return !in.done })
		})
	}
}

func (r *run) shutDown(draws *rand.Rand, stop func()) {
	sleepUpTo(draws, 15*time.Second)
	if pick(draws, true, false) {
		r.awaitInputs()
	}
	r.setFault("no majority", false) // so that the last outputs are pending
	r.do(func() { r.closing = true })
	if pick(draws, true, false) {
		stop()
	}
	began, err := time.Now(), r.client.Close()
	r.do(func() {
		r.require(time.Since(began) <= 2*shutdownTimeout+7*time.Second, "Close returns in time", time.Since(began))
		r.require(err != nil || r.running == [partitions]int{}, "Close reports the handlers that it abandons")
	})
}

func (r *run) checkOutcomes() {
	for body, list := range r.outcomes {
		r.require(len(list) == 1, "a publish has one outcome", body, list)
		offset, stored := r.offsets[body]
		for _, o := range list {
			refused := errors.Is(o.err, client.ErrNotStored)
			r.require(o.err != nil || stored && uint64(offset) == o.Offset, "a receipt is that of the caller's message", body)
			r.require(o.err == nil || refused != errors.Is(o.err, client.ErrOutcomeUnknown) && !(refused && stored), "an error says truly whether the message is stored", body, o.err)
		}
	}
	if stats := reflect.ValueOf(r.client).MethodByName("Stats"); stats.IsValid() {
		s := stats.Call(nil)[0]
		count := func(name string) int { return int(s.FieldByName(name).Int()) }
		r.require(count("InFlight") == 0 && count("Pending") == 0 && count("PendingBytes") == 0, "a closed client holds nothing", s)
		r.require(count("Published")+count("NotStored")+count("OutcomeUnknown") == len(r.outcomes), "every publish is counted", s)
	}
}
