package agent

import (
	"fmt"
	"time"

	"pestle/faults"
)

// ShapingOf returns the traffic shaping that implements f. It returns false if f is not a
// traffic-shaping fault.
func ShapingOf(f faults.Fault, seed uint64) (Shaping, bool) {
	s := Shaping{Seed: seed}
	delay := time.Duration(f.Delay)
	switch f.Kind {
	case faults.Clog:
		s.BytesPerSecond, s.Delay = f.BytesPerSecond, delay
	case faults.Jam:
		s.Jam = true
	case faults.Latency:
		s.Delay, s.Jitter = delay, time.Duration(f.Jitter)
	case faults.Loss:
		s.Loss = int(f.Rate)
	case faults.Reorder:
		s.Reorder, s.ReorderBy = int(f.Rate), delay
	case faults.Duplicate:
		s.Duplicate = int(f.Rate)
	case faults.Corrupt:
		s.Corrupt = int(f.Rate)
	default:
		return Shaping{}, false
	}
	return s, true
}

// Met returns the number of packets and connections that a fault of kind k actually
// affected.
func (h Hits) Met(k faults.Kind) int64 {
	switch k {
	case faults.Loss:
		return h.Lost
	case faults.Duplicate:
		return h.Duplicated
	case faults.Corrupt:
		return h.Corrupted
	case faults.Reorder:
		return h.Reordered
	}
	return h.Packets + h.Torn
}

// And returns the sum of the counters of h and g.
func (h Hits) And(g Hits) Hits {
	h.Packets += g.Packets
	h.Bytes += g.Bytes
	h.Torn += g.Torn
	h.Lost += g.Lost
	h.Duplicated += g.Duplicated
	h.Corrupted += g.Corrupted
	h.Reordered += g.Reordered
	h.Overflowed += g.Overflowed
	return h
}

// Words returns a human-readable summary of the counters.
func (h Hits) Words() string {
	words := fmt.Sprintf("%d packets affected, %d bytes", h.Packets, h.Bytes)
	for _, n := range []struct {
		name string
		is   int64
	}{{"lost", h.Lost}, {"duplicated", h.Duplicated}, {"corrupted", h.Corrupted}, {"reordered", h.Reordered}, {"dropped by a full queue", h.Overflowed}, {"connections reset", h.Torn}} {
		if n.is > 0 {
			words += fmt.Sprintf(", %d %s", n.is, n.name)
		}
	}
	return words
}
