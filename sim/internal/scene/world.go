package scene

import (
	"slices"

	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/sim/internal/promise"
	"pestle/sim/invariant"
)

const (
	millisecond = step.Millisecond
	second      = 1000 * millisecond

	firstStart = second // not 0, which many fields use for "never"
	wallOrigin = 1_700_000_000 * second
	// restWithin is how long the cluster may take to finish a part of a scene.
	restWithin = 30 * second
	// maxInstantEvents ends an endless exchange, which would never reach a time limit.
	maxInstantEvents = 3000
)

// Shared holds the buffers and caches that executions share. The zero value is ready to use.
type Shared struct {
	timeout   byte // ticks that the stepping node adds to the shortest election timeout
	fx        step.Effects
	items     []core.FrameItem
	recovered cache[recovered]
	verdicts  cache[verdict]
}

// Read supplies the Raft library with its election timeouts; see package chance.
func (s *Shared) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = s.timeout
	}
	return len(p), nil
}

// World is one execution of a scene.
type World struct {
	scene  *Scene  `rewind:"shallow"`
	shared *Shared `rewind:"shallow"`

	now      int64
	began    int64 // when the script began; 0 during the setup
	deadline int64 // when the cluster must be at rest
	busyAt   int64 // when something last happened that an idle cluster does not do
	instant  int   // events since the clock last advanced

	nodes   []*node // by ID - 1
	pending []event // oldest first
	next    int     // index in pending of the event at the choice point
	faults  []fault // those that are active
	cue     int     // index of the script's next cue
	ending  bool    // the script is over, and the channels are being drained

	choices    int // choice points so far
	deviations int

	clients
	recorder
	watch     *invariant.Watch
	promises  *promise.Tracker
	violation *Violation
	trace     *Trace // nil unless the execution is traced
}

// source is a first-in, first-out queue of events for one node.
type source struct {
	kind sourceKind
	from int // the sending node of a link, or the number of a connection or call
	to   int
}

type sourceKind uint8

const (
	fromPeer sourceKind = iota + 1
	fromClient
	fromCall
	fromJournal   // writes and syncs
	fromDirectory // creations and removals of files
	fromReader
)

// event is an input that is on its way to a node.
type event struct {
	source
	data     string
	disk     operation
	periodic bool // an idle cluster has this event too, so it is no choice point
	sum      hash
}

// New sets a scene up and starts its script. If trace is not nil, the steps are added to it.
func New(s *Scene, shared *Shared, trace *Trace) (w *World) {
	w = &World{scene: s, shared: shared, now: firstStart, watch: invariant.New(), promises: promise.New(0)}
	defer w.recoverPanic()
	w.recordLevel()
	for range initialNodes {
		w.addNode()
	}
	w.settle()
	for _, do := range s.setup {
		if w.violation == nil {
			do(w)
			w.settle()
		}
	}
	w.began, w.deadline, w.trace = w.now, w.now+restWithin, trace
	return w
}

// Next runs to the next choice point. It returns false at a violation, and when the script is
// over and the cluster is at rest.
func (w *World) Next() bool {
	defer w.recoverPanic()
	for w.violation == nil {
		w.next = slices.IndexFunc(w.pending, func(e event) bool { return !w.isStalled(e.source) })
		switch {
		case w.instant > maxInstantEvents:
			w.fail(comesToRest, "the brokers exchange frames without end")
		case w.next >= 0:
			if e := &w.pending[w.next]; !e.periodic && e.disk.kind != step.FxWrite {
				w.choices++
				return true
			}
			w.Proceed()
		case w.followScript() || w.resumeClients():
			w.busyAt = w.now
		case w.unrest() == "":
			return false
		case w.now >= w.deadline:
			w.fail(comesToRest, "after %d s, %s", restWithin/second, w.unrest())
		default:
			w.advanceClock()
		}
	}
	return false
}

// Choice returns the number of the current choice point, from 1.
func (w *World) Choice() int { return w.choices }

// Restorable reports whether package rewind sees all state. While the core works on an HTTP request
// or waits for a disk read, it may have state that only a callback refers to.
func (w *World) Restorable() bool {
	return !slices.ContainsFunc(w.calls, func(c *call) bool { return c.node != nil }) &&
		!slices.ContainsFunc(w.pending, func(e event) bool { return e.kind == fromReader })
}

// Proceed runs the event at the choice point.
func (w *World) Proceed() {
	defer w.recoverPanic()
	e := w.pending[w.next]
	w.pending = slices.Delete(w.pending, w.next, w.next+1)
	if w.instant++; !e.periodic {
		w.busyAt = w.now
	}
	w.traceEvent(&e)
	switch n := w.node(e.to); e.kind {
	case fromPeer:
		n.step(step.Event{Kind: step.EvTold, Data: []byte(e.data)})
	case fromClient:
		w.conns[e.from-1].arrive(e.data)
	case fromCall:
		w.calls[e.from-1].arrive()
	default:
		if result := n.disk.perform(e.disk, e.data); result.Kind != 0 {
			n.step(result)
		}
	}
}

// settle follows the default schedule until the cluster is at rest.
func (w *World) settle() {
	for w.deadline = w.now + restWithin; w.Next(); w.choices-- {
		w.Proceed()
	}
}

func (w *World) push(e event) {
	e.sum = hashBytes(e.source.hash(), e.data).add(int64(e.disk.kind), int64(e.disk.token), int64(e.disk.file), e.disk.offset)
	w.pending = append(w.pending, e)
}

func (w *World) discard(matches func(source) bool) {
	w.pending = slices.DeleteFunc(w.pending, func(e event) bool { return matches(e.source) })
}

// followScript performs the next cue if it is due, and reports whether it was.
func (w *World) followScript() bool {
	if w.began == 0 || w.cue == len(w.scene.script) {
		return false
	}
	c := w.scene.script[w.cue]
	if c.when != nil && !c.when(w) {
		return false
	}
	w.cue++
	c.do(w)
	return true
}

// advanceClock moves to the next timer or end of a fault.
func (w *World) advanceClock() {
	next := w.deadline
	for _, f := range w.faults {
		next = min(next, f.until)
	}
	for _, n := range w.nodes {
		if due, ok := n.nextDeadline(); ok {
			next = min(next, due)
		}
	}
	if w.instant++; next > w.now {
		w.now, w.instant = next, 0
	}
	w.endFaults()
	for _, n := range w.nodes {
		if due, ok := n.nextDeadline(); ok && due <= w.now {
			n.step(step.Event{Kind: step.EvTimer})
		}
	}
}
