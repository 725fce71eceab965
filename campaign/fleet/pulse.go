package fleet

import (
	"io"
	"os"
	"sync/atomic"
	"time"

	"pestle/faults/proctree"
	"pestle/history"
	"pestle/run/driver"
)

const (
	pulseEvery = 500 * time.Millisecond
	// measureEvery is the number of pulses between two measurements of a run's processes.
	measureEvery = 4
)

// pulse tells the campaign that a run of real processes is still making progress, and what it
// has cost so far.
type pulse struct {
	Booted  bool          `json:"booted"`
	Cost    cost          `json:"cost"` // zero until the run has been measured
	Starved time.Duration `json:"starved"`
}

// cost is what one run needs, or what a machine has to offer.
type cost struct {
	Cores  float64 `json:"cores"`  // average since the end of the boot phase
	Memory int64   `json:"memory"` // highest resident memory, in bytes
}

// sendPulses writes pulses for as long as progress is called, and until stop is. It works in the
// background, so that it never delays the run's main loop.
func sendPulses(out io.Writer) (progress func(driver.Progress), stop func()) {
	var latest atomic.Pointer[driver.Progress]
	quit := make(chan struct{})
	go func() {
		var m costMeter
		for {
			select {
			case <-quit:
				return
			case <-time.After(pulseEvery):
			}
			if p := latest.Swap(nil); p != nil {
				booted := p.Phase != history.PhaseBoot
				if booted {
					m.measure()
				}
				_ = send(out, response{Pulse: &pulse{Booted: booted, Cost: m.cost, Starved: p.Starved}}) // the final response reports a broken pipe
			}
		}
	}()
	return func(p driver.Progress) { latest.Store(&p) }, func() { quit <- struct{}{} }
}

// costMeter measures this process and its descendants.
type costMeter struct {
	cost
	calls  int
	began  time.Time
	before time.Duration // CPU time at began
}

func (m *costMeter) measure() {
	switch pid := os.Getpid(); {
	case m.calls == 0:
		m.began, m.before = time.Now(), proctree.CPUTime(pid)
	case m.calls > measureEvery && m.calls%measureEvery == 0: // the first interval alone is too short
		m.Cores = max(0, proctree.CPUTime(pid)-m.before).Seconds() / time.Since(m.began).Seconds()
		m.Memory = max(m.Memory, int64(proctree.Resident(pid)))
	}
	m.calls++
}
