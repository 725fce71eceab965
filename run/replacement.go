package run

import (
	"pestle/faults"
	"pestle/history"
)

// This file tells when a leader under a fault has been replaced.

// healthyAcks counts the acks that producers get from brokers under no fault. Some systems name no leader
// during a partition, and then only those acks show that the others have elected one.
type healthyAcks struct {
	brokerOf map[string]string // by producer, the broker of its latest connection, if the history names one
	count    int64
}

func (m *Machine) countHealthyAcks(e *history.Event) {
	h := &m.episodes.healthyAcks
	switch {
	case e.Ev == history.Note && e.What == history.NoteConnected:
		if h.brokerOf == nil {
			h.brokerOf = map[string]string{}
		}
		h.brokerOf[e.Src] = e.Target
	case e.Ev == history.Ack && m.isHealthy(h.brokerOf[e.Src]):
		h.count++
	}
}

// isReplaced reports whether a broker under no fault has led and served since a wait began. In a repair, it need
// not serve: the next fault is to meet a leader that is new, and all producers may be stuck at the former one.
func (m *Machine) isReplaced(w *wait) bool {
	if m.episodes.messages.Acks() == w.acks && !m.episodes.current.repair.isUnderWay {
		return false
	}
	m.pollSoon()
	return m.isHealthy(m.episodes.leader) || m.episodes.healthyAcks.count > w.healthyAcks+faults.FarBehind
}

func (m *Machine) isHealthy(broker string) bool {
	p := m.process(broker)
	return p != nil && !m.underFault(p)
}
