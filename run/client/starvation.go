package client

import (
	"context"
	"os"
	"sync/atomic"
	"time"

	"pestle/faults/proctree"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/runnote"
	"pestle/internal/wait"
	"pestle/workload"
)

// This file records when the client waits for a CPU. The client measures itself, because the harness
// cannot see into every container.

const (
	meterEvery = time.Second
	// servedWithin is the time after the broker's latest answer from which the client's wait no longer
	// explains the silence. Brokers that spin may be its cause.
	servedWithin = 3 * time.Second
)

// cpuWatch measures the process, and the user's program if it has one.
type cpuWatch struct {
	name       string
	hasProgram bool
	servedAt   atomic.Int64 // the time of the latest ack or delivery; 0 before the first
}

// observe must see the events of the protocol client.
func (w *cpuWatch) observe(e workload.Event) {
	if e.Kind == workload.EvAck || e.Kind == workload.EvDelivery {
		w.servedAt.Store(stream.Now())
	}
}

// run writes a note for each interval in which the client lacked CPU, until ctx ends.
func (w *cpuWatch) run(ctx context.Context, to *stream.Writer) {
	var meter proctree.Meter
	read := meter.ReadProcess
	if w.hasProgram {
		read = meter.Read
	}
	for from := stream.Now(); wait.Sleep(ctx, meterEvery); {
		ran, waited := read(os.Getpid())
		now := stream.Now()
		if starved := w.starvedFor(from, now, ran, waited); starved > 0 {
			// The main loop's next line reports a failed write.
			_, _ = to.Append(runnote.Line[history.Event](runnote.ClientStarved{Client: w.name, For: int64(starved)}))
		}
		from = now
	}
}

func (w *cpuWatch) starvedFor(from, to int64, ran, waited time.Duration) time.Duration {
	if served := w.servedAt.Load(); served > 0 && from-served > int64(servedWithin) {
		return 0
	}
	return proctree.StarvedFor(time.Duration(to-from), ran, waited)
}
