package promise

import (
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// exceeded returns the name of the first limit on age or size that makes an unfinished message expire,
// or "". The argument replayedAt is 0 unless a seek has given the message to its channel.
func exceeded(p *state.Partition, m *message, replayedAt, clock int64) string {
	switch r, age := p.Retention, clock-m.born(); {
	case r.TTL != 0 && min(age, clock-replayedAt) >= r.TTL:
		return "ttl"
	case r.KeepUnfinished || age < 0:
	case r.MaxAge != 0 && age >= r.MaxAge:
		return "max_age"
	case r.MaxBytes != 0 && m.offset < p.RetainFrom && m.born() <= p.TrimmedAt:
		return "max_bytes"
	}
	return ""
}

// outlived reports whether a message's own time to live has ended.
func (l *leader) outlived(m *message, clock int64) bool {
	return m.ttl != 0 && clock-max(m.born(), l.channel.ReplayedAt(m.offset)) >= m.ttl
}

// expired checks the reason for which the leader gives up a message.
func (l *leader) expired(x *record, f *step.Fact) {
	l.enter(x, done, waiting)
	limited := l.wasLimited(f)
	holds := f.Reason == exceeded(l.partition, x.message, l.channel.ReplayedAt(x.offset), f.Clock) || f.Reason == "ttl" && l.outlived(x.message, f.Clock)
	if f.Reason == "max_length" {
		holds = l.channel.ReplayedAt(x.offset) == 0 && l.isOverfull(f, limited)
		if l.node.Intact() {
			l.checkLine(x, f.Clock, false)
		}
	}
	if !holds || f.Clock < x.eligible.clock {
		l.blame(invariant.RemovalReason, x.offset, "expires for %s at the age of %s, although the limits are %+v and its own time to live is %s",
			f.Reason, span(f.Clock-x.born()), l.partition.Retention, span(x.ttl))
	}
	x.exit, x.retrying = f.Reason, false
	l.watermark, l.stall = max(l.watermark, x.offset+1), stall{}
}

// isOverfull reports whether drop_oldest still leaves max_length waiting messages, beside those that
// consumers have asked for.
func (l *leader) isOverfull(f *step.Fact, limited bool) bool {
	r := l.partition.Retention
	missing := r.MaxLength
	if !l.channel.Paused && !l.policy.Ordered && !limited {
		missing += f.Credit
	}
	for offset := l.channel.Floor(); offset < l.partition.End() && missing > 0; offset = l.channel.Finished.Next(offset + 1) {
		x, m := l.records.get(offset), l.expected.messages.get(offset)
		if l.channel.ReplayedAt(offset) == 0 && (x == nil || x.phase == waiting && x.eligible.clock <= f.Clock) && (m == nil || m.born() <= f.Clock) {
			missing--
		}
	}
	return r.DropOldest && r.MaxLength != 0 && missing == 0
}

// wasLimited reports whether the channel has been at max_retrying during this sweep, so that its
// consumers could not use their credit.
func (l *leader) wasLimited(f *step.Fact) bool {
	if _, perhaps := l.atRetryLimit(); perhaps {
		l.limitedAt = f.Clock
	}
	return l.limitedAt == f.Clock
}

// overdueExpiry returns the message at the head of the line if the leader has to give it up, or nil.
func (l *leader) overdueExpiry(clock int64) *message {
	if l.partition.Retention == (state.Retention{}) {
		return nil
	}
	isOld := func(m *message) bool {
		return exceeded(l.partition, m, l.channel.ReplayedAt(m.offset), clock) != "" || l.partition.Retention.MaxLength != 0 && l.outlived(m, clock)
	}
	first, _, sure := l.head(clock, false)
	if first == nil || !sure || !isOld(first) || count(l.records, func(x *record) bool { return x.phase == waiting && l.goesFirst(x) && !isOld(x.message) }) > 0 {
		return nil
	}
	return first
}
