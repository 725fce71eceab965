package checker

import (
	"cmp"

	"pestle/history"
)

// administration: the target does what operators ask for, and goes on doing it.
//
// A paused channel delivers nothing, and a paused topic nothing that was sent
// since. What a channel held when it was emptied, or deleted, does not come to it
// again. An ephemeral channel goes with its last consumer: what is sent before the next one
// comes is for nobody. That has to outlast every end of a broker. Only a network, or somebody who
// did nothing for a while, can have had a delivery on its way for long.
//
// The notes are written when the target has confirmed it, and so the end of a pause
// is known a little late.
type administration struct {
	*run
	findings
	pending []disobedience
	paused  int64 // pauses
	emptied int64 // channels emptied or deleted
}

// disobedience is a delivery by a channel that was paused, unless it turns out that
// the pause was over.
type disobedience struct {
	until  int64
	pause  *int64 // when it began, plus 1
	began  int64  // likewise
	breach Violation
}

// operated notes a pause of a topic or channel, or its end.
func (p *administration) operated(pausedAt *int64, e *history.Event) {
	switch e.What {
	case history.NotePaused:
		p.paused++
		*pausedAt = cmp.Or(*pausedAt, e.T+1) // a second pause changes nothing
	case history.NoteResumed, history.NoteDeleted:
		*pausedAt = 0
	}
}

func (p *administration) consumed(m *message, s *stream, by *consumer, conn *connection, e *history.Event) {
	suspect := func(pause *int64, what string) {
		p.pending = append(p.pending, disobedience{e.T + noticeLag, pause, *pause, breach(e, causeDeliveredWhilePaused,
			"%s was delivered to %s on %s at %s, and %s since %s", e.ID, e.Src, s, p.at(e.T), what, p.at(*pause-1))})
	}
	switch {
	case s.pausedAt > 0 && p.fresh(s.pausedAt, by, conn, e):
		suspect(&s.pausedAt, "the channel had been paused")
	case s.topic.pausedAt > 0 && m.firstAttempt() >= s.topic.pausedAt && p.fresh(s.topic.pausedAt, by, conn, e):
		suspect(&s.topic.pausedAt, "the topic had been paused, before it was sent,")
	case m.firstAttempt() > s.unheard[0] && m.ackedWhole(s.unheard[1]) &&
		!p.disturbed(s, conn, s.unheard[0]-failoverLag, anything&^(lost|resting)):
		p.add(breach(e, causeDeliveredWithoutChannel,
			"%s, sent at %s, was delivered on %s at %s, which is ephemeral and had no consumer from %s to %s",
			e.ID, p.at(m.firstAttempt()), s, p.at(e.T), p.at(s.unheard[0]), p.at(s.unheard[1])))
	case s.emptiedAt > 0 && m.ackedWhole(s.emptiedAt-noticeLag) && p.fresh(s.emptiedAt, by, conn, e):
		p.add(breach(e, causeDiscardedMessageDelivered,
			"%s, which was acked before, was delivered to %s on %s at %s, although all that it held was thrown away at %s",
			e.ID, e.Src, s, p.at(e.T), p.at(s.emptiedAt-1)))
	}
}

// fresh reports that what was delivered cannot have been on its way since a time.
func (p *administration) fresh(since int64, by *consumer, conn *connection, e *history.Event) bool {
	before := since - failoverLag
	return e.T > since+noticeLag && !by.since(before, severed|stalled) && !by.links.since(conn.broker, before, severed) &&
		!p.troubles.since(conn.broker, before, severed|stalled) && !p.troubles.since(anyBroker, p.origin, harmed)
}

// passed judges the deliveries whose pause cannot turn out to have been over.
func (p *administration) passed() {
	n := 0
	for ; n < len(p.pending) && p.now > p.pending[n].until; n++ {
		p.pending[n].judge(&p.findings)
	}
	p.pending = p.pending[n:]
}

func (d disobedience) judge(found *findings) {
	if *d.pause == d.began {
		found.add(d.breach)
	}
}

func (p *administration) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{"pauses": p.paused, "channels-discarded": p.emptied}}
	for _, d := range p.pending {
		d.judge(&j.findings)
	}
	switch {
	case p.paused+p.emptied > 0:
	case p.now == 0:
		j.missing = append(j.missing, "nothing was seen at all")
	default:
		j.blind = "nobody paused, emptied or deleted anything"
	}
	return j
}
