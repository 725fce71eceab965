package driver

import (
	"context"
	"fmt"
	"runtime"
	"time"

	"pestle/faults/proctree"
	"pestle/history"
	"pestle/history/stream"
	"pestle/internal/appnote"
	"pestle/internal/runclock"
	"pestle/internal/runnote"
	"pestle/internal/wait"
)

const (
	meterEvery = time.Second // interval at which a broker's CPU wait time is sampled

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
	const shortest = meterEvery * 3 / 4 // no time is skipped during a reading
	m := ProcessMeter{Host: l.Host, Process: process}
	for last := runclock.Real(); wait.Sleep(l.ctx, meterEvery); {
		length := runclock.RealSince(last)
		if length < shortest { // much of the interval was skipped
			continue
		}
		ran, waited := m.Read(l.ctx)
		last += length
		starved := proctree.StarvedFor(length, ran, waited)
		if starved == 0 && isInstance(process) {
			continue
		}
		l.post(func() {
			if !isInstance(process) {
				starved = l.cpu.starvedFor(process, stream.Now(), length, ran, waited, runtime.NumCPU())
			}
			if starved > 0 {
				l.check(l.history.note(starvationNote(process, starved)))
			}
		})
	}
}

func starvationNote(process string, starved time.Duration) history.Event {
	if isInstance(process) {
		return history.AppNote(appnote.Starved{Instance: process, For: int64(starved)})
	}
	return runnote.Line[history.Event](runnote.Starved{Broker: process, For: int64(starved)})
}

// cpuUse follows how much of the machine the brokers take, and whether they serve anybody.
type cpuUse struct {
	running  map[string]float64 // the number of CPUs that each broker used in its latest interval
	servedAt int64              // the time of the latest ack or delivery; 0 before the first
}

func (u *cpuUse) observe(e history.Event) {
	if e.Ev == history.Ack || e.Ev == history.Consume {
		u.servedAt = e.T
	}
}

// starvedFor returns the part of an interval up to now in which a broker lacked CPU. While the brokers serve
// nobody, the time that the others take from it does not count, or they could excuse each other by spinning.
// Their first start is exempt, because it shows whether the machine is too small.
func (u *cpuUse) starvedFor(broker string, now int64, interval, ran, waited time.Duration, cpus int) time.Duration {
	if u.running == nil {
		u.running = map[string]float64{}
	}
	u.running[broker] = ran.Seconds() / interval.Seconds()
	starved := proctree.StarvedFor(interval, ran, waited)
	if u.servedAt == 0 || now-u.servedAt <= int64(interval) {
		return starved
	}
	for other, used := range u.running {
		if other != broker {
			starved -= time.Duration(used / float64(cpus) * float64(interval))
		}
	}
	return proctree.StarvedFor(interval, ran, starved)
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
