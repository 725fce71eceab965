package promise

import (
	"pestle/broker/state"
	"pestle/sim/invariant"
)

// seek repositions a channel, and checks the counts that the broker gives its client.
func (e *entry) seek(p *partition, x state.Seek, reported state.SeekResult) {
	ch := p.channels.get(uint64(x.Channel))
	if ch == nil || ch.epoch != x.Epoch {
		return
	}
	if e.forgetIfLegacy(p); e.partition(p.id) == nil {
		return
	}
	position := p.end()
	if rest := p.messages.from(x.Offset); len(rest) > 0 {
		position = min(position, rest[0].offset)
	}
	if ch.start = position; x.Backwards && len(ch.open) > 0 {
		ch.start = min(position, ch.open[0].offset)
	}
	want := state.SeekResult{Skipped: e.skip(p, ch, x, position)}
	for _, m := range p.messages.from(position) {
		if !m.private && ch.open.get(m.offset) == nil {
			ch.hold(m, e.after.Level >= state.Level3)
			want.Replayed++
		}
	}
	ch.counts[skipped] += want.Skipped
	ch.epoch, ch.watermark, ch.soughtAt = ch.epoch+1, max(ch.start, min(ch.watermark, position)), max(x.LogTime, e.after.LogTime)
	for _, h := range ch.open.from(ch.watermark) {
		*h = holding{message: h.message, replayed: h.replayed}
	}
	if reported != want {
		e.fail(invariant.EntryEffect, "a seek of %s/%s to offset %d reports %+v, and must report %+v", p.topic, ch.name, x.Offset, reported, want)
	}
}

// skip drops the messages before a seek's position that the channel gives up, and returns their number.
func (e *entry) skip(p *partition, ch *channel, x state.Seek, position uint64) (n int64) {
	if !x.Backwards {
		return p.drop(ch, 0, position)
	}
	for _, h := range ch.open.between(ch.watermark, position) {
		if !h.replayed || x.Spared.Has(h.offset) {
			continue
		}
		if n += p.drop(ch, h.offset, h.offset+1); h.due.clock > x.LogTime {
			e.fail(invariant.RemovalReason, "a seek backwards skips message %d of %s/%s, which is not due yet", h.offset, p.topic, ch.name)
		}
	}
	return n
}
