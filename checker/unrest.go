package checker

import (
	"slices"

	"pestle/faults"
	"pestle/history"
)

const (
	// unrestLingers is how long the brokers may still feel a fault that has ended, in ns.
	unrestLingers = 2_000_000_000
	// commitWithin is how long healthy brokers may take to commit a consumer's answer, in ns.
	commitWithin = 1_000_000_000
)

// unrest records when the brokers were disturbed, for the properties of side topics. Their
// clients use all brokers and partitions, so it does not matter which broker was hit.
type unrest struct {
	any periods // every fault on a broker, and every change of leader
	// stalls has the faults under which a broker keeps running but may be slow or cut off,
	// so that leases expire and a deposed leader goes on delivering.
	stalls     periods
	slow       periods // real brokers or the harness were slow, with or without a fault
	wrongClock bool    // a clock fault has hit some broker
}

// periods is a union of time intervals, some of which may be open.
type periods struct {
	past starvation
	open map[int]bool // references of the faults that have not ended
	from int64        // start of the open interval
}

func (p *periods) begin(ref int, t int64) {
	if p.open == nil {
		p.open = map[int]bool{}
	}
	if len(p.open) == 0 {
		p.from = t
	}
	p.open[ref] = true
}

func (p *periods) end(ref int, t int64) {
	if p.open[ref] {
		delete(p.open, ref)
		p.instant(p.from, t)
	}
}

func (p *periods) instant(from, to int64) { p.past.add(from, to+unrestLingers) }

// touches reports whether any period overlaps the interval between two times.
func (p *periods) touches(from, to int64) bool {
	i, _ := slices.BinarySearchFunc(p.past, from, func(s stretch, t int64) int {
		if s.to < t {
			return -1
		}
		return 1
	})
	return len(p.open) > 0 && p.from <= to || i < len(p.past) && p.past[i].from <= to
}

// fault records the start or end of a fault that concerns the brokers.
func (u *unrest) fault(e *history.Event) {
	if e.Edge == history.EdgeEnded {
		u.any.end(e.Ref, e.T)
		u.stalls.end(e.Ref, e.T)
		return
	}
	u.any.begin(e.Ref, e.T)
	kind := faults.Kind(e.What)
	if kind != faults.Kill && kind != faults.PowerLoss && kind != faults.OutOfMemory {
		u.stalls.begin(e.Ref, e.T)
	}
	if spec, _ := faults.Find(kind); spec.Class == faults.OfClock {
		u.wrongClock = true
	}
}

// slowAt records that a broker or the harness was slow, which has the effects of a stall.
func (u *unrest) slowAt(t int64) {
	u.any.instant(t, t)
	u.stalls.instant(t, t)
	u.slow.instant(t, t)
}

// committed reports whether the brokers have certainly committed the answer to a delivery,
// given the times of both. Call it only when the answer has had an effect, or is old enough.
func (u *unrest) committed(consumedAt, answeredAt int64) bool {
	return !u.any.touches(consumedAt, answeredAt+commitWithin)
}
