package sim

import (
	"bytes"
	"slices"

	"pestle/broker/step"
	"pestle/faults"
	"pestle/history"
	"pestle/workload"
)

// This file lets a long run forget what it no longer needs.

// discardHistories makes the recorder keep only the events that the run itself reads again.
func (w *world) discardHistories() {
	w.record.streams[0].keeps = func(history.Event) bool { return false }
	for _, p := range w.processes {
		if c, ok := p.node.(*client); ok {
			restarts := c.mayRestart()
			w.record.streams[c.stream].keeps = func(e history.Event) bool { return c.keepEvent(e, restarts) }
		}
	}
}

// mayRestart reports whether a fault of the plan ends the client.
func (c *client) mayRestart() bool {
	return slices.ContainsFunc(c.plan.Faults, func(f faults.Fault) bool {
		spec, _ := faults.Find(f.Kind)
		return spec.Ends && f.Target == c.name
	})
}

// keepEvent reports whether a restart of the client, or the epilogue, needs an event. A restart
// compares the history with the state file, of which a producer needs every line. A consumer skips
// the line of each discarded event.
func (c *client) keepEvent(e history.Event, restarts bool) bool {
	switch e.Ev {
	case history.Consume:
		c.forgotten += bytes.IndexByte(c.state[c.forgotten:], '\n') + 1
	case history.Attempt, history.Ack, history.Fail:
		return restarts || e.Defer >= workload.Far
	}
	return e.What == history.NoteStarted
}

// forgetRequest replaces an answered request with a shared one that has only its error code, which
// an admin task may still read.
func (w *world) forgetRequest(id uint64) {
	code := w.requests[id].reply.Code
	i := slices.IndexFunc(w.outcomes, func(r *request) bool { return r.reply.Code == code })
	if i < 0 {
		i, w.outcomes = len(w.outcomes), append(w.outcomes, &request{reply: &step.Reply{Code: code}})
	}
	w.requests[id] = w.outcomes[i]
}
