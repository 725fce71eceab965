package checker

import (
	"fmt"
	"slices"

	"pestle/history"
)

// consumerProgress: waiting messages are delivered.
//
// Judged for each quiet window and each stream, over the messages that were
// first attempted and acked inside the window. Each must be consumed within
// the recovery bound after its ack or, if older messages were still being
// consumed then, after the last of those: an honest backlog goes first. A
// message whose bound ends after the window is not judged, nor is a deferred
// one, which is not waiting.
//
// Where that backlog outlasts the window, so that no bound ends in it, the
// count of consumed messages must instead rise in each quarter of the window,
// by partition. Left out are quarters that end before the recovery bound after
// the window's start, for the stream may still be recovering, and those after
// the last older message, for there may be nothing left to consume.
//
// A message that was delivered before the window and comes again in it is
// backlog once; one that comes over and over holds nobody up. A second in which
// the machine stood still is a second more for everything. A channel that was
// paused in the window, or whose consumers had not started before it, is not judged, nor
// is a message until which the consumers were at work all the time.
//
// A target that promises to be available is held to more, whatever the harness announces:
// while all that is wrong is that a minority of the brokers does nothing, and messages are
// acked, a channel whose consumers are well gets something within the bound, or when their
// leases have run out.
type consumerProgress struct {
	*run
	findings
	windows int64
	each    []windowStream // by stream
}

// windowStream is one stream in the open window, and its windows so far.
type windowStream struct {
	partitions []windowPartition
	late       []lateArrival // judged when it is known how long the backlog lasted
	inTime     int64         // messages of this window
	messages   int64         // messages of all windows that were consumed in time
	judged     int64         // windows that gave exposure
	backlogs   int64         // those of them that a backlog outlasted
	paused     bool          // in the open window
	work       int64         // in it, for how long the consumers held what they have finished, in all
	there      bool          // it existed in some window

	owed  int64 // when the first message was acked since the last one came, in a window or not; 0: none was
	stood int64 // standstill before that
}

// windowPartition is what one partition of a stream did in the open window.
type windowPartition struct {
	lastOld    int64 // last consume of a message that had waited since before the window; 0: none
	lastWaited int64 // last first consume of such a message: until then there was a backlog
	last       int64 // last consume that got on; the window's start before the first
	gaps       [4]gap
}

// gap is a stretch between two consumes. Only the four longest of a window can
// span a quarter of it, so that no more need to be kept.
type gap struct{ from, to int64 }

type lateArrival struct {
	id        messageID
	pos       string
	partition int
	ackedAt   int64
	consumed  int64
	work      int64 // of the stream's consumers in the window until then
}

// consumed notes a consume: old says that it had waited since before the window,
// first that the stream never had it.
func (w *windowPartition) consumed(now int64, old, first bool) {
	if old {
		w.lastOld = now
	}
	if old && first {
		w.lastWaited = now
	}
	g := gap{w.last, now}
	for i := range w.gaps {
		if g.to-g.from > w.gaps[i].to-w.gaps[i].from {
			g, w.gaps[i] = w.gaps[i], g
		}
	}
	w.last = now
}

// due is when a message acked at ackedAt must be consumed at the latest.
func (w *windowPartition) due(ackedAt, recovery int64) int64 {
	return max(w.lastOld, ackedAt) + recovery
}

// within is the recovery bound of a stream whose consumers may take nothing for a
// while, which is not the target's doing.
func (p *consumerProgress) within(s *stream) int64 { return p.bound() + s.away }

func (p *consumerProgress) opened() {
	for i := range p.each {
		w := &p.each[i]
		w.work = 0
		w.partitions, w.late, w.inTime, w.paused = w.partitions[:0], w.late[:0], 0, p.streams[i].paused || p.streams[i].absent
		w.there = w.there || p.faults.effective > 0 && p.streams[i].since <= p.quiet.start && !p.streams[i].gone
	}
}

// worked takes a message that a consumer has finished.
func (p *consumerProgress) worked(s *stream, came, finished int64) {
	if p.quiet.open {
		p.each[s.index].work += finished - max(came, p.quiet.start)
	}
}

