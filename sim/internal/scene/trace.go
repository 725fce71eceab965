package scene

import (
	"fmt"
	"slices"
	"strings"

	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/history/queue"
)

// Trace describes an execution from the start of its script.
type Trace struct{ Steps []Step }

// Step is one line of a Trace.
type Step struct {
	T    int64    `json:"t"` // ns since the cluster was first started, as in a violation's detail
	Kind StepKind `json:"kind"`
	At   string   `json:"at,omitempty"` // the process that acts or sends
	To   string   `json:"to,omitempty"` // the process that receives
	Text string   `json:"text"`
}

// StepKind classifies a Step.
type StepKind string

// The kinds of steps.
const (
	StepDeviation StepKind = "deviation"
	StepScript    StepKind = "script"
	StepHealed    StepKind = "healed"
	StepRequest   StepKind = "request"
	StepAck       StepKind = "ack"
	StepRefusal   StepKind = "refusal"
	StepDelivery  StepKind = "delivery"
	StepBroker    StepKind = "broker"  // a broker passes a milestone, such as an election
	StepArrival   StepKind = "arrival" // a frame or a command arrives
	StepDisk      StepKind = "disk"
)

// IsDetail reports whether the step is an arrival or a disk operation.
func (s Step) IsDetail() bool { return s.Kind == StepArrival || s.Kind == StepDisk }

// Elapsed returns the present time on the clock of the steps.
func (w *World) Elapsed() int64 { return w.now - firstStart }

func (w *World) note(s Step, format string, args ...any) {
	if w.trace != nil && w.violation == nil {
		s.T, s.Text = w.Elapsed(), fmt.Sprintf(format, args...)
		w.trace.Steps = append(w.trace.Steps, s)
	}
}

func (w *World) traceEvent(e *event) {
	if w.trace == nil || w.ending || e.periodic || e.disk.kind == step.FxWrite {
		return
	}
	s := Step{Kind: StepArrival, At: w.senderOf(e.source), To: nodeName(e.to)}
	if e.kind >= fromJournal {
		s = Step{Kind: StepDisk, At: s.To}
	}
	w.note(s, "%s", w.describe(e))
}

func (w *World) senderOf(s source) string {
	switch s.kind {
	case fromPeer:
		return nodeName(s.from)
	case fromClient:
		return w.conns[s.from-1].name
	case fromCall:
		return operatorName
	}
	return "its disk"
}

func (w *World) describe(e *event) string {
	switch {
	case e.kind == fromPeer:
		return describeFrame(e.data)
	case e.kind == fromCall:
		return w.calls[e.from-1].label
	case e.kind == fromClient && e.data == "":
		return "end of the connection"
	case e.kind == fromClient:
		command, _, _ := strings.Cut(e.data, "\n")
		return command
	}
	name := map[step.EffectKind]string{step.FxSync: "sync", step.FxCreate: "creation", step.FxRecycle: "creation by recycling", step.FxRemove: "removal", step.FxRead: "read"}
	return fmt.Sprintf("%s of journal file %d", name[e.disk.kind], e.disk.file)
}

func describeFrame(data string) string {
	var names []string
	for _, item := range core.DescribeFrame(nil, []byte(data)) {
		if item.Metadata {
			item.Name = "metadata " + item.Name
		}
		if !item.Periodic && !slices.Contains(names, item.Name) {
			names = append(names, item.Name)
		}
	}
	return strings.Join(names, ", ")
}

func (w *World) traceDeviation(d Deviation, e *event) {
	if w.trace == nil {
		return
	}
	text := map[Kind]string{
		delay:      "EVENT waits behind all other pending events",
		stall:      "EVENT is held up for 1 s, with all that follows it",
		drop:       "EVENT is lost",
		duplicate:  "EVENT arrives now, and again 1 ms later",
		cut:        "NODE receives no frames for 1 s, starting with EVENT",
		disconnect: "a connection breaks, and EVENT is lost",
		crash:      "NODE loses power before EVENT",
		outage:     "NODE loses power for 1 s before EVENT",
		kill:       "NODE is killed before EVENT; its unsynced writes stay in the page cache",
		tear:       "NODE loses power before EVENT; half of the last write survives",
		blackout:   "all brokers lose power before EVENT",
	}[d.Kind]
	what := fmt.Sprintf("%q from %s to %s", w.describe(e), w.senderOf(e.source), nodeName(e.to))
	if e.kind >= fromJournal {
		what = "the " + w.describe(e) + " on " + nodeName(e.to)
	}
	w.note(Step{Kind: StepDeviation, At: nodeName(d.Node)}, "Deviation %d: %s", w.deviations, strings.NewReplacer("EVENT", what, "NODE", nodeName(d.Node)).Replace(text))
}

func (w *World) traceFaultEnd(f fault) {
	switch s := (Step{Kind: StepHealed, At: w.node(f.source.to).name}); f.effect {
	case keepsDown:
		w.note(s, "%s restarts", s.At)
	case stalls:
		w.note(s, "the stall between %s and %s ends", s.At, w.senderOf(f.source))
	case cutsInput, isolates:
		w.note(s, "a network fault of %s ends", s.At)
	}
}

func (w *World) traceResult(n *node, client, label string, r queue.Result) {
	switch s := (Step{Kind: StepRefusal, At: n.name, To: client}); {
	case r.Outcome == queue.OK:
		s.Kind = StepAck
		w.note(s, "%s acknowledges %s", n.name, label)
	case r.Code == "" || n.core == nil:
		w.note(Step{Kind: StepRefusal, At: client}, "%s gets no response", label)
	default:
		w.note(s, "%s answers %s with %s", n.name, label, r.Code)
	}
}

func (w *World) tracePoints(n *node, points []step.Point) {
	if w.trace == nil {
		return
	}
	milestones := map[step.Point]string{
		step.PointLeadGained:        "becomes a leader",
		step.PointLeadLost:          "stops leading",
		step.PointTailTruncated:     "truncates its log",
		step.PointSnapshotInstalled: "installs a snapshot",
		step.PointMembersChanged:    "applies a membership change",
		step.PointFileRotated:       "starts a new journal file",
		step.PointBodyMoved:         "moves a message out of its oldest journal file",
		step.PointRecoveryTornTail:  "erases a torn write",
	}
	for i, p := range points {
		if text := milestones[p]; text != "" && slices.Index(points, p) == i {
			w.note(Step{Kind: StepBroker, At: n.name}, "%s %s", n.name, text)
		}
	}
}
