package driver

import (
	"context"
	"fmt"
	"time"

	"pestle/faults/proctree"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/runclock"
	"pestle/internal/runnote"
	"pestle/internal/wait"
)

const (
	meterEvery = time.Second // interval at which a broker's CPU wait time is sampled
	// A broker that waited for less than 1/starvedShare of an interval was not starved: every
	// machine makes a process wait a little.
	starvedShare = 4

	// The machine is busy if a broker has waited for a CPU for this long, and for this share of the run.
	leastStarvation = 10 * time.Second
	starvedPercent  = 25
)

// Metering is a Host that measures its processes itself, because they have no Pid here.
type Metering interface {
	// Meter returns how long a process ran and how long it waited for a CPU since the last call.
	Meter(ctx context.Context, process string) (ran, waited time.Duration)
}

// DiskServer is a Host that serves the file operations of some brokers itself.
type DiskServer interface {
	// MeterDisk returns how long that server ran and waited for a CPU for a process's requests since the last call.
	MeterDisk(ctx context.Context, process string) (ran, waited time.Duration)
}

// ProcessMeter measures a process together with the parts of the harness for which it waits.
type ProcessMeter struct {
	Host    Host
	Process string
	tree    proctree.Meter
}

// Read returns how long they ran and how long they waited for a CPU since the last call.
func (m *ProcessMeter) Read(ctx context.Context) (ran, waited time.Duration) {
	ran, waited = m.readTree(ctx)
	if host, ok := m.Host.(DiskServer); ok {
		diskRan, diskWaited := host.MeterDisk(ctx, m.Process)
		return ran + diskRan, waited + diskWaited
	}
	return ran, waited
}

func (m *ProcessMeter) readTree(ctx context.Context) (ran, waited time.Duration) {
	switch host := m.Host.(type) {
	case Metering:
		return host.Meter(ctx, m.Process)
	case FileTracer: // a broker also waits while its tracer has no CPU
		return m.tree.Read(host.RootPid(m.Process))
	}
	return m.tree.Read(m.Host.Pid(ctx, m.Process))
}

// watchStarvation records for how long a process was starved of CPU in each interval, until the
// run ends.
func (l *runner) watchStarvation(process string) {
	const shortest = meterEvery - meterEvery/starvedShare // no time is skipped during a reading
	m := ProcessMeter{Host: l.Host, Process: process}
	for last := runclock.Real(); wait.Sleep(l.ctx, meterEvery); {
		length := runclock.RealSince(last)
		if length < shortest { // much of the interval was skipped
			continue
		}
		ran, waited := m.Read(l.ctx)
		last += length
		if starved := starvedFor(length, ran, waited); starved > 0 {
			l.post(func() {
				l.check(l.history.note(starvationNote(process, starved)))
			})
		}
	}
}

func starvationNote(process string, starved time.Duration) history.Event {
	if isInstance(process) {
		return history.AppNote(appnote.Starved{Instance: process, For: int64(starved)})
	}
	return runnote.Line[history.Event](runnote.Starved{Broker: process, For: int64(starved)})
}

// starvedFor returns the part of an interval in which a broker waited for a CPU and had none.
// ran and waited are summed over its threads, which also wait for each other. The time for
// which the broker ran therefore never counts: a broker that spins is not starved, however many
// threads it has, and one that hangs does not wait.
func starvedFor(interval, ran, waited time.Duration) time.Duration {
	if starved := min(waited, interval-ran); starvedShare*starved >= interval {
		return starved
	}
	return 0
}

// sumStarvation returns how long all brokers have waited for a CPU, and describes the longest wait.
func (l *runner) sumStarvation(elapsed time.Duration) (total time.Duration, busy string) {
	slowest := ""
	for broker, waited := range l.starved {
		total += waited
		if waited > l.starved[slowest] {
			slowest = broker
		}
	}
	return total, DescribeStarvation(slowest, l.starved[slowest], elapsed)
}

// DescribeStarvation returns a clause if a broker's wait for a CPU, in a run of some length, shows
// that the machine is busy, and otherwise "".
func DescribeStarvation(broker string, waited, length time.Duration) string {
	if waited < leastStarvation || 100*waited < starvedPercent*length {
		return ""
	}
	return fmt.Sprintf("%s waited for a CPU for %.0f of %.0f s", broker, waited.Seconds(), length.Seconds())
}
