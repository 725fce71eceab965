package driver

import (
	"time"

	"pestle/faults/proctree"
	"pestle/history"
)

// meterEvery is the interval at which a broker's CPU wait time is sampled.
const meterEvery = time.Second

// watchStarvation records the intervals in which a broker was starved of CPU, until the run
// ends. A broker is starved if it waited for a CPU for half of the interval, and for longer
// than it ran. A hung or spinning broker does not meet that test.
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
