package workload

import (
	"slices"

	"pestle/history"
)

// This file decides when a producer starts its messages.

const (
	// forever is a time that is never reached.
	forever = int64(1<<63 - 1)
	// mostMadeUp is how far a producer may be behind its schedule and still make up for it, in ns.
	mostMadeUp = 1_000_000_000
)

// start says how the first attempt of a message relates to its producer's rate. The fields are those
// of history.Event.
type start struct {
	late    int64
	missed  int
	isExtra bool
}

func (s start) describe(attempt *history.Event) {
	attempt.Late, attempt.Missed = s.late, s.missed
	if s.isExtra {
		attempt.What = history.AttemptExtra
	}
}

// trackRoom records the state in which the producer has been since its previous event.
func (p *Producer) trackRoom(now int64) {
	if p.mayStartOnSchedule() {
		p.roomUntil = now
	}
	isExtra := func(m *outgoing) bool { return m.start.isExtra }
	if p.holding || p.pace.probesFrom > 0 || p.extra.kind != 0 && slices.ContainsFunc(p.open, isExtra) {
		p.heldUntil = now
	}
}

// startDue starts the messages whose time has come. After a wait of a whole interval for room, it
// starts one and skips the others: a burst would hit a target that is already too slow.
func (p *Producer) startDue(now int64, fx *Effects) {
	for p.nextStart <= now && p.mayStartOnSchedule() {
		behind := now - p.nextStart
		how := start{late: min(behind, now-p.heldUntil), isExtra: p.extra.left > 0}
		makesUp := now-p.roomUntil < p.cfg.Interval && behind <= mostMadeUp
		if makesUp || behind < p.cfg.Interval {
			p.nextStart += p.cfg.Interval
		} else {
			p.nextStart, how.missed = now+p.cfg.Interval, int(how.late/p.cfg.Interval)
		}
		p.roomUntil = now
		p.startNext(now, how, fx)
		p.scheduleNext()
	}
}

// following returns the smallest counter in r that is greater than counter, or false if
// there is none. A nil r contains every counter.
func (r Ranges) following(counter uint64) (uint64, bool) {
	next := counter + 1
	if r == nil {
		return next, true
	}
	i, found := r.find(next)
	switch {
	case found:
		return next, true
	case i < len(r):
		return r[i][0], true
	}
	return 0, false
}

// scheduleNext adjusts the next message's number and send time. It skips the messages that
// the plan excludes, and postpones a send that falls within a requested pause.
func (p *Producer) scheduleNext() {
	p.skipExcluded()
	if p.nextStart != forever {
		p.nextStart = p.silent.adjustStart(p.nextStart, p.number == 1)
	}
}

// silence is a period in which producers start no messages, except for a single one at its
// midpoint. It exposes targets that leave work undone until later traffic triggers it.
type silence struct{ from, until int64 }

// adjustStart returns the send time for a message due at t. A send that falls within the
// pause moves to its end. If the flag is set, this producer is the one that sends at the
// pause's midpoint.
func (s silence) adjustStart(t int64, alone bool) int64 {
	middle := s.from + (s.until-s.from)/2
	switch {
	case t >= s.until:
		return t
	case alone && t <= middle:
		return middle
	}
	return s.until
}

// skipExcluded skips the messages that the plan excludes for this producer. Each still
// takes up one send interval, so the others keep their numbers and send times.
func (p *Producer) skipExcluded() {
	next, ok := p.cfg.Only.following(p.highest)
	if !ok {
		p.nextStart = forever
		return
	}
	turns := next - p.highest - 1
	if turns > uint64((forever-p.nextStart)/p.cfg.Interval) {
		p.nextStart = forever
		return
	}
	p.nextStart += int64(turns) * p.cfg.Interval
	p.highest = next - 1
}

// mayStartOnSchedule reports whether the producer starts its next message when that is due.
func (p *Producer) mayStartOnSchedule() bool {
	if p.phase != producing || p.cfg.OnRequest || p.holding {
		return false
	}
	return len(p.open) < p.mostPending() || p.pendingPublishes() < p.mostPending()
}
