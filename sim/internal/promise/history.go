package promise

import (
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// This file has the rules for the messages that a partition keeps although no channel holds them.

func (p *partition) setLimits(limits state.Retention) {
	if limits == p.limits {
		return
	}
	retained := p.retains()
	if p.limits, p.trimmedAt = limits, 0; retained != p.retains() {
		p.trimmed = 0
		p.change(func(m *message) { m.retained = !retained && !m.private })
	}
}

// releases reports whether a trim ends the retention of a message.
func (p *partition) releases(x *state.Trim, m *message) bool {
	if !m.retained || m.offset >= p.end() {
		return false
	}
	if m.offset < p.trimmed {
		return x.Released.Has(m.offset)
	}
	return m.offset < x.RetainFrom && !x.Spared.Has(m.offset)
}

// abandons reports whether a trim makes a message expire that waits for the first channel.
func (p *partition) abandons(x *state.Trim, m *message) bool {
	return m.unclaimed && m.offset < p.end() && (m.offset < x.KeepFrom || x.Expired.Has(m.offset))
}

func (p *partition) trim(x state.Trim) {
	if x.Retention != p.limits {
		return
	}
	freed := p.freed
	p.change(func(m *message) {
		if p.abandons(&x, m) {
			m.unclaimed = false
			p.counts[expired]++
		}
		m.retained = m.retained && !p.releases(&x, m)
	})
	if p.freed = freed; p.retains() {
		p.trimmed, p.trimmedAt = max(p.trimmed, min(x.RetainFrom, p.end())), max(p.trimmedAt, x.TrimmedAt)
	}
}

// estimateError returns by how much the broker can misjudge the size of the history. For a message whose
// index page is only on disk, it uses the page's mean size, and it keeps a result until the next publish.
// Before it discards anything, it reads the true sizes in the first page, which may be partly trimmed. It can
// therefore overestimate only the later pages, and the delayed messages that earlier trims have spared.
func (p *partition) estimateError(actual *state.Partition) (under, over int64) {
	surplus := func(from uint64) int64 {
		if !actual.Messages.HasPagesFrom(from) {
			return 0
		}
		estimate, _ := actual.Messages.BytesFrom(from)
		return estimate - p.bytesFrom(from)
	}
	inLaterPages := surplus(actual.Messages.FirstPageEnd(actual.RetainFrom))
	p.under = max(p.under, -inLaterPages, -surplus(actual.RetainFrom), -surplus(actual.NextSpared(0)))
	inSpared := surplus(min(actual.NextSpared(0), actual.RetainFrom)) - surplus(actual.RetainFrom)
	p.over = max(p.over, inLaterPages+max(0, inSpared))
	return p.under, p.over
}

func (p *partition) bytesFrom(offset uint64) (n int64) {
	for _, m := range p.messages.from(offset) {
		n += m.size
	}
	return n
}

// outgrown reports whether a message is beyond the limits of the history, given its age and its size
// together with all later messages.
func (p *partition) outgrown(age, bytes int64) bool {
	return p.limits.MaxAge != 0 && age >= p.limits.MaxAge || p.limits.MaxBytes != 0 && bytes > p.limits.MaxBytes
}

// unwanted reports whether a message that waits for the first channel must expire, given the number of
// such messages from it on.
func unwanted(actual *state.Partition, m *message, clock, waiting int64) bool {
	r := actual.Retention
	return exceeded(actual, m, 0, clock) != "" || r.DropOldest && r.MaxLength != 0 && waiting > r.MaxLength && m.born() <= clock
}

// proposedTrim is a trim that a leader has proposed.
type proposedTrim struct {
	term, upTo uint64
	allowance  int64 // by how many bytes the leader may have overestimated the history
}

// checkTrim checks that a leader proposes to discard only messages that exceed a limit.
func (o *Observer) checkTrim(f *step.Fact, x state.Trim) {
	g := o.tracker.group(f.Group)
	p := g.partitions.get(uint64(x.Partition))
	if p == nil || g.index != f.Index || !o.node.Intact() {
		return
	}
	actual := o.actual.Group(f.Group).Partition(p.id)
	bytes, waiting := p.bytesFrom(0), p.length(nil)
	_, over := p.estimateError(actual)
	allowance := p.freed + over
	if last := p.lastTrim; last.term == f.Term && last.upTo > actual.RetainFrom { // this trim continues that one, with its measurement
		allowance = max(allowance, last.allowance)
	}
	p.lastTrim = proposedTrim{f.Term, x.RetainFrom, allowance}
	for _, m := range p.messages {
		age := f.Clock - m.born()
		if o.actual.Meta.Level < state.Level4 {
			age = f.Clock - m.logTime
		}
		if p.releases(&x, m) && !p.outgrown(age, bytes+allowance) || p.abandons(&x, m) && !unwanted(actual, m, f.Clock, waiting) {
			o.fail(invariant.RemovalReason, "message %d of %s is trimmed at the age of %s, with %d bytes from it on, although the limits are %+v", m.offset, p.topic, span(age), bytes, p.limits)
		}
		if bytes -= m.size; m.unclaimed {
			waiting--
		}
	}
}

// overdueTrim returns a message that the leader has to trim, or nil.
func (p *partition) overdueTrim(actual *state.Partition, clock int64) *message {
	if p.limits == (state.Retention{}) {
		return nil
	}
	under, _ := p.estimateError(actual)
	bytes, first := p.bytesFrom(0)-under, true
	for _, m := range p.messages {
		if m.offset >= p.end() {
			break
		}
		if m.retained && p.outgrown(clock-m.born(), bytes) || m.unclaimed && first && unwanted(actual, m, clock, p.length(nil)) {
			return m
		}
		bytes, first = bytes-m.size, first && !m.unclaimed
	}
	return nil
}
