package checker

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/history"
)

// ConsumerProgress is the name (slug) of the property consumer-progress.
const ConsumerProgress = "consumer-progress"

const (
	causeBacklogStalled           = "backlog-stalled"
	causeLateInQuietWindow        = "late-in-quiet-window"
	causeNoDeliveryWhileAvailable = "no-delivery-while-available"
)

func declareConsumerProgress() declaration {
	return declaration{
		Entry: Entry{
			Slug: ConsumerProgress, Class: Liveness,
			Statement:  "once faults have stopped, every channel delivers acked messages within the recovery bound",
			Needs:      "every channel must have a new message or a backlog to deliver in a quiet window (fault-free period) after a fault, and that window must outlast the bound or have steady progress",
			Exemptions: "deliveries may stop during the same faults as for producer-progress; paused channels, deferred messages and busy consumers are also exempt",
			Headline:   "Messages were not delivered although the target should have been available",
		},
		causes: []Cause{
			{ConsumerProgress, causeBacklogStalled, "9e2466e1", nil, "deliveries from a backlog stalled while no fault was active"},
			{ConsumerProgress, causeLateInQuietWindow, "cdb31ea6", nil, "message not delivered within the recovery bound while no fault was active"},
			{ConsumerProgress, causeNoDeliveryWhileAvailable, "ae266107", []string{"ac1d4a8f"}, "messages not delivered in time although the target should have been available"},
		},
		counters: []Counter{
			{ConsumerProgress, "quiet-windows", "quiet windows after a fault", "quiet window after a fault"},
			{ConsumerProgress, "messages-in-time", "messages delivered in time", "message delivered in time"},
			{ConsumerProgress, "windows-with-backlog", "windows that ended with a backlog", "window that ended with a backlog"},
		},
	}
}

// consumerProgress checks that queued messages are delivered.
//
// For each quiet (fault-free) window and channel, it checks the messages first attempted
// and acked inside the window. Each must be consumed within the recovery bound. The bound
// starts at the ack or, if older messages were still being consumed, after the last of
// those. Deferred messages and messages whose deadline is after the window are not checked.
//
// If the backlog outlasts the window, each partition must instead deliver a message in
// every quarter of the window. Quarters that end within the recovery bound of the window's
// start are skipped, because the channel may still be recovering. So are quarters after the
// last older message, because the partition may be empty.
//
// A message delivered before the window and again inside it counts as backlog only once.
// A window counts as coverage only if it was long enough; see tooShort. A channel is not
// checked once it is paused, or if its consumers had not started. A message is not checked if
// the consumers were busy the whole time until it arrived.
//
// With Config.Available there is also a check outside quiet (fault-free) windows. While
// only a minority of the brokers is down and messages are being acked, a channel with
// healthy consumers must get a delivery within the bound, or once their leases have
// expired.
type consumerProgress struct {
	run *run
	findings
	each []windowStream // State of each channel, by channel index.
}

// windowStream holds one channel's progress in the current fault-free window, and its
// totals over all such windows.
type windowStream struct {
	partitions     []windowPartition
	late           []lateArrival // Late deliveries, checked once the end of the backlog is known.
	inTime         int64         // Messages consumed in time in the current fault-free window.
	messages       int64         // Messages consumed in time in all fault-free windows.
	checkedWindows int64         // Number of fault-free windows that count as coverage.
	backlogs       int64         // Number of checked fault-free windows that ended with a backlog.
	open           bool          // The current fault-free window is being checked for this channel.
	overdue        bool          // A deadline was missed in the current fault-free window.
	pace           pace
	work           int64 // Total processing time of the messages finished in the current fault-free window.
	existed        bool  // The channel existed during at least one fault-free window.

	waitingSince int64 // Time of the first publish ack since the channel's latest delivery; 0 if there was no such ack.
}

// windowPartition tracks the deliveries of one partition of a channel in the current
// fault-free window.
type windowPartition struct {
	lastOld    int64 // Time of the latest delivery of a message published before the fault-free window; 0 if there was none.
	lastWaited int64 // When the channel's backlog from before the fault-free window was fully delivered.
	last       int64 // Time of the latest delivery that made progress; initially the window's start.
	gaps       [4]lull
}

// lull is the interval between two deliveries. A lull is a violation only if it lasts a
// quarter of a fault-free period, so only the four longest gaps are kept.
type lull struct{ from, to int64 }