// rests takes a break of a consumer. It counts as just so much work as keeps it busy.
func (p *consumerProgress) rests(by *consumer, length int64) {
	if p.quiet.open {
		for _, s := range by.streams {
			p.each[s.index].work += by.ready * length / busyShare
		}
	}
}

func (p *consumerProgress) window(s *stream, index int) *windowPartition {
	w := &p.each[s.index]
	for len(w.partitions) <= index {
		w.partitions = append(w.partitions, windowPartition{last: p.quiet.start})
	}
	return &w.partitions[index]
}

// consumed notes any consume of m; first says that it is the first on s. What
// came last in the window, and comes again, gets nobody on.
func (p *consumerProgress) consumed(m *message, s *stream, e *history.Event, first bool) {
	p.each[s.index].owed = 0
	if !p.quiet.open {
		return
	}
	index := p.partition(s, e.Pos)
	part := p.window(s, index)
	fresh := p.quiet.holds(m.firstAttempt())
	if again := !first && p.quiet.holds(m.lastCame(s.index)); !again {
		part.consumed(p.now, !fresh && m.deferral == 0, first)
	}
	if !fresh || !first || m.acked == 0 || m.deferral > 0 {
		return
	}
	if p.now <= part.due(m.ackedAt, p.within(s)) {
		p.each[s.index].inTime++
		return
	}
	p.each[s.index].late = append(p.each[s.index].late, lateArrival{
		id: m.messageID, pos: e.Pos, partition: index, ackedAt: m.ackedAt, consumed: p.now, work: p.each[s.index].work,
	})
}

// acked judges, at m's first ack, the streams that get nothing. The target has had to
// work since calm; 0: it has not to.
func (p *consumerProgress) acked(m *message, calm int64) {
	if !p.cfg.Available || calm == 0 || p.faults.active == 0 || m.deferral > 0 {
		return
	}
	for _, s := range m.topic.streams {
		w := &p.each[s.index]
		due := max(w.owed, s.answered, s.worksUntil) + max(p.recovery(), p.lease()+punctualWithin) + s.away + p.still.total - w.stood
		switch {
		case m.arrivals[s.slot].consumed, m.arrivals[s.slot].unowed:
		case w.owed < calm || !s.waitedSince(w.owed):
			w.owed, w.stood = p.now, p.still.total
		case p.now > due:
			p.tooLate(&p.findings, Violation{
				Channel: s.channel, T: due,
				Code: causeNoDeliveryWhileAvailable,
				Detail: fmt.Sprintf("only a minority of the brokers had a fault since %s, and messages were acked from %s until %s, but nothing came on %s",
					p.at(calm), p.at(w.owed), p.at(p.now), s),
			})
			w.owed = 0
		}
	}
}

// waitedSince reports that a channel was there and open since t, and its consumers well.
func (s *stream) waitedSince(t int64) bool {
	return !s.ephemeral && !s.gone && s.since < t && s.firstReader > 0 && s.firstReader <= t &&
		!slices.ContainsFunc(s.consumers, func(by *consumer) bool {
			return by.since(t, anything) || by.links.since(anyBroker, t, anything&^lost)
		})
}

// ackedLate counts, at m's first ack, the streams that were quicker than it.
func (p *consumerProgress) ackedLate(m *message) {
	if !p.quiet.holds(m.firstAttempt()) || m.deferral > 0 {
		return
	}
	for _, s := range m.topic.streams {
		if m.arrivals[s.slot].consumed {
			p.each[s.index].inTime++
		}
	}
}

func (p *consumerProgress) closed() {
	after := p.faults.effective > 0
	if after {
		p.windows++
	}
	for _, s := range p.streams {
		w := &p.each[s.index]
		if w.paused {
			continue
		}
		before := p.total
		p.closeLate(s)
		if !s.busy(w.work, p.now-p.quiet.start) {
			p.closeWaiting(s)
		}
		outlasted := p.closeBacklog(s)
		if !after {
			continue
		}
		if outlasted {
			w.backlogs++
		}
		if outlasted || w.inTime > 0 || p.total > before {
			w.judged++
		}
		w.messages += w.inTime
	}
}

