package fleet

import (
	"cmp"
	"context"
	"io"
	"os"
	"strings"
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
	CPUWait cpuWait       `json:"cpu_wait"`
	Doing   string        `json:"doing"` // a phrase, such as "chaos phase"
	Left    time.Duration `json:"left"`  // the time that the run still needs; 0 if unknown
	Found   string        `json:"found"` // the run's first violation that is certain, or ""
}

// cost is what one run needs, or what a machine has to offer.
type cost struct {
	Cores  float64 `json:"cores"`  // average; see costMeter.add
	Memory int64   `json:"memory"` // highest resident memory, in bytes
}

// pulser writes a pulse for each piece of news from a run, but at most one in each pulseEvery. It
// works in the background, so that it never delays the run's main loop.
type pulser struct {
	latest atomic.Pointer[news]
	stop   func()
}

// news is what a run has last said about itself.
type news struct {
	driver.Progress
	step string // a slow step outside the run's phases, such as a build; "" if the news is Progress
}

func (s *pulser) progress(p driver.Progress) { s.latest.Store(&news{Progress: p}) }

func (s *pulser) status(text string) {
	if !strings.HasPrefix(text, "note: ") { // the campaign has printed its own notes
		s.latest.Store(&news{step: text})
	}
}

// sendPulses starts a pulser. brokers is the number of those that run on this machine's CPUs. The caller must stop it.
func sendPulses(out io.Writer, inContainers bool, brokers int, rest forecast) *pulser {
	ctx, cancel := context.WithCancel(context.Background())
	var sender sync.WaitGroup
	s := &pulser{stop: func() {
		cancel()
		sender.Wait()
	}}
	sender.Go(func() {
		m := newCostMeter(inContainers)
		defer m.close()
		var p driver.Progress
		for wait.Sleep(ctx, pulseEvery) {
			latest := s.latest.Swap(nil)
			if latest == nil {
				continue
			}
			doing := latest.step
			if doing == "" {
				p, doing = latest.Progress, describeProgress(latest.Progress)
			}
			booted := p.Phase != "" && p.Phase != history.PhaseBoot
			if booted && latest.step == "" {
				m.measure(ctx)
			}
			next := pulse{Booted: booted, Cost: m.cost, Starved: p.Starved, Elapsed: p.Elapsed, Doing: doing, Left: rest.left(p, time.Since(m.start.at))}
			if brokers > 0 {
				next.CPUWait = cpuWait{Waited: p.Starved / time.Duration(brokers), Of: p.Elapsed}
			}
			next.Found = firstViolation(p.Found)
			_ = send(out, response{Pulse: &next}) // the final response reports a broken pipe
		}
	})
	return s
}

// firstViolation describes the earliest of a run's findings. It returns "" if there is none.
func firstViolation(latest *driver.Finding) string {
	if latest == nil {
		return ""
	}
	return cmp.Or(firstViolation(latest.Earlier), latest.Brief())
}

// costMeter measures this process, its descendants and its containers.
type costMeter struct {
	cost
	containers *compose.UsageMeter // nil if the run has none
	calls      int
	start      reading // at the start of the run
	booted     reading // at the end of its boot phase; zero until then
}

// reading is the CPU time that has been used by some time.
type reading struct {
	at  time.Time
	cpu time.Duration
}

func (r reading) coresSince(earlier reading) float64 {
	return max(0, r.cpu-earlier.cpu).Seconds() / r.at.Sub(earlier.at).Seconds()
}

func newCostMeter(inContainers bool) *costMeter {
	m := &costMeter{start: reading{time.Now(), proctree.CPUTime(os.Getpid())}}
	if inContainers {
		m.containers = new(compose.UsageMeter)
	}
	return m
}

func (m *costMeter) close() {
	if m.containers != nil {
		_ = m.containers.Close() // it has only read
	}
}

// measure updates the cost. While the engine reports no usage, the cost stays unknown, and the run
// therefore has the machine to itself.
func (m *costMeter) measure(ctx context.Context) {
	due := m.calls%measureEvery == 0
	m.calls++
	if !due {
		return
	}
	if cpu, memory, known := m.read(ctx); known {
		m.add(reading{time.Now(), cpu}, memory)
	}
}

// add updates the cost with a reading after the boot. The boot counts too if it was the costlier
// part, because faults restart the brokers, and a JVM needs far more CPU time to start than to serve.
func (m *costMeter) add(now reading, memory int64) {
	if m.booted.at.IsZero() {
		m.booted = now
		return
	}
	m.Cores = max(now.coresSince(m.booted), now.coresSince(m.start))
	m.Memory = max(m.Memory, memory)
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