type lateArrival struct {
	id        messageID
	pos       string
	partition int
	ackedAt   int64
	consumed  int64
	work      int64 // The consumers' total processing time in the fault-free window before this delivery.
}

// consumed records a delivery. Its two flags say whether the message predates the
// fault-free window, and whether this is its first delivery on the channel.
func (w *windowPartition) consumed(now int64, old, first bool) {
	if old {
		w.lastOld = now
	}
	if old && first {
		w.lastWaited = now
	}
	g := lull{w.last, now}
	for i := range w.gaps {
		if g.to-g.from > w.gaps[i].to-w.gaps[i].from {
			g, w.gaps[i] = w.gaps[i], g
		}
	}
	w.last = now
}

func (p *consumerProgress) opened() {
	for i := range p.each {
		w := &p.each[i]
		w.work, w.overdue, w.pace = 0, false, pace{}
		w.partitions, w.late, w.inTime, w.open = w.partitions[:0], w.late[:0], 0, !p.run.streams[i].paused && !p.run.streams[i].absent
		p.excuse(channelPaused.when(p.run.streams[i].paused && p.run.faults.effective > 0))
		w.existed = w.existed || p.run.faults.effective > 0 && p.run.streams[i].createdAt <= p.run.quiet.start && !p.run.streams[i].gone
	}
}

// worked adds the processing time of a finished message to the total of the current
// fault-free window.
func (p *consumerProgress) worked(s *stream, came, finished int64) {
	if p.run.quiet.open {
		p.each[s.index].work += finished - max(came, p.run.quiet.start)
	}
}

// recordBreak records that a consumer deliberately accepts no messages for a while. It
// credits the consumer with just enough processing time to count as busy, so that late
// deliveries are not blamed on the target.
func (p *consumerProgress) recordBreak(by *consumer, length int64) {
	if p.run.quiet.open {
		for _, s := range by.streams {
			p.each[s.index].work += by.ready * length / busyShare
		}
	}
}

func (p *consumerProgress) window(s *stream, index int) *windowPartition {
	w := &p.each[s.index]
	for len(w.partitions) <= index {
		w.partitions = append(w.partitions, windowPartition{last: p.run.quiet.start})
	}
	return &w.partitions[index]
}

// consumed records a delivery of message m on channel s. Delivering a message again within
// the same fault-free window does not count as progress.
func (p *consumerProgress) consumed(m *message, s *stream, e *history.Event, first bool) {
	p.each[s.index].waitingSince = 0
	if !p.run.quiet.open || !p.each[s.index].open {
		return
	}
	index := p.run.partition(s, e.Pos)
	part := p.window(s, index)
	fresh := p.run.quiet.contains(m.firstAttempt())
	if again := !first && p.run.quiet.contains(m.lastDeliveredAt(s.index)); !again {
		part.consumed(p.run.now, !fresh && m.deferral == 0, first)
		p.each[s.index].pace.step(p.run.now)
	}
	if !fresh || !first || m.acked == 0 || m.deferral > 0 {
		return
	}
	if p.run.now <= p.run.deliveryBy(s, max(part.lastOld, m.ackedAt)).plain() {
		p.each[s.index].inTime++
		return
	}
	p.each[s.index].late = append(p.each[s.index].late, lateArrival{
		id: m.messageID, pos: e.Pos, partition: index, ackedAt: m.ackedAt, consumed: p.run.now, work: p.each[s.index].work,
	})
}

// acked runs at the first ack of m. It reports channels that have gone too long without a
// delivery. The last argument is the time since which the brokers must be available, or 0
// if a fault justifies an outage.
func (p *consumerProgress) acked(m *message, calm int64) {
	if !p.run.cfg.Available || calm == 0 || p.run.faults.active == p.run.faults.onClients || m.deferral > 0 {
		return
	}
	for _, s := range m.topic.streams {
		w := &p.each[s.index]
		d := p.run.deliveryBy(s, max(w.waitingSince, s.answered, s.busyUntil(p.run.now)))
		d.allowed = max(d.allowed, p.run.lease()+punctualWithin+s.away)
		switch {
		case m.arrivals[s.slot].consumed, m.arrivals[s.slot].notExpected:
		case w.waitingSince < calm || !s.waitedSince(w.waitingSince):
			w.waitingSince = p.run.now
		case p.run.passed(d, p.run.now):
			due, _ := p.run.due(d)
			p.run.metAt(&p.findings, d, p.run.now, always(Violation{
				Channel: s.channel, T: due,
				Code: causeNoDeliveryWhileAvailable,
				Detail: fmt.Sprintf("faults had affected only a minority of the brokers since %s, and messages were acked from %s to %s, but none was delivered on %s",
					p.run.at(calm), p.run.at(w.waitingSince), p.run.at(p.run.now), s),
			}))
			w.waitingSince = 0
		}
	}
}

