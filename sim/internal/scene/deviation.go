package scene

import (
	"slices"

	"pestle/broker/step"
	"pestle/faults"
)

// Kind is a kind of deviation. Its values appear in saved schedules. Each link, disk queue and client
// connection is a first-in, first-out source of events.
type Kind string

const (
	delay      Kind = "delay"      // The events of the source go behind all other pending events.
	stall      Kind = "stall"      // The source stands still for 1 s, which exceeds every election timeout.
	drop       Kind = "drop"       // The frame is lost.
	duplicate  Kind = "duplicate"  // The frame arrives now, and again 1 ms later.
	cut        Kind = "cut"        // The node receives no frames for 1 s, but can send.
	disconnect Kind = "disconnect" // The client's connection breaks, and its command is lost.
	crash      Kind = "crash"      // The node, or the frame's sender, loses power and restarts at once.
	outage     Kind = "outage"     // Like crash, with a restart after 1 s.
	kill       Kind = "kill"       // At a sync, the process restarts. A later power loss still erases its unsynced writes.
	tear       Kind = "tear"       // At a sync, the node loses power, and the first half of its last write survives.
	blackout   Kind = "blackout"   // At a sync, all nodes lose power and restart at once.
)

// Kinds returns all kinds of deviation.
func Kinds() []Kind {
	return []Kind{delay, stall, drop, duplicate, cut, disconnect, crash, outage, kill, tear, blackout}
}

// Deviation is one departure from the default schedule.
type Deviation struct {
	Choice int // number of the choice point
	Kind   Kind
	Node   int // the node that fails, or else the one that the event is for
}

// Deviations returns what may happen at the choice point instead of its event.
func (w *World) Deviations() (list []Deviation) {
	e := &w.pending[w.next]
	add := func(node int, kinds ...Kind) {
		for _, kind := range kinds {
			list = append(list, Deviation{w.choices, kind, node})
		}
	}
	if slices.ContainsFunc(w.pending, func(o event) bool { return o.source != e.source && !w.isStalled(o.source) }) {
		add(e.to, delay)
	}
	add(e.to, stall, crash, outage)
	switch e.kind {
	case fromPeer:
		add(e.to, drop, duplicate, cut)
		add(e.from, crash, outage)
	case fromClient:
		add(e.to, disconnect)
	case fromJournal:
		add(e.to, kill, tear, blackout)
	}
	return list
}

// Deviate applies one of the choice point's Deviations.
func (w *World) Deviate(d Deviation) {
	defer w.recoverPanic()
	e, n := w.pending[w.next], w.node(d.Node)
	w.deviations++
	w.busyAt, w.deadline = w.now, w.now+restWithin
	w.traceDeviation(d, &e)
	switch d.Kind {
	case delay:
		delayed := slices.DeleteFunc(slices.Clone(w.pending), func(o event) bool { return o.source != e.source })
		w.discard(func(s source) bool { return s == e.source })
		w.pending = append(w.pending, delayed...)
	case stall:
		w.stall(e.source)
	case drop:
		w.pending = slices.Delete(w.pending, w.next, w.next+1)
		w.inject(fault{kind: faults.Loss, source: e.source}, 0)
	case duplicate:
		w.inject(fault{kind: faults.Duplicate, effect: repeats, source: e.source, frame: e.data}, repeatAfter)
		w.Proceed()
	case cut:
		w.cutOff(n, cutsInput)
	case disconnect:
		w.inject(fault{kind: faults.Reset, source: e.source}, 0)
		w.conns[e.from-1].lose()
		n.step(step.Event{Kind: step.EvClosed, Conn: step.ConnID(e.from)})
	case crash, tear:
		n.disk.losePower(d.Kind == tear)
		w.takeDown(n, faults.PowerLoss, 0)
	case outage:
		w.cutPower(n, faultLength)
	case kill:
		w.takeDown(n, faults.Kill, 0)
	case blackout:
		for _, n := range w.nodes {
			w.cutPower(n, 0)
		}
	}
	w.endFaults()
}
