package driver

import (
	"time"

	"pestle/faults/proctree"
	"pestle/history"
)

// meterEvery is the interval at which a broker's CPU wait time is sampled.
const meterEvery = time.Second

// watchStarvation records, until the run ends, each interval in which a broker was starved
// of CPU: it waited for a CPU for at least half of the interval, and for longer than it
// ran. This excludes a hung broker, which does not wait for a CPU, and one that spins on an
// idle machine.
func (l *runner) watchStarvation(broker string) {
	var m proctree.Meter
	for last := time.Now(); ; {
		select {
		case <-time.After(meterEvery):
		case <-l.ctx.Done():
			return
		}
		ran, waited := m.Read(l.Host.Pid(l.ctx, broker))
		length := time.Since(last)
		last = last.Add(length)
		if waited > ran && 2*waited >= length {
			l.post(func() {
				l.check(l.history.note(history.Event{Ev: history.Note, What: history.NoteStarved, Target: broker, Defer: int64(length)}))
			})
		}
	}
}
