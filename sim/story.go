package sim

import "pestle/history"

// Story builds the timeline of one message: its path through client, network, journal and
// delivery, along with process starts, exits and faults. Call its Observe method with every
// event from Options.Observe.
type Story struct {
	id       string
	position string                 // the message's partition and offset; known once it is delivered
	writing  map[string]pendingSync // keyed by each process that has written the message but not synced it
	sent     map[transfer]uint64    // number of the event that started each transfer
	Moments  []history.Moment
}

// pendingSync is the first sync that a process requested after it wrote the message.
type pendingSync struct {
	requested bool
	token     uint64
}

// transfer is the key that matches arriving data with the event that sent it. The zero
// value is used for a producer's publish, whose connection is not known yet.
type transfer struct {
	conn uint64

	// The remaining fields identify a message between brokers.
	to       string
	size     int
	messages string
}

// NewStory returns an empty timeline for the message id. If id is empty, the timeline
// collects only process and fault events.
func NewStory(id string) *Story {
	return &Story{id: id, writing: map[string]pendingSync{}, sent: map[transfer]uint64{}}
}

// Observe adds m to the timeline if it is relevant, and reports whether it was.
func (s *Story) Observe(m history.Moment) bool {
	if !s.belongs(m) {
		return false
	}
	s.linkToSender(&m)
	s.Moments = append(s.Moments, m)
	return true
}

func (s *Story) belongs(m history.Moment) bool {
	involved := s.id != "" && m.Involves(s.id)
	pending, writing := s.writing[m.Who]
	switch m.Code {
	case history.MomentProcessEnded:
		delete(s.writing, m.Who)
		return true
	case history.MomentProcessStarted, history.MomentFaultEffective, history.MomentFaultEnded,
		history.MomentLeaderElected, history.MomentInvariantBroken, history.MomentChannelLost:
		return true
	case history.MomentDelivered:
		if involved {
			s.position = m.Position
		}
	case history.MomentWriteRequested:
		if involved {
			s.writing[m.Who] = pendingSync{}
		}
	case history.MomentSyncRequested:
		if writing && !pending.requested {
			s.writing[m.Who] = pendingSync{requested: true, token: m.Token}
			return true
		}
	case history.MomentDiskSynced:
		return writing
	case history.MomentSyncFinished:
		if pending.requested && pending.token == m.Token {
			delete(s.writing, m.Who)
			return true
		}
	}
	return involved || s.position != "" && m.Position == s.position
}

// linkToSender records m if it is a send. If it is an arrival, linkToSender sets m.From to
// the matching send.
func (s *Story) linkToSender(m *history.Moment) {
	switch m.Code {
	case history.MomentPeerSent:
		s.sent[transfer{to: m.Peer, size: m.Size, messages: m.Messages}] = m.Event
	case history.MomentPeerReceived:
		m.From = s.sent[transfer{to: m.Who, size: m.Size, messages: m.Messages}]
	case history.MomentDataSent:
		s.sent[transfer{conn: m.Conn}] = m.Event
	case history.MomentPublishSent:
		s.sent[transfer{}] = m.Event
	case history.MomentDataReceived:
		key := transfer{conn: m.Conn}
		if _, ok := s.sent[key]; !ok {
			key = transfer{}
		}
		m.From = s.sent[key]
		delete(s.sent, key)
	}
}