// busyUntil returns the time until which the channel's consumers may have no room for a message,
// because they work on one for long, or because the harness keeps one from answering.
func (s *stream) busyUntil(now int64) int64 {
	until := s.worksUntil
	for _, by := range s.consumers {
		until = max(until, min(by.heldUntil, now))
	}
	return until
}

// waitedSince reports whether the channel has existed, unpaused and with healthy consumers,
// since t.
func (s *stream) waitedSince(t int64) bool {
	return !s.ephemeral && !s.gone && !s.absent && s.createdAt < t && s.firstReader > 0 && s.firstReader <= t &&
		!slices.ContainsFunc(s.consumers, func(by *consumer) bool {
			return by.since(t, anyDisruption)|by.links.any.since(t, anyDisruption&^lost) != 0
		})
}

// ackedInWindow runs at the first ack of m. A delivery that came before the ack is on time,
// and any other is owed from now on.
func (p *consumerProgress) ackedInWindow(m *message) {
	if !p.run.quiet.contains(m.firstAttempt()) || m.deferral > 0 {
		return
	}
	for _, s := range m.topic.streams {
		if a, w := &m.arrivals[s.slot], &p.each[s.index]; a.consumed {
			w.inTime++
		} else if !a.notExpected {
			w.pace.wait(p.run.now)
		}
	}
}

// close checks the current window for one channel, and ends it. The cause is what cut it
// short, if anything did.
func (p *consumerProgress) close(s *stream, cut excuseCause) {
	w := &p.each[s.index]
	if !p.run.quiet.open || !w.open {
		return
	}
	w.open = false
	busy := busyConsumers.when(s.busy(w.work, p.run.now-p.run.quiet.start))
	if p.closeLate(s); busy == 0 {
		p.closeWaiting(s)
	}
	outlasted := cut == 0 && p.closeBacklog(s)
	if p.run.faults.effective == 0 || w.pace == (pace{}) && w.inTime == 0 {
		return
	}
	if !w.overdue {
		served := outlasted || w.inTime > 0
		if !served && w.pace.waitingSince == 0 && len(w.late) == 0 { // The channel had only old or deferred messages.
			return
		}
		if p.excuse(cmp.Or(cut, p.run.tooShort(p.run.deliveryBy(s, p.run.quiet.start), w.pace), cmp.Or(busy, windowEnded).when(!served))) {
			return
		}
	}
	if outlasted {
		w.backlogs++
	}
	w.checkedWindows++
	w.messages += w.inTime
}

// closeLate rechecks, at the end of a fault-free window, the deliveries that seemed late on
// arrival. Their deadline depends on when the backlog ended, which is known only now.
func (p *consumerProgress) closeLate(s *stream) {
	w := &p.each[s.index]
	for _, l := range w.late {
		d := p.run.deliveryBy(s, max(w.partitions[l.partition].lastOld, l.ackedAt))
		if l.consumed <= d.plain() || s.busy(l.work, l.consumed-p.run.quiet.start) {
			continue
		}
		if p.run.passed(d, l.consumed) {
			w.overdue = true
		} else {
			w.inTime++
		}
		p.run.metAt(&p.findings, d, l.consumed, p.overdue(l.id, s, l.pos, l.ackedAt, "was not consumed until "+p.run.at(l.consumed)))
	}
}

