package antithesis

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path/filepath"
	"time"

	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/wait"
	"pestle/run/client"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

const (
	pollEvery = 20 * time.Millisecond // interval between polls of a history file

	// sentinelWithin is how long a producer tries to send its end-of-run marker message.
	// Under faults no broker may respond; the final test command then sends the marker
	// instead.
	sentinelWithin = 10 * time.Second

	longestConsume = 5 * time.Second // longest time for which a driver runs a consumer
)

// produce runs a new producer for a random time of up to 4 s and then has it send its last
// message.
func (g *commandEnv) produce(ctx context.Context) error {
	a, err := g.newProducer()
	if err != nil {
		return err
	}
	defer a.release()
	acked, err := g.publish(ctx, a, between(200*time.Millisecond, 4*time.Second), sentinelWithin)
	if err != nil {
		return err
	}
	return g.assertions.Hit(produced, acked, map[string]any{"producer": a.name})
}

// publish runs a producer for the first duration, then waits up to the second for its final
// message to be acknowledged. It reports whether that happened.
func (g *commandEnv) publish(ctx context.Context, a *actor, work, bound time.Duration) (acked bool, err error) {
	tail := stream.NewTail(g.history(a.name))
	defer func() { err = errors.Join(err, tail.Close()) }()
	if _, err := g.drainTail(tail, nil); err != nil { // skip the lines written before this producer's latest restart
		return false, err
	}
	err = g.runActor(ctx, a, func(ctx context.Context, send func(string)) error {
		wait.Sleep(ctx, work)
		send("drain")
		ctx, cancel := context.WithTimeout(ctx, bound)
		defer cancel()
		for !acked && ctx.Err() == nil {
			wait.Sleep(ctx, pollEvery)
			_, err := g.drainTail(tail, func(e history.Event) {
				acked = acked || e.Ev == history.Note && e.What == history.NoteSentinel
			})
			if err != nil {
				return err
			}
		}
		return nil
	})
	return acked, err
}

// consume runs a consumer for a random time of up to 5 s.
func (g *commandEnv) consume(ctx context.Context) error {
	a, err := g.anyConsumer()
	if err != nil {
		return err
	}
	defer a.release()
	tail := stream.NewTail(g.history(a.name))
	if _, err := g.drainTail(tail, nil); err != nil {
		return err
	}
	err = g.runActor(ctx, a, func(ctx context.Context, _ func(string)) error {
		wait.Sleep(ctx, between(200*time.Millisecond, longestConsume))
		return nil
	})
	count := 0
	_, read := g.drainTail(tail, func(e history.Event) {
		if e.Ev == history.Consume {
			count++
		}
	})
	if err := errors.Join(err, read, tail.Close()); err != nil {
		return err
	}
	return g.assertions.Hit(consumed, count > 0, map[string]any{"consumer": a.name, "messages": count})
}

// anyConsumer returns a consumer of a randomly chosen channel. The channel "ordered" has
// only one consumer; if that is in use, it falls back to the channel "shared".
//
// The consumer of "ordered" connects to one broker. A fault could hold up one of several
// connections, and the others would then overtake it.
func (g *commandEnv) anyConsumer() (*actor, error) {
	if oneOf(true, false) {
		a, err := g.orderedConsumer()
		if err == nil {
			a.broker = oneOf(g.TCP...)
		}
		if !errors.Is(err, errLocked) {
			return a, err
		}
	}
	return g.newSharedConsumer(oneOf[int64](0, 50, 200))
}

// runActor runs a producer or consumer until the script returns, then stops it gracefully.
// The script controls the client with the text commands that the harness sends outside
// Antithesis.
func (g *commandEnv) runActor(ctx context.Context, a *actor, script func(context.Context, func(string)) error) error {
	system, err := catalog.Open(target.Target{Kind: target.Kinds()[0].Name})
	if err != nil {
		return err
	}
	addresses := g.TCP
	if a.broker != "" {
		addresses = []string{a.broker}
	}
	reader, writer := io.Pipe()
	scripted, ended := context.WithCancel(ctx)
	scriptErr := make(chan error, 1)
	send := func(line string) { _, _ = io.WriteString(writer, line+"\n") } // fails only if the client has exited, which Run reports below
	go func() {
		err := script(scripted, send)
		send("quit")
		scriptErr <- err
	}()
	err = client.Run(ctx, client.Options{Plan: a.plan, Name: a.name, Dir: g.State, Connect: system.Connect, Addresses: addresses, Control: reader})
	ended()
	return errors.Join(err, reader.Close(), <-scriptErr)
}

// whileRunning runs the clients until work returns, and then stops them gracefully. It returns
// only their errors if any fails, because what work saw then says nothing about the brokers.
func (g *commandEnv) whileRunning(ctx context.Context, clients []*actor, work func(context.Context) error) error {
	working, abort := context.WithCancel(ctx)
	defer abort()
	done := make(chan struct{})
	ended := make(chan error, len(clients))
	for _, a := range clients {
		go func() {
			defer abort()
			ended <- g.runActor(context.WithoutCancel(ctx), a, func(running context.Context, _ func(string)) error {
				select {
				case <-done:
				case <-running.Done():
				}
				return nil
			})
		}()
	}
	err := work(working)
	close(done)
	var failed error
	for range clients {
		failed = errors.Join(failed, <-ended)
	}
	return cmp.Or(failed, err)
}

func (g *commandEnv) history(name string) string {
	return filepath.Join(g.State, "history", name+".ndjson")
}

// drainTail passes the new events of a history file to the callback, which may be nil, and
// returns their number.
func (g *commandEnv) drainTail(tail *stream.Tail, take func(history.Event)) (n int, err error) {
	for {
		events, err := tail.Read()
		if err != nil || len(events) == 0 {
			return n, err
		}
		n += len(events)
		for _, e := range events {
			if take != nil {
				take(e)
			}
		}
	}
}
