package sim

import (
	"errors"
	"fmt"

	"pestle/history"
)

// Divergence is the first difference between two runs.
type Divergence struct {
	Event uint64 // 1-based number of the first differing event or effect; 0 if the runs are equal
	A, B  string // description of that event in each run; "" if the run had already ended
}

func (d Divergence) String() string {
	if d.Event == 0 {
		return "no difference"
	}
	return fmt.Sprintf("event %d\n  A: %s\n  B: %s", d.Event, orEnd(d.A), orEnd(d.B))
}

func orEnd(line string) string {
	if line == "" {
		return "(the run has ended)"
	}
	return line
}

func bisect(a, b Options, source *raftRandom) (Divergence, error) {
	first, err := checkpoints(a, source)
	if err != nil {
		return Divergence{}, err
	}
	second, err := checkpoints(b, source)
	if err != nil {
		return Divergence{}, err
	}
	if first.TraceHash == second.TraceHash && first.Events == second.Events {
		return Divergence{}, nil
	}
	same := uint64(sharedPrefix(first.Checkpoints, second.Checkpoints)) * CheckpointEvery
	inA, err := traceInterval(a, same, source)
	if err != nil {
		return Divergence{}, err
	}
	inB, err := traceInterval(b, same, source)
	if err != nil {
		return Divergence{}, err
	}
	for i := range max(len(inA), len(inB)) {
		if x, y := inA.at(i), inB.at(i); x != y {
			return Divergence{Event: same + uint64(i) + 1, A: x.line, B: y.line}, nil
		}
	}
	return Divergence{}, errors.New("bisect: the runs differed at first but not when repeated, so at least one of them is nondeterministic")
}

func checkpoints(o Options, source *raftRandom) (Result, error) {
	o.Sink, o.Log, o.Observe = nil, nil, nil
	return simulate(o, source)
}

// sharedPrefix returns the length of the common prefix of two runs' lists of periodic trace
// hashes. Binary search would work too, but the lists are short.
func sharedPrefix(a, b []uint64) int {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return i
		}
	}
	return min(len(a), len(b))
}

// traced is the description of one event and the trace hash after it.
type traced struct {
	hash uint64
	line string
}

type tracedList []traced

// at returns element i, or the zero value if i is past the end.
func (l tracedList) at(i int) traced {
	if i < len(l) {
		return l[i]
	}
	return traced{}
}

// traceInterval runs the simulation and describes the CheckpointEvery events that follow
// the given event number.
func traceInterval(o Options, from uint64, source *raftRandom) (tracedList, error) {
	var list tracedList
	o.Sink = nil
	if end := from + CheckpointEvery; o.Until.Steps == 0 || o.Until.Steps > end {
		o.Until.Steps = end
	}
	w, err := newWorld(o, source)
	if err != nil {
		return nil, err
	}
	w.observe = func(m history.Moment) {
		if n := w.trace.events; n > from && n <= from+CheckpointEvery {
			list = append(list, traced{w.trace.sum(), m.String()})
		}
	}
	w.runToEnd()
	return list, nil
}
