package fleet

import (
	"context"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"pestle/compose"
	"pestle/faults/proctree"
	"pestle/history"
	"pestle/internal/wait"
	"pestle/run/driver"
)

const (
	pulseEvery = 500 * time.Millisecond
	// measureEvery is the number of pulses between two measurements of a run's processes.
	measureEvery = 8
	// readWithin limits how long a busy engine can hold up the pulses.
	readWithin = 20 * time.Second
)

// pulse tells the campaign that a run of real processes is still making progress, and what it
// has cost so far.
type pulse struct {
	Booted  bool          `json:"booted"`
	Cost    cost          `json:"cost"` // zero until the run has been measured
	Starved time.Duration `json:"starved"`
	Elapsed time.Duration `json:"elapsed"`
}

// cost is what one run needs, or what a machine has to offer.
type cost struct {
	Cores  float64 `json:"cores"`  // average since the end of the boot phase
	Memory int64   `json:"memory"` // highest resident memory, in bytes
}

// sendPulses writes pulses for as long as progress is called, and until stop is. It works in the
// background, so that it never delays the run's main loop.
func sendPulses(out io.Writer, inContainers bool) (progress func(driver.Progress), stop func()) {
	var latest atomic.Pointer[driver.Progress]
	ctx, cancel := context.WithCancel(context.Background())
	var sender sync.WaitGroup
	sender.Go(func() {
		var m costMeter
		if inContainers {
			m.containers = new(compose.UsageMeter)
			defer func() { _ = m.containers.Close() }() // it has only read
		}
		for wait.Sleep(ctx, pulseEvery) {
			if p := latest.Swap(nil); p != nil {
				booted := p.Phase != history.PhaseBoot
				if booted {
					m.measure(ctx)
				}
				_ = send(out, response{Pulse: &pulse{Booted: booted, Cost: m.cost, Starved: p.Starved, Elapsed: p.Elapsed}}) // the final response reports a broken pipe
			}
		}
	})
	stop = func() {
		cancel()
		sender.Wait()
	}
	return func(p driver.Progress) { latest.Store(&p) }, stop
}

// costMeter measures this process, its descendants and its containers.
type costMeter struct {
	cost
	containers *compose.UsageMeter // nil if the run has none
	calls      int
	began      time.Time
	before     time.Duration // CPU time at began
}

// measure updates the cost. While the engine reports no usage, the cost stays unknown, and the run
// therefore has the machine to itself.
func (m *costMeter) measure(ctx context.Context) {
	due := m.calls%measureEvery == 0
	m.calls++
	if !due {
		return
	}
	cpu, memory, known := m.read(ctx)
	switch {
	case !known:
	case m.began.IsZero():
		m.began, m.before = time.Now(), cpu
	default:
		m.Cores = max(0, cpu-m.before).Seconds() / time.Since(m.began).Seconds()
		m.Memory = max(m.Memory, memory)
	}
}

func (m *costMeter) read(ctx context.Context) (cpu time.Duration, memory int64, known bool) {
	cpu = proctree.CPUTime(os.Getpid())
	memory = int64(proctree.Resident(os.Getpid()))
	if m.containers == nil {
		return cpu, memory, true
	}
	ctx, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	theirCPU, theirMemory, err := m.containers.Read(ctx)
	return cpu + theirCPU, memory + theirMemory, err == nil && theirCPU > 0
}
