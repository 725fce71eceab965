package scene

import (
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/checker"
	"pestle/history"
	"pestle/history/queue"
)

// recorder holds what the clients saw and which faults took effect.
type recorder struct {
	history    []history.Event `rewind:"shallow"`
	historySum hash
	recordedAt int64 // time of the last event

	requests, subscriptions, injected int
}

func (w *World) recordEvent(e history.Event) {
	w.recordedAt = max(w.recordedAt+1, w.now) // the model orders events by their times
	e.Seq, e.T, e.Src = uint64(len(w.history)+1), w.recordedAt, "harness"
	w.history = append(w.history, e)
	w.historySum = w.historySum.add(e.T, int64(e.Ref))
	for _, field := range [...]string{e.What, e.Topic, e.Channel, e.Target, e.Edge, e.ID, e.Pos, e.Consumer, e.Text} {
		w.historySum = hashBytes(w.historySum, field)
	}
}

func (w *World) record(r queue.Record) { w.recordEvent(queue.Encode(r)) }

func (w *World) recordLevel() {
	w.record(&queue.Level{Least: int(state.MaxLevel), Most: int(state.MaxLevel)})
}

// recordRequest records a request to a node, and returns its number.
func (w *World) recordRequest(n *node, r queue.Request) int {
	w.requests++
	r.N, r.Broker, r.Process = w.requests, n.name, queue.Clients
	w.record(&r)
	return r.N
}

// failureOf returns the result of a request that got an error code.
func failureOf(code nsq.Code) queue.Result {
	if code.Info().Unknown {
		return queue.Result{Outcome: queue.Unknown, Code: string(code)}
	}
	return queue.Result{Outcome: queue.Refused, Code: string(code)}
}

func (w *World) recordLeaderChange(n *node) {
	if w.began != 0 {
		w.recordEvent(history.Event{Ev: history.Note, What: history.NoteLeaderChanged, Target: n.name})
	}
}

func (w *World) recordFault(f fault, edge string) {
	target := w.node(f.source.to).name
	if f.source.kind == fromClient || f.source.kind == fromCall {
		target = queue.Clients
	}
	if f.effect != repeats { // a duplicate frame excuses nothing
		w.recordEvent(history.Event{Ev: history.Fault, What: string(f.kind), Target: target, Edge: edge, Ref: f.ref})
	}
}

// verdict is the checker's result for a history.
type verdict struct {
	violation *Violation
	err       error
}

func (w *World) checkHistory() error {
	v := w.shared.verdicts.get(w.historySum, func() verdict {
		all, err := check(w.history)
		for _, p := range all.Properties {
			if len(p.Violations) > 0 {
				return verdict{violation: &Violation{p.Slug, p.Violations[0].Code, p.Violations[0].Detail}}
			}
		}
		return verdict{err: err}
	})
	w.violation = v.violation
	return v.err
}

func check(events []history.Event) (checker.Verdict, error) {
	c := checker.New(checker.Config{Exact: true, MaxTries: 1})
	for i := range events {
		if err := c.Observe(&events[i]); err != nil {
			return checker.Verdict{}, err
		}
	}
	return c.Verdict(), nil
}
