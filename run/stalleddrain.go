package run

import "pestle/history"

// This file ends a drain that waits for lost messages. A broker may go on counting a backlog that it has
// lost. Silence proves nothing, because a slow broker has its whole bound. So the host reads the topic,
// and the drain ends early only if an acknowledged message is not there.

// stalledAfter is the time without an ack or a delivery after which the host reads the topic.
const stalledAfter = 8 * second

// lossSearch is the state of that read.
type lossSearch struct {
	possible bool // the topic can be read, and its channels are the workload's
	asked    bool
	found    string // the text of the event LossFound, or ""
}

func newLossSearch(c Config) lossSearch {
	return lossSearch{possible: c.RealTime && c.KeepsFinished && !c.Plan.Demands().HasService}
}

// awaitsLostMessages reports whether the drain has stalled, and the topic has lost messages. It then records
// that the remaining channels were not awaited.
func (m *Machine) awaitsLostMessages() bool {
	s := &m.lossSearch
	if !s.possible || !m.drain.producersAreDone() || !m.reached(m.servedAt+stalledAfter) {
		return false
	}
	if !s.asked {
		s.asked = true
		m.do(Effect{Kind: SeekLoss})
	}
	if s.found == "" {
		return false
	}
	m.drain.Rest(func(channel, _ string) {
		m.record(history.Event{Ev: history.Note, What: history.NoteBacklog, Topic: m.plan.Workload.Topic, Channel: channel, Text: s.found})
	})
	return true
}
