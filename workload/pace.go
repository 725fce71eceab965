package workload

import "pestle/history"

// This file has the ways in which an episode changes a producer's retries.

const (
	// mostPostponed bounds the messages whose retry one EvPostpone keeps back.
	mostPostponed = 8
	// longestPostponement is the time after which such a retry is made without EvResume, in ns. It
	// outlasts a slow repair, although some brokers remember an ID for less.
	longestPostponement = 50_000_000_000
)

// pace is the state of those changes.
type pace struct {
	toPostpone int   // number of further retries to keep back
	probesFrom int64 // time of the EvProbe that is in force, or 0
}

// changePace handles EvPostpone, EvResume and EvProbe.
func (p *Producer) changePace(now int64, kind EventKind) {
	switch kind {
	case EvPostpone:
		p.pace.toPostpone = mostPostponed
	case EvProbe:
		p.pace.probesFrom = now
	default:
		p.resumeRetries(now)
	}
}

func (p *Producer) resumeRetries(now int64) {
	p.pace.toPostpone = 0
	for _, m := range p.open {
		if m.postponed {
			m.retryAt = now
		}
	}
}

// scheduleRetry sets the time of a message's next attempt, after one with the given outcome.
func (p *Producer) scheduleRetry(now int64, m *outgoing, outcome EventKind, fx *Effects) {
	m.retryAt = now + p.retryPause(m.try)
	if outcome == EvUnknown && p.pace.toPostpone > 0 {
		p.pace.toPostpone--
		m.postponed = true
		m.retryAt = max(m.retryAt, now+longestPostponement)
		p.recorder.note(now, history.NotePostponed, history.Event{ID: m.id.String(), Try: m.try, Topic: p.cfg.Topic}, fx)
	}
}

// mostPending returns the number of unresolved publishes at which the producer starts no more.
func (p *Producer) mostPending() int {
	if p.pace.probesFrom > 0 {
		return 1
	}
	return p.cfg.Pending
}
