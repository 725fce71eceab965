package driver

import (
	"context"
	"time"

	"pestle/faults/proctree"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/runclock"
	"pestle/internal/wait"
)

const (
	meterEvery = time.Second // interval at which a broker's CPU wait time is sampled
	// A broker that waited for less than 1/starvedShare of an interval was not starved: every
	// machine makes a process wait a little.
	starvedShare = 4
)

// Metering is a Host that measures its processes itself, because they have no Pid here.
type Metering interface {
	// Meter returns how long a process ran and how long it waited for a CPU since the last call.
	Meter(ctx context.Context, process string) (ran, waited time.Duration)
}

// watchStarvation records for how long a process was starved of CPU in each interval, until the
// run ends.
func (l *runner) watchStarvation(process string) {
	var m proctree.Meter
	read := func(ctx context.Context, process string) (ran, waited time.Duration) {
		if host, ok := l.Host.(FileTracer); ok { // a broker also waits while its tracer has no CPU
			return m.Read(host.RootPid(process))
		}
		return m.Read(l.Host.Pid(ctx, process))
	}
	const shortest = meterEvery - meterEvery/starvedShare // no time is skipped during a reading
	if host, ok := l.Host.(Metering); ok {
		read = host.Meter
	}
	for last := runclock.Real(); wait.Sleep(l.ctx, meterEvery); {
		length := runclock.RealSince(last)
		if length < shortest { // much of the interval was skipped
			continue
		}
		ran, waited := read(l.ctx, process)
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
	return history.Event{Ev: history.Note, What: history.NoteStarved, Target: process, Defer: int64(starved)}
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
