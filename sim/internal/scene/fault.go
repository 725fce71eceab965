package scene

import (
	"slices"

	"pestle/faults"
	"pestle/history"
)

const (
	// faultLength is the length of a stall, a cut or an outage. It exceeds every election timeout.
	faultLength = second
	// briefly is a downtime that ends before any election begins.
	briefly = 100 * millisecond
	// repeatAfter lets the copy of a frame arrive after all that the original has caused.
	repeatAfter = millisecond
)

// fault is a fault of a deviation or of the script.
type fault struct {
	kind   faults.Kind // for the history
	ref    int
	effect effect
	source source // for a fault of a whole node, only the field to is set
	until  int64
	frame  string // the frame to repeat
}

// effect is what a fault does while it lasts, or when it ends.
type effect uint8

const (
	stalls effect = iota + 1
	cutsInput
	isolates
	keepsDown
	repeats
)

func (w *World) inject(f fault, length int64) {
	w.injected++
	f.ref, f.until = w.injected, w.now+length
	w.faults = append(w.faults, f)
	w.promises.Delay += length
	w.recordFault(f, history.EdgeEffective)
}

// endFaults ends the faults whose time is up.
func (w *World) endFaults() {
	for {
		i := slices.IndexFunc(w.faults, func(f fault) bool { return f.until <= w.now })
		if i < 0 {
			return
		}
		f := w.faults[i]
		w.faults, w.busyAt = slices.Delete(w.faults, i, i+1), w.now
		w.recordFault(f, history.EdgeEnded)
		w.traceFaultEnd(f)
		switch n := w.node(f.source.to); {
		case f.effect == keepsDown:
			n.start()
		case f.effect == repeats && n.core != nil && !w.isCut(f.source):
			w.push(event{source: f.source, data: f.frame})
		}
	}
}

func (w *World) stall(s source) {
	kind := faults.Jam
	if s.kind >= fromJournal {
		kind = faults.DiskStuck
	}
	w.inject(fault{kind: kind, effect: stalls, source: s}, faultLength)
}

func (w *World) isStalled(s source) bool {
	for i := range w.faults {
		if f := &w.faults[i]; f.effect == stalls && f.source == s {
			return true
		}
	}
	return false
}

// cutOff drops the frames for a node and, with the effect isolates, those from it.
func (w *World) cutOff(n *node, how effect) {
	w.inject(fault{kind: faults.Cut, effect: how, source: source{to: n.id}}, faultLength)
	w.discard(w.isCut)
}

func (w *World) isCut(s source) bool {
	return s.kind == fromPeer && slices.ContainsFunc(w.faults, func(f fault) bool {
		return f.effect == cutsInput && f.source.to == s.to || f.effect == isolates && (f.source.to == s.to || f.source.to == s.from)
	})
}

func (w *World) cutPower(n *node, length int64) {
	n.disk.losePower(false)
	w.takeDown(n, faults.PowerLoss, length)
}

// takeDown ends a node's process, unless it is down already, and restarts it later.
func (w *World) takeDown(n *node, kind faults.Kind, length int64) {
	if n.core != nil {
		w.inject(fault{kind: kind, effect: keepsDown, source: source{to: n.id}}, length)
		n.exit()
	}
}

func (w *World) restartAfterStop(n *node) {
	w.note(Step{Kind: StepScript, At: n.name}, "%s has stopped", n.name)
	w.takeDown(n, faults.Stop, briefly)
}