// closeWaiting runs at the end of a fault-free period. It reports the messages that were
// acked during that period and missed their deadline for delivery on channel s. The partition
// of an undelivered message is unknown, so its deadline counts from its ack or from the last
// delivery of an older backlog on any partition, whichever is later.
func (p *consumerProgress) closeWaiting(s *stream) {
	w, lastOld := &p.each[s.index], int64(0)
	for i := range w.partitions {
		lastOld = max(lastOld, w.partitions[i].lastOld)
	}
	unknown := p.run.doubtIfSlowMachine
	if w.pace.steps == 0 { // A window without any delivery never passes.
		unknown = p.run.addDoubt
	}
	for m := p.run.waiting.last; m != nil && m.ackedAt >= p.run.quiet.start; m = m.prev {
		if m.topic != s.topic || m.deferral > 0 || !p.run.quiet.contains(m.firstAttempt()) {
			continue
		}
		d := p.run.deliveryBy(s, max(lastOld, m.ackedAt))
		if a := &m.arrivals[s.slot]; a.consumed || a.notExpected || d.plain() > p.run.now {
			continue
		}
		if due, _ := p.run.due(d); !p.run.expired(m, s, due) {
			w.overdue = w.overdue || due <= p.run.now
			p.run.unmet(&p.findings, d, p.overdue(m.messageID, s, "", m.ackedAt, "was not consumed before the window ended"), unknown)
		}
	}
}

// overdue returns the description of a missed deadline for a delivery.
func (p *consumerProgress) overdue(id messageID, s *stream, pos string, ackedAt int64, what string) func(due int64) Violation {
	start, end := p.run.quiet.start, p.run.now
	return func(due int64) Violation {
		return Violation{
			ID: id.String(), Channel: s.channel, Pos: pos, T: due,
			Code: causeLateInQuietWindow,
			Detail: fmt.Sprintf("%s was acked at %s, in the quiet window from %s to %s, and had to be consumed on %s by %s, but %s",
				id, p.run.at(ackedAt), p.run.at(start), p.run.at(end), s, p.run.at(due), what),
		}
	}
}

// closeBacklog checks for steady progress in the partitions that still had a backlog when
// the fault-free window ended. It reports whether there were any.
func (p *consumerProgress) closeBacklog(s *stream) bool {
	outlasted := false
	w := &p.each[s.index]
	for i := range w.partitions {
		part := &w.partitions[i]
		if part.lastWaited == 0 || p.run.passed(p.run.deliveryBy(s, part.lastWaited), p.run.now+1) {
			continue
		}
		outlasted = true
		length := p.run.now - p.run.quiet.start
		for q := int64(0); q < 4; q++ {
			quarter := lull{p.run.quiet.start + length*q/4, p.run.quiet.start + length*(q+1)/4}
			if p.run.passed(p.run.deliveryBy(s, p.run.quiet.start), quarter.to+1) && quarter.to <= part.lastWaited && part.silentFor(quarter) {
				d := deadline{from: quarter.from, allowed: length / 8, on: &p.run.onWorkload, ignores: slowStart} // Half of the quarter must be enough.
				w.overdue = w.overdue || p.run.passed(d, quarter.to)
				p.run.metAt(&p.findings, d, quarter.to, always(p.stalled(s, i, quarter)))
				break // One violation per partition and window is enough.
			}
		}
	}
	return outlasted
}

func (w *windowPartition) silentFor(quarter lull) bool {
	for _, g := range w.gaps {
		if g.from <= quarter.from && quarter.to <= g.to {
			return true
		}
	}
	return false
}

func (p *consumerProgress) stalled(s *stream, partition int, quarter lull) Violation {
	return Violation{
		Channel: s.channel, T: quarter.to,
		Code: causeBacklogStalled,
		Detail: fmt.Sprintf("%s, partition %q, had a backlog throughout the quiet window from %s to %s, but delivered no message between %s and %s",
			s, s.partitions[partition], p.run.at(p.run.quiet.start), p.run.at(p.run.now), p.run.at(quarter.from), p.run.at(quarter.to)),
	}
}

func (p *consumerProgress) result() rawResult {
	j := rawResult{findings: p.run.conclude(&p.findings), bounds: p.run.progressBounds(), exposure: counts{"quiet-windows": p.run.quiet.completed}}
	var messages, backlogs int64
	for _, s := range p.run.streams {
		w := &p.each[s.index]
		messages += w.messages
		backlogs += w.backlogs
		j.checked += w.checkedWindows
		if w.existed && w.checkedWindows == 0 {
			j.missing = append(j.missing, fmt.Sprintf("delivery on %s could not be checked, because it had neither a new message nor a backlog in any quiet window (fault-free period) that was long enough", s))
		}
	}
	j.exposure["messages-in-time"] = messages
	j.exposure["windows-with-backlog"] = backlogs
	if p.run.quiet.completed == 0 {
		j.missing = append(j.missing, p.run.noWindow())
	}
	if len(p.run.streams) == 0 {
		j.missing = append(j.missing, "the plan has no channel")
	}
	return j
}
