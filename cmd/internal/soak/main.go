// Command soak runs three real nodes of the broker with most of its features at once, while it kills,
// stops and pauses them. It fails if a message breaks a guarantee, if a node without a fault stalls,
// or if the memory of a node keeps growing.
//
//	go run ./cmd/internal/soak -program path/to/pestled -for 20m
package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"sync"
	"time"

	"pestle/internal/wait"
)

// drainWithin is the time that the consumers get after the last fault.
const drainWithin = 90 * time.Second

func main() {
	program := flag.String("program", "pestled", "the broker's program")
	length := flag.Duration("for", 5*time.Minute, "how long to inject faults")
	seed := flag.Uint64("seed", 1, "seed of the faults")
	flag.Parse()
	dir, err := os.MkdirTemp("", "pestle-soak-")
	if err == nil {
		err = soak(*program, dir, *length, *seed)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "soak: %v\nThe nodes' logs and data are in %s.\n", err, dir)
		os.Exit(1)
	}
	_ = os.RemoveAll(dir) // it is temporary
}

func soak(program, dir string, length time.Duration, seed uint64) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	c := &cluster{program: program, dir: dir, fail: fail}
	defer c.kill()
	if err := c.start(ctx); err != nil {
		return err
	}
	w := &workload{cluster: c, ledger: newLedger(fail)}
	if err := w.startConsumers(ctx); err != nil {
		return err
	}
	chaos, end := context.WithTimeout(ctx, length)
	defer end()
	var busy sync.WaitGroup
	for _, n := range c.nodes {
		busy.Go(func() { c.watch(chaos, n) })
	}
	for producer := range producers {
		busy.Go(func() { w.produce(chaos, producer) })
	}
	busy.Go(func() { w.administer(chaos) })
	c.injectFaults(chaos, rand.New(rand.NewPCG(seed, 0)))
	busy.Wait()
	for began := time.Now(); w.missing() != nil && wait.Sleep(ctx, time.Second); {
		if time.Since(began) > drainWithin {
			fail(w.missing())
		}
	}
	fmt.Println(w.summary())
	c.checkMemory()
	return context.Cause(ctx)
}
