package sweep

import (
	"context"
	"sync"
	"time"

	"pestle/history"
	"pestle/internal/wait"
	"pestle/run/driver"
)

const (
	tickEvery = 250 * time.Millisecond
	// meterEvery is long enough for most lives to end unmeasured. It matters only to the long waits.
	meterEvery = 2 * time.Second
)

// watch reports the trial's progress, and measures for how long the machine holds the broker up.
func (t *trial) watch(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { t.tick(ctx) })
	running.Go(func() { t.meter(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

func (t *trial) tick(ctx context.Context) {
	began := time.Now()
	for wait.Sleep(ctx, tickEvery) {
		t.log.note(history.NoteTick, history.Event{})
		if t.Progress != nil {
			t.Progress(driver.Progress{Progress: t.log.counts(), Elapsed: time.Since(began)})
		}
	}
}

func (t *trial) meter(ctx context.Context) {
	m := driver.ProcessMeter{Host: t.Host, Process: t.broker.node.Name}
	for last := time.Now(); wait.Sleep(ctx, meterEvery); last = time.Now() {
		ran, waited := m.Read(ctx)
		starved := min(waited, time.Since(last)-ran) // a broker's threads also wait for each other
		t.broker.starved.Add(int64(max(starved, 0)))
	}
}
