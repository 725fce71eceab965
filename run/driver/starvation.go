package driver

import (
	"time"

	"pestle/faults/proctree"
	"pestle/history"
)

// meterEvery is how often it is read how long a broker has waited for a processor.
const meterEvery = time.Second

// meter notes, until the run ends, each stretch in which a broker was starved: it
// waited for a processor for half of the time or more, and for longer than it ran. One
// that hangs does not wait, and one that spins on a calm machine runs.
func (l *live) meter(broker string) {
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
			l.later(func() {
				l.check(l.diary.note(history.Event{Ev: history.Note, What: history.NoteStarved, Target: broker, Defer: int64(length)}))
			})
		}
	}
}