// closeLate judges the messages that were consumed after their bound, as it
// looked then.
func (p *consumerProgress) closeLate(s *stream) {
	w := &p.each[s.index]
	for _, l := range w.late {
		due := w.partitions[l.partition].due(l.ackedAt, p.within(s))
		if l.consumed > due && due <= p.now && !s.busy(l.work, l.consumed-p.quiet.start) {
			p.tooLate(&p.findings, p.overdue(l.id, s, l.pos, l.ackedAt, due, "was consumed only at "+p.at(l.consumed)))
		}
	}
}

// closeWaiting judges the acked messages of the window that s never consumed.
// Their partition is not known, so that the longest backlog excuses them.
func (p *consumerProgress) closeWaiting(s *stream) {
	var backlog windowPartition
	for i := range p.each[s.index].partitions {
		if part := &p.each[s.index].partitions[i]; part.lastOld > backlog.lastOld {
			backlog = *part
		}
	}
	for m := p.waiting.last; m != nil && m.ackedAt >= p.quiet.start; m = m.prev {
		if m.topic != s.topic || m.deferral > 0 || !p.quiet.holds(m.firstAttempt()) {
			continue
		}
		if a := &m.arrivals[s.slot]; a.consumed || a.unowed {
			continue
		}
		if due := backlog.due(m.ackedAt, p.within(s)); due <= p.now {
			p.tooLate(&p.findings, p.overdue(m.messageID, s, "", m.ackedAt, due, "was not consumed in it"))
		}
	}
}

func (p *consumerProgress) overdue(id messageID, s *stream, pos string, ackedAt, due int64, what string) Violation {
	return Violation{
		ID: id.String(), Channel: s.channel, Pos: pos, T: due,
		Code: causeLateInQuietWindow,
		Detail: fmt.Sprintf("%s was acked at %s, in the quiet window from %s to %s, had to be consumed on %s by %s and %s",
			id, p.at(ackedAt), p.at(p.quiet.start), p.at(p.now), s, p.at(due), what),
	}
}

// closeBacklog judges the partitions whose backlog outlasted the window, and
// reports whether there was one.
func (p *consumerProgress) closeBacklog(s *stream) bool {
	outlasted := false
	w := &p.each[s.index]
	for i := range w.partitions {
		part := &w.partitions[i]
		if part.lastWaited == 0 || part.lastWaited+p.within(s) <= p.now {
			continue
		}
		outlasted = true
		length := p.now - p.quiet.start
		for q := int64(0); q < 4; q++ {
			quarter := gap{p.quiet.start + length*q/4, p.quiet.start + length*(q+1)/4}
			judged := quarter.to >= p.quiet.start+p.within(s) && quarter.to <= part.lastWaited
			if judged && part.silentFor(quarter) {
				p.tooLate(&p.findings, p.stalled(s, i, quarter))
				break // the window's other quarters tell the same story
			}
		}
	}
	return outlasted
}

func (w *windowPartition) silentFor(quarter gap) bool {
	for _, g := range w.gaps {
		if g.from <= quarter.from && quarter.to <= g.to {
			return true
		}
	}
	return false
}

func (p *consumerProgress) stalled(s *stream, partition int, quarter gap) Violation {
	return Violation{
		Channel: s.channel, T: quarter.to,
		Code: causeBacklogStalled,
		Detail: fmt.Sprintf("%s, partition %q, had a backlog throughout the quiet window from %s to %s and consumed nothing between %s and %s",
			s, s.partitions[partition], p.at(p.quiet.start), p.at(p.now), p.at(quarter.from), p.at(quarter.to)),
	}
}

func (p *consumerProgress) judge() judgement {
	j := judgement{findings: p.clone(), exposure: counts{"quiet-windows": p.windows}}
	var messages, backlogs int64
	for _, s := range p.streams {
		w := &p.each[s.index]
		messages += w.messages
		backlogs += w.backlogs
		if w.there && w.judged == 0 {
			j.missing = append(j.missing, fmt.Sprintf("%s had no message of its own and no backlog in any quiet window", s))
		}
	}
	j.exposure["messages-in-time"] = messages
	j.exposure["windows-with-backlog"] = backlogs
	if p.windows == 0 {
		j.missing = append(j.missing, p.noWindow())
	}
	if len(p.streams) == 0 {
		j.missing = append(j.missing, "the plan has no channel")
	}
	return j
}
