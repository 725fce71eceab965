package checker

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/history"
)

// This file checks the wait with which the harness closes an episode. No fault is active, and each channel
// must deliver the messages that were acked before the wait. A message has its lease, and then the recovery
// bound. That time starts anew whenever its channel delivers another of those messages.
// The same holds while one consumer is frozen, and the others of its channel must take over.

// CauseMessageStranded is the code of drain for a message that missed that deadline, and is not proven lost.
const CauseMessageStranded = "message-stranded"

// strandedEvery is the interval at which a wait that is overdue is checked, in ns.
const strandedEvery = 500_000_000

// stranded holds the state of the wait, and its violations.
type stranded struct {
	run *run

	episode   int    // 0 while there is no wait.
	calm      int64  // End of the last fault before the wait.
	began     int64  // Start of the wait.
	returns   int64  // Time for which a broker may keep a message for a lost consumer.
	frozen    string // The consumer whose pause lasts through the wait, or "".
	moves     []move // By channel.
	nextCheck int64
	isLate    bool // A message has missed its deadline, without any extension.

	found []strandedMessage
	doubt findings // Only its doubt is set.
}

// move is a channel's latest progress with the messages that it owes.
type move struct {
	at   int64
	held *message // The message of that progress, until its consumer answers.
}

type strandedMessage struct {
	Violation
	message *message
	stream  *stream
}

func (p *stranded) note(e *history.Event) {
	switch e.What {
	case history.NoteSettling:
		wait := e.Settling()
		p.episode, p.returns, p.frozen = wait.Episode, wait.Returns, wait.Frozen
		p.calm, p.began = p.run.faults.lastEnded, e.T
		if p.frozen != "" {
			p.calm = e.T
		}
		p.moves = make([]move, len(p.run.streams))
		p.nextCheck = e.T + p.run.cfg.Recovery
	case history.NoteEpisodeEnded:
		if end, _ := e.EpisodeEnd(); end.Unsettled {
			p.check(true)
		}
		p.episode, p.isLate, p.frozen = 0, false, ""
	}
}

// delivered handles a delivery of m on s, before it is recorded.
func (p *stranded) delivered(m *message, s *stream) {
	if p.episode != 0 && p.isOwed(m, s) {
		p.moves[s.index] = move{at: p.run.now, held: m}
	}
}

// answered handles a consumer's finish or requeue of m on s.
func (p *stranded) answered(m *message, s *stream) {
	if p.episode != 0 && p.moves[s.index].held == m {
		p.moves[s.index] = move{at: p.run.now}
	}
}

// owedFrom returns the time from which nothing keeps s from delivering m. A consumer may be busy with a
// message for a whole lease.
func (p *stranded) owedFrom(m *message, s *stream) int64 {
	last := p.moves[s.index]
	if last.held != nil {
		last.at += p.run.lease()
	}
	return max(p.began, p.calm+p.returns, last.at, s.worksUntil, p.run.dueOn(m, s))
}

// watch checks a wait that has lasted beyond the earliest deadline.
func (p *stranded) watch() {
	if p.frozen != "" && p.run.faults.active == 0 { // the consumer goes on, and would hide what it has kept
		p.check(true)
		p.frozen = ""
	}
	isCalm := p.run.faults.active == 0 || p.frozen != "" && p.run.faults.active == 1
	if p.episode != 0 && p.run.now >= p.nextCheck && isCalm {
		p.nextCheck = p.run.now + strandedEvery
		p.check(false)
	}
}

// isOwed reports whether m was acked before the wait, and s has not had it since the last fault.
func (p *stranded) isOwed(m *message, s *stream) bool {
	isAcked := m.acked > 0 && m.ackedAt <= p.began
	return isAcked && m.topic == s.topic && m.arrivals[s.slot].expected() && m.lastDeliveredAt(s.index) < p.calm
}

// check reports the messages that have missed their deadline. If the wait ends, a deadline whose extension
// has not passed rules out a pass.
func (p *stranded) check(ends bool) {
	if _, mayPause := p.run.cfg.Unpromised[ConsumerProgress]; mayPause || p.run.cfg.Recovery <= 0 || p.run.lostLines > 0 {
		return
	}
	for _, s := range p.run.streams {
		if s.absent || s.paused || s.gone || s.ephemeral {
			continue
		}
		for m := p.run.waiting.first; m != nil && m.ackedAt <= p.began; m = m.next {
			if p.isOwed(m, s) && !m.arrivals[s.slot].stranded {
				p.checkMessage(m, s, ends)
			}
		}
	}
}

func (p *stranded) checkMessage(m *message, s *stream, ends bool) {
	d := p.run.deliveryBy(s, p.owedFrom(m, s))
	if p.run.now <= d.plain() || p.run.expired(m, s, p.run.now) || p.run.mayHaveReachedLimit(m, s) {
		return
	}
	p.isLate = true
	due, by := p.run.due(d)
	what := "was not delivered"
	if m.arrivals[s.slot].consumed {
		what = "was not finished, and not delivered again"
	}
	calm := "no fault was active"
	if p.frozen != "" {
		calm = "the only fault was the pause of " + p.frozen
	}
	v := Violation{ID: m.String(), Channel: s.channel, T: due, Code: CauseMessageStranded, Detail: fmt.Sprintf(
		"%s is lost or stranded after episode %d: it was acked at %s, and %s on %s by %s, although %s since %s",
		m, p.episode, p.run.at(m.ackedAt), what, s, p.run.at(due), calm, p.run.at(p.calm))}
	isOverdue := p.run.now > due+starvationLag || p.run.cfg.Exact && p.run.now > due
	switch {
	case isOverdue && p.run.lackedCPU(d, p.run.now-starvationLag):
		p.run.doubtForCPU(&p.doubt, v)
	case isOverdue:
		m.arrivals[s.slot].stranded = true
		p.found = append(p.found, strandedMessage{v, m, s})
	case ends:
		p.run.addDoubt(&p.doubt, v, by)
	}
}

// Owes reports whether a message that the harness waits for after an episode is late, and nothing can
// have removed it. Only a busy machine may still excuse that.
func (c *Checker) Owes() bool { return c.drain.stranded.isLate }

// first returns the first violation, if there is one.
func (p *stranded) first() []Violation {
	if len(p.found) == 0 {
		return nil
	}
	return []Violation{p.found[0].Violation}
}

// addTo puts the violations before those of the drain. A message that has turned out to be lost
// violates only no-data-loss.
func (p *stranded) addTo(later findings, loss *noDataLoss) findings {
	later.doubt = cmp.Or(later.doubt, p.doubt.doubt)
	if len(p.found) == 0 {
		return later
	}
	losing := slices.DeleteFunc(slices.Clone(p.run.streams), func(s *stream) bool { return !loss.hasLost(s) })
	all := later
	all.list, all.unlisted, all.total = nil, nil, 0
	for _, x := range p.found {
		if !slices.Contains(losing, x.stream) || !x.message.arrivals[x.stream.slot].expected() {
			all.add(x.Violation)
		}
	}
	for _, v := range slices.Concat(later.list, later.unlisted) {
		all.keep(v)
	}
	all.total += later.total
	return all
}
