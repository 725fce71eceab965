package promise

import (
	"math"

	"pestle/broker/step"
	"pestle/sim/invariant"
)

const (
	// grain allows for rounding in the simulated clocks.
	grain = step.Millisecond
	// clockLag is how much a group's clock may lose without any fault, through network and disk
	// latency and during elections.
	clockLag = 2000 * step.Millisecond
	// mostScanned limits the search for the head of a channel's line.
	mostScanned = 256
)

// assigned checks that the leader may deliver a message now, and to this consumer.
func (l *leader) assigned(now int64, x *record, f *step.Fact) {
	l.enter(x, assigned, waiting)
	l.checkDue(now, x, f)
	l.checkDeliverable(x, f)
	if x.scheduled && l.mustDie(x) && l.policySince < x.eligible.clock {
		l.blame(invariant.Failures, x.offset, "is delivered again after %d failures, although it must become a dead letter", x.failures)
	}
	surely, perhaps := l.atRetryLimit()
	if l.node.Intact() {
		if surely && x.attempts == 0 {
			l.blame(invariant.Failures, x.offset, "gets its first delivery although the channel is at max_retrying")
		}
		l.checkLine(x, f.Clock, perhaps)
		l.checkCompany(x, f)
	}
	l.checkClock(now, f)
	l.checkTurn(f)
	l.tracker.served, l.stall = l.tracker.served+1, stall{}
	l.lend(x, f)
	x.attempts, x.alone, x.excused = uint16(min(int(x.attempts)+1, math.MaxUint16)), x.suspect, false
}

// checkDeliverable checks the rules that must hold both when a message gets its consumer and when it
// is sent, which may be a read from the disk later.
func (l *leader) checkDeliverable(x *record, f *step.Fact) {
	if l.channel.Paused {
		l.blame(invariant.StaysPaused, x.offset, "is delivered although the channel is paused")
	}
	if limit := exceeded(l.partition, x.message, l.channel.ReplayedAt(x.offset), f.Clock); limit != "" {
		l.blame(invariant.RemovalReason, x.offset, "is delivered although it exceeds %s", limit)
	}
}

func (l *leader) checkDue(now int64, x *record, f *step.Fact) {
	switch due := x.eligible; {
	case due.clock == x.logTime:
	case f.Clock < due.clock:
		l.blame(invariant.DueTime, x.offset, "is delivered %s before it is due", span(due.clock-f.Clock))
	case now+grain+l.tracker.Skew < due.true:
		l.blame(invariant.DueTime, x.offset, "is delivered %s before it is due, because the clock of group %d has jumped ahead", span(due.true-now), f.Group)
	}
}

// checkClock checks that a leader's clock has not fallen behind that of earlier leaders,
// which would make every delayed message late.
func (l *leader) checkClock(now int64, f *step.Fact) {
	g, lead := l.tracker.group(f.Group), f.Clock-now
	if f.Term < g.term {
		return
	}
	if !g.led || lead > g.lead {
		g.lead, g.led = lead, true
	}
	if lost := g.lead - lead; lost > clockLag+l.tracker.Skew+l.tracker.Delay {
		l.fail(invariant.DueTime, "the clock of group %d has lost %s since an earlier leader, which is more than the faults explain, so all delayed messages are late", f.Group, span(lost))
	}
}

// head returns the waiting message that has been eligible for longest, and since when, or nil if none
// is by the given time. With onlyRetries, it passes over first deliveries. If sure is false, the search
// has ended early.
func (l *leader) head(clock int64, onlyRetries bool) (first *message, since int64, sure bool) {
	since = clock + 1
	records := l.records
	for offset, n := l.channel.Floor(), 0; offset < l.partition.End(); offset, n = l.channel.Finished.Next(offset+1), n+1 {
		if n == mostScanned {
			return first, since, false
		}
		if len(records) > 0 && records[0].offset == offset {
			if x := records[0]; x.phase == waiting && x.eligible.clock < since && (x.attempts > 0 || !onlyRetries) {
				first, since = x.message, x.eligible.clock
			}
			records = records[1:]
			continue
		}
		switch m := l.expected.messages.get(offset); {
		case m == nil || m.logTime >= since:
			return first, since, m != nil
		case m.born() < since && !onlyRetries:
			first, since = m, m.born()
		}
	}
	return first, since, true
}

// goesFirst reports whether a message may overtake those that have waited longer.
func (l *leader) goesFirst(x *record) bool { return x.most > 0 && l.wasOrdered || x.suspect }

// checkLine checks that a message which has just left the line was at its head.
func (l *leader) checkLine(x *record, clock int64, onlyRetries bool) {
	if l.goesFirst(x) {
		return
	}
	if first, since, _ := l.head(min(clock-1, x.eligible.clock), onlyRetries); first != nil && (since < x.eligible.clock || first.offset < x.offset) {
		l.blame(invariant.InTurn, x.offset, "overtakes message %d, which has waited %s longer", first.offset, span(x.eligible.clock-since))
	}
}

// checkCompany checks a delivery against the other messages of an ordered partition, and against the
// others of its consumer if one of them must be held alone.
func (l *leader) checkCompany(x *record, f *step.Fact) {
	for _, y := range l.records {
		switch {
		case y == x || y.phase == done:
		case l.policy.Ordered && (y.phase != waiting || y.attempts > 0 && (x.attempts == 0 || y.offset < x.offset || y.eligible.clock > f.Clock)):
			l.blame(invariant.InTurn, x.offset, "is delivered although the channel is ordered, and message %d is %s after %d deliveries", y.offset, y.phase, y.attempts)
		case (x.suspect || y.alone && !y.adopted) && !f.Consumer.Pool && y.isWith(f.Consumer):
			l.blame(invariant.Failures, x.offset, "goes to the consumer that holds message %d, although one of them must be delivered alone", y.offset)
		}
	}
}
