package driver

import (
	"math"
	"slices"

	"pestle/history"
	"pestle/history/stream"
	"pestle/scenarios"
)

// historyWriter writes the harness's own history in timestamp order. The harness learns
// late that a fault took effect, and backdates that event. Later events are buffered until
// no backdated event can precede them.
type historyWriter struct {
	file    *stream.Writer
	open    map[int]int64   // by fault number, the time up to which the fault's effects are known
	settled []watermark     // updates to those times, held until the events about the faults are queued
	waiting []history.Event // buffered lines, sorted by T
}

// watermark states that everything that a fault affected up to a given time is known.
type watermark struct {
	ref   int
	until int64
}

func newHistoryWriter(path string) (*historyWriter, error) {
	file, err := stream.OpenWriter(path, scenarios.Harness)
	if err != nil {
		return nil, err
	}
	return &historyWriter{file: file, open: map[int]int64{}}, nil
}

// note queues a line with the timestamp e.T, or with the current time if e.T is 0.
func (d *historyWriter) note(e history.Event) error {
	if e.T == 0 {
		e.T = stream.Now()
	}
	at, _ := slices.BinarySearchFunc(d.waiting, e.T+1, func(w history.Event, t int64) int {
		if w.T < t {
			return -1
		}
		return 1
	}) // insert after lines with the same timestamp
	d.waiting = slices.Insert(d.waiting, at, e)
	return d.flush()
}

// expect registers a fault that starts now. Later history lines are buffered until it is
// known whether the fault took effect before them.
func (d *historyWriter) expect(ref int) { d.open[ref] = stream.Now() }

// settle records that everything that a fault affected up to the given time is known;
// math.MaxInt64 means that the fault is over. Buffered lines are released only at the next
// call of applyWatermarks.
func (d *historyWriter) settle(ref int, until int64) {
	d.settled = append(d.settled, watermark{ref, until})
}

// applyWatermarks advances the times up to which each fault's effects are known. It then
// writes the buffered events that nothing can precede any more. Call it after queueing the
// events about those faults.
func (d *historyWriter) applyWatermarks() error {
	for _, s := range d.settled {
		if d.open[s.ref] = s.until; s.until == math.MaxInt64 {
			delete(d.open, s.ref)
		}
	}
	d.settled = d.settled[:0]
	return d.flush()
}

// flush writes the buffered lines that no future line can precede.
func (d *historyWriter) flush() error {
	free := 0
	for free < len(d.waiting) && d.before(d.waiting[free].T) {
		free++
	}
	for _, e := range d.waiting[:free] {
		if _, err := d.file.Append(e); err != nil {
			return err
		}
	}
	d.waiting = slices.Delete(d.waiting, 0, free)
	return nil
}

// before reports whether t is earlier than every line that may still arrive.
func (d *historyWriter) before(t int64) bool {
	for _, until := range d.open {
		if t >= until {
			return false
		}
	}
	return true
}

// end writes the last line, and closes the file.
func (d *historyWriter) end(last history.Event) error {
	clear(d.open)
	if err := d.note(last); err != nil {
		return err
	}
	return d.file.Close()
}
