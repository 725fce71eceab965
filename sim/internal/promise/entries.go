package promise

import (
	"encoding/binary"
	"slices"
	"strings"

	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// entry applies one committed entry to the tracker, after a broker has applied it.
type entry struct {
	*Observer
	fact   *step.Fact
	now    int64
	group  *group
	after  *state.Group // the broker's state
	result *state.Applied
}

// applied handles an entry that the broker has applied. Only the first broker to apply an entry
// changes the tracker.
func (o *Observer) applied(now int64, f *step.Fact) {
	g := o.tracker.group(f.Group)
	result, _ := f.Result.(*state.Applied)
	switch {
	case f.Entry == state.KindSetting:
		o.settingApplied(f)
	case f.Entry == state.KindDeadLetter && result.Moved != nil:
		o.countDeath(o.actual.Group(f.Group), result.Moved)
	}
	if f.Index <= g.index {
		return
	}
	if f.Index > g.index+1 { // a recovery was the first to apply the entries in between
		g.partitions = nil
	}
	g.index, g.term = f.Index, f.Term
	if after := o.actual.Group(f.Group); after.Level < state.Level5 {
		g.doubtsUpTo = after.LogTime
	}
	if result != nil {
		e := entry{o, f, now, g, o.actual.Group(f.Group), result}
		e.after.Uncounted(e.apply)
	}
}

func (e *entry) apply() {
	content, _ := state.Decode(e.fact.Entry, e.fact.Payload) // the broker has just decoded it
	if e.after.Level >= state.Level5 && e.fact.Entry != state.KindPublish {
		e.shedKeys()
	}
	switch x := content.(type) {
	case state.DeadLetter:
		e.deadLetter(x)
	case state.Redrive:
		e.redrive(x)
	default:
		if p := e.partition(e.fact.Partition); p != nil {
			e.applyTo(p, content)
		} else if p := e.result.Partition; p != nil && e.fact.Entry == state.KindPartitionOpen && isUnused(e.after, p) {
			e.group.partitions.add(&partition{id: p.ID, topic: p.Topic, next: p.Next})
		}
	}
}

// isUnused reports whether a partition is as new. The entry that opens one can be repeated.
func isUnused(g *state.Group, p *state.Partition) bool {
	return p.Bytes == 0 && len(p.Channels) == 0 && !p.Paused && len(g.Settings.Of(p.ID, 0)) == 0
}

func (e *entry) partition(id uint32) *partition { return e.group.partitions.get(uint64(id)) }

func (e *entry) applyTo(p *partition, content any) {
	switch x := content.(type) {
	case state.Ledger:
		e.ledger(p, x)
	case state.Seek:
		if e.fact.Entry == state.KindChannelOpen {
			e.open(p, x)
		} else {
			e.seek(p, x, e.result.Sought)
		}
		e.compareAll(p, x.Channel)
	case state.ChannelClose:
		e.close(p, x.Channel)
		e.compareAll(p, x.Channel)
	case state.Control:
		e.control(p, x)
		e.compareAll(p, x.Channel)
	case state.Setting:
		e.setting(p, x)
		e.compareAll(p, x.Channel)
	case state.Trim:
		p.trim(x)
		e.compareAll(p, 0)
	case state.Removal:
		p.remove(x.Offset, deleted)
		e.compare(p, 0, x.Offset, x.Offset+1)
	default:
		if from := p.next; e.fact.Entry == state.KindPublish {
			e.publish(p)
			e.compare(p, 0, from, p.next)
		}
	}
}

// dueAt returns a time on the group's clock together with its true time. A leader applies only entries
// of its own term, which bear its own clock.
func (e *entry) dueAt(clock int64) dueTime {
	if !e.fact.Leads {
		return dueTime{clock: clock}
	}
	return dueTime{clock, later(e.now, clock-e.fact.Clock)}
}

func (e *entry) ledger(p *partition, x state.Ledger) {
	ch := p.channels.get(uint64(x.Channel))
	if ch == nil {
		return
	}
	touched := slices.Concat(x.Finished, x.Expired)
	at := func(offset uint64) *holding {
		touched = append(touched, state.Span{Lo: offset, Hi: offset + 1})
		if h := ch.open.get(offset); h != nil {
			return h
		}
		return &holding{}
	}
	if x.Epoch == ch.epoch && x.Watermark > ch.start {
		ch.watermark = max(ch.watermark, x.Watermark)
		for _, a := range x.Attempts {
			h := at(a.Offset)
			h.attempts, h.unsent = a.Count, a.Count == 0
			if a.Count == 1 {
				h.attempts = 0
			}
		}
		for _, d := range x.Due {
			at(d.Offset).retry = e.dueAt(d.At)
		}
		for _, f := range x.Failures {
			at(f.Offset).failures = f
		}
		for _, s := range x.Finished {
			ch.counts[finished] += p.drop(ch, s.Lo, s.Hi)
		}
		for _, s := range x.Expired {
			ch.counts[expired] += p.drop(ch, s.Lo, s.Hi)
		}
	}
	e.compare(p, ch.id, 0, 0)
	for _, s := range touched {
		e.compareMessages(p, table[*channel]{ch}, s.Lo, s.Hi)
	}
}

func (e *entry) open(p *partition, start state.Seek) {
	opened := e.result.Opened
	if opened == nil {
		return
	}
	ch := &channel{id: opened.ID, name: opened.Name, start: opened.Start}
	for _, m := range p.messages {
		if m.unclaimed || m.offset >= p.end() {
			ch.hold(m, false)
		}
		m.unclaimed = false
	}
	if p.channels.add(ch); start.Partition != 0 {
		e.seek(p, start, opened.Opening)
	}
}

func (e *entry) close(p *partition, id uint32) {
	ch := p.channels.get(uint64(id))
	if ch == nil {
		return
	}
	keepFrom, last := p.end(), len(p.channels) == 1
	if last && len(ch.open) > 0 && e.after.Level > state.Level1 && strings.HasPrefix(ch.name, state.TailPrefix) && state.IsEphemeral(ch.name) {
		e.forgetIfLegacy(p)
		keepFrom = min(keepFrom, ch.open[0].offset)
	}
	for _, m := range p.messages.from(keepFrom) {
		m.unclaimed = last && !m.private
	}
	p.counts[channelDeleted] += count(ch.open, func(h *holding) bool { return h.offset < keepFrom || h.private })
	p.drop(ch, 0, p.next)
	p.channels.remove(ch.key())
	p.settings = slices.DeleteFunc(p.settings, func(x state.Setting) bool { return x.Channel == id })
}

// forgetIfLegacy stops tracking a partition that may pass a private message to another channel, as
// feature level 2 does.
func (e *entry) forgetIfLegacy(p *partition) {
	if slices.ContainsFunc(p.messages, func(m *message) bool { return m.legacy }) {
		e.group.partitions.remove(p.key())
	}
}

func (e *entry) control(p *partition, x state.Control) {
	switch ch := p.channels.get(uint64(x.Channel)); {
	case x.Channel != 0 && ch == nil:
	case x.Verb == state.ControlDrop:
		e.group.partitions.remove(p.key())
	case x.Verb == state.ControlEmpty && ch != nil:
		ch.counts[emptied] += p.drop(ch, 0, p.end())
		ch.start, ch.watermark = p.end(), p.end()
	case x.Verb == state.ControlEmpty:
		p.empty()
	case ch != nil:
		ch.paused = x.Verb == state.ControlPause
	default:
		p.paused, p.pausedAt = x.Verb == state.ControlPause, p.end()
	}
}

// empty discards the history, and the messages that no channel has received.
func (p *partition) empty() {
	p.counts[emptied] += count(p.messages, func(m *message) bool { return m.unclaimed || m.offset >= p.end() })
	for _, ch := range p.channels {
		p.drop(ch, p.end(), p.next)
	}
	p.change(func(m *message) { m.unclaimed, m.retained = false, false })
	p.pausedAt, p.trimmed = p.next, p.next
}

func (e *entry) setting(p *partition, x state.Setting) {
	i := slices.IndexFunc(p.settings, func(old state.Setting) bool { return old.Channel == x.Channel && old.Name == x.Name })
	switch {
	case x.Channel != 0 && p.channels.get(uint64(x.Channel)) == nil:
		return
	case i < 0:
		p.settings = append(p.settings, x)
	case p.settings[i].Revision == 0 || x.Revision > p.settings[i].Revision:
		p.settings[i] = x
	default:
		return
	}
	switch {
	case e.result.Control.Verb != 0:
		e.control(p, e.result.Control)
	case x.Name == state.RetentionSetting:
		e.forgetIfLegacy(p)
		p.setLimits(state.RetentionOf(x.Value))
	case x.Name == state.DeduplicationSetting:
		p.keys.setRules(state.DeduplicationOf(x.Value), e.after)
	case x.Name == state.SettingWidth:
		width, _ := binary.Uvarint(x.Value)
		p.width = int(width)
	}
}

// remove deletes one message from all channels and from the history.
func (p *partition) remove(offset uint64, why cause) {
	m := p.messages.get(offset)
	if m == nil || offset >= p.end() {
		return
	}
	for _, ch := range p.channels {
		ch.counts[why] += p.drop(ch, offset, offset+1)
	}
	if m.unclaimed {
		p.counts[why]++
	}
	m.unclaimed, m.retained = false, false
	p.release(m)
}

// moves reports whether the entry has moved a message between two partitions. If both are tracked,
// it checks that against what possible returns.
func (e *entry) moves(from, to *partition, offset uint64, possible func() bool) bool {
	moved := e.result.Moved != nil
	if from != nil && to != nil && moved != possible() {
		e.fail(invariant.EntryEffect, "entry %d moves message %d from %s to %s: moved is %t, and must be %t", e.fact.Index, offset, from.topic, to.topic, moved, !moved)
	}
	return moved && e.breach == nil
}

func (e *entry) deadLetter(x state.DeadLetter) {
	from, to := e.partition(x.Partition), e.partition(x.Target)
	moved := e.moves(from, to, x.Offset, func() bool {
		ch := from.channels.get(uint64(x.Channel))
		return ch != nil && ch.epoch == x.Epoch && ch.open.get(x.Offset) != nil
	})
	if moved && from != nil {
		ch := from.channels.get(uint64(x.Channel))
		ch.counts[dead] += from.drop(ch, x.Offset, x.Offset+1)
	}
	if moved && to != nil {
		e.store(to, &message{logTime: x.LogTime, size: int64(len(x.Stored))}, 0) // its own TTL does not apply
		e.compare(to, 0, to.next-1, to.next)
	}
	e.compare(from, 0, x.Offset, x.Offset+1)
}

func (e *entry) redrive(x state.Redrive) {
	from, to := e.partition(x.Partition), e.partition(x.Target)
	moved := e.moves(from, to, x.Offset, func() bool {
		ch := to.channels.get(uint64(x.Channel))
		if from == to || ch == nil || to.paused || x.Offset >= from.end() || from.messages.get(x.Offset) == nil {
			return false
		}
		if x.Level < state.Level3 {
			return to.fits(1, nil)
		}
		return to.limits.MaxLength == 0 || to.length(ch) < to.limits.MaxLength
	})
	if moved && from != nil {
		from.remove(x.Offset, redriven)
	}
	if moved && to != nil {
		e.store(to, newMessage(x.LogTime, x.Stored, x.Sum), x.Channel)
		e.compare(to, 0, to.next-1, to.next)
	}
	e.compare(from, 0, x.Offset, x.Offset+1)
}
