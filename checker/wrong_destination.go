package checker

import "pestle/history"

// wrongDestination: a message is only seen in the partition that it was sent to.
//
// That is the one which the acks of its tries name. A message of several tries may
// have copies in several partitions, if its client chose another one: it is judged
// only when all its tries were answered, and named one partition. Messages that
// turn up in another topic are phantoms there.
type wrongDestination struct {
	*run
	findings
	judged int64
}

// acked notes where an ack says that m is.
func (p *wrongDestination) acked(m *message, place place, e *history.Event) {
	if m.sentTo != nil && m.sentTo != place.log {
		m.scattered = true
	}
	m.sentTo = place.log
	p.judgeMessage(m, e)
}

// consumed notes where m was consumed.
func (p *wrongDestination) consumed(m *message, place place, e *history.Event) {
	if m.seenIn == nil || m.seenIn == m.sentTo {
		m.seenIn = place.log
	}
	p.judgeMessage(m, e)
}

func (p *wrongDestination) judgeMessage(m *message, e *history.Event) {
	if m.sentTo == nil || m.seenIn == nil || m.scattered || m.acked+m.failed < len(m.tries) {
		return
	}
	p.judged++
	if m.seenIn != m.sentTo {
		m.scattered = true // once is enough
		p.add(breach(e, causeWrongPartition,
			"%s was consumed from partition %s of %s, but was acked in partition %s, as was known at %s", e.ID, m.seenIn.name, m.topic.name, m.sentTo.name, p.at(e.T)))
	}
}

func (p *wrongDestination) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{"partitions-compared": p.judged}}
	if p.judged == 0 {
		p.unseen(&j, noPositions)
	}
	return j
}
