package state

import (
	"fmt"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/tally"
)

// The kinds of entries that discard messages of a partition. They need feature level 2.
const (
	KindTrim    = 25
	KindRemoval = 26
)

// Trim is the entry that discards a partition's oldest history. The leader reads the
// timestamps and sizes and decides, because applying an entry never reads the disk. A Trim
// does not affect channels: their messages expire through delivery progress entries.
type Trim struct {
	Partition uint32
	// Retention holds the limits that the leader applied. The entry has no effect if they
	// have changed since.
	Retention  Retention
	RetainFrom uint64 // new value of History.RetainFrom
	TrimmedAt  int64  // new value of History.TrimmedAt
	KeepFrom   uint64 // if the partition has no channel, the messages below this offset expire

	// Spared lists the delayed messages below RetainFrom that stay retained, and Released those of
	// earlier entries that no longer do. Both need feature level 4.
	Spared, Released SpanList
	// Expired lists messages after KeepFrom that expire too if the partition has no channel. None of
	// them is retained. It needs feature level 4.
	Expired SpanList
}

// Encode returns the payload of the entry.
func (e Trim) Encode() []byte {
	dst := appendUints(e.Retention.append(codec.AppendUint([]byte{Version2}, uint64(e.Partition))), e.RetainFrom, uint64(e.TrimmedAt), e.KeepFrom)
	if e.Spared.IsEmpty() && e.Released.IsEmpty() && e.Expired.IsEmpty() {
		return dst
	}
	dst[0] = Version4
	return appendSpans(appendSpans(appendSpans(dst, e.Spared.spans()), e.Released.spans()), e.Expired.spans())
}

func decodeTrim(in []byte) (Trim, error) {
	d, extended := newDecoder4(in, Version2)
	e := Trim{Partition: d.Uint32(), Retention: decodeRetention(d), RetainFrom: d.Uint(), TrimmedAt: d.Int(), KeepFrom: d.Uint()}
	if extended {
		e.Spared, e.Released, e.Expired = ListOf(decodeSpans(d)), ListOf(decodeSpans(d)), ListOf(decodeSpans(d))
	}
	return e, d.End()
}

func (g *Group) trim(p *Partition, e Trim) {
	if e.Retention != p.Retention {
		return
	}
	from := p.keptFrom()
	if p.Retention.Retains() {
		for _, s := range e.Released.spans() {
			g.unspare(p, s)
		}
		for _, s := range e.Spared.spans() {
			p.spare(Span{s.Lo, min(s.Hi, e.RetainFrom, p.End())})
		}
		p.RetainFrom, p.TrimmedAt = max(p.RetainFrom, min(e.RetainFrom, p.End())), max(p.TrimmedAt, e.TrimmedAt)
	}
	if upTo := min(e.KeepFrom, p.End()); len(p.Channels) == 0 && upTo > p.KeepFrom {
		before := p.Length()
		p.KeepFrom = upTo
		p.Unclaimed += uint64(before - p.Length())
	}
	g.release(p, from, min(p.keptFrom(), p.Next))
	p.dropOldGaps()
	for _, s := range e.Expired.spans() {
		g.expireUnclaimed(p, Span{max(s.Lo, p.KeepFrom), min(s.Hi, p.UnretainedEnd())})
	}
}

// UnretainedEnd returns the offset below which messages are visible, and retained only if spared.
func (p *Partition) UnretainedEnd() uint64 {
	if p.Retention.Retains() {
		return min(p.RetainFrom, p.End())
	}
	return p.End()
}

// expireUnclaimed discards the messages in s, if they wait for the partition's first channel.
func (g *Group) expireUnclaimed(p *Partition, s Span) {
	if g.work.Add(1); len(p.Channels) > 0 || s.Lo >= s.Hi {
		return
	}
	before := p.gaps.Count()
	p.gaps.include(s)
	p.Unclaimed += uint64(p.gaps.Count() - before)
	g.release(p, s.Lo, s.Hi)
}

// discardHistory discards the finished messages that a partition retains.
func (g *Group) discardHistory(p *Partition) {
	if from := p.RetainFrom; p.Retention.Retains() {
		p.RetainFrom = p.Next
		g.unspare(p, Span{0, from})
		g.release(p, from, p.Next)
	}
	p.dropOldGaps()
}

// Removal is the entry that cancels or deletes one message. Every channel treats the
// message as finished, and no replay delivers it. The entry has no effect on a message that
// is not visible to channels yet, because its topic is paused.
type Removal struct {
	Partition uint32
	Offset    uint64
}

// Encode returns the payload of the entry.
func (e Removal) Encode() []byte {
	return appendUints([]byte{Version2}, uint64(e.Partition), e.Offset)
}

func decodeRemoval(in []byte) (Removal, error) {
	d := newDecoder2(in)
	e := Removal{d.Uint32(), decodeOffset(d, 0)}
	return e, d.End()
}

// removeMessage deletes a message or takes it away for a redrive, and returns the channels
// that had not finished it.
func (g *Group) removeMessage(p *Partition, offset uint64, cause tally.Cause) (affected []*Channel) {
	if offset >= p.End() {
		return nil
	}
	if len(p.Channels) == 0 && offset >= p.KeepFrom && p.Needs(offset) {
		g.count(&p.removals, cause, 1)
	}
	s := Span{offset, offset + 1}
	p.spared.remove(s)
	if p.nextKept(offset) == offset {
		p.gaps.Add(s)
	}
	g.work.Add(len(p.Channels))
	for _, ch := range p.Channels {
		if g.finish(p, ch, s) > 0 {
			ch.Removed++
			g.count(&ch.removals, cause, 1)
			affected = append(affected, ch)
		}
	}
	g.release(p, s.Lo, s.Hi)
	return affected
}

// checkHistoryEntry validates an entry of the kinds in this file.
func checkHistoryEntry(kind uint8, payload []byte) error {
	_, err := (&Group{}).applyHistoryEntry(kind, payload)
	return err
}

// applyHistoryEntry applies an entry of the kinds in this file.
func (g *Group) applyHistoryEntry(kind uint8, payload []byte) (done Applied, err error) {
	switch kind {
	case KindTrim:
		e, err := decodeTrim(payload)
		if err != nil {
			return done, fmt.Errorf("trim entry: %w", err)
		}
		if done.Partition = g.Partition(e.Partition); done.Partition != nil {
			g.trim(done.Partition, e)
		}
	case KindRemoval:
		e, err := decodeRemoval(payload)
		if err != nil {
			return done, fmt.Errorf("removal entry: %w", err)
		}
		if done.Partition = g.Partition(e.Partition); done.Partition != nil {
			done.From, done.Affected = e.Offset, g.removeMessage(done.Partition, e.Offset, tally.Deleted)
		}
	}
	return done, nil
}
