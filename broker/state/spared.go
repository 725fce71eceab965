package state

import (
	"fmt"
	"slices"

	"pestle/broker/internal/codec"
)

// SpanList holds ascending spans in their encoded form, so that an entry which has one is comparable.
// The zero value is the empty list.
type SpanList struct{ encoded string }

// ListOf returns a list of spans that neither overlap nor touch.
func ListOf(spans []Span) SpanList {
	if len(spans) == 0 {
		return SpanList{}
	}
	return SpanList{string(appendSpans(nil, spans))}
}

// IsEmpty reports whether the list has no span.
func (l SpanList) IsEmpty() bool { return l.encoded == "" }

func (l SpanList) spans() []Span {
	if l.IsEmpty() {
		return nil
	}
	return decodeSpans(&codec.Decoder{In: []byte(l.encoded)})
}

// NextSpared returns the first offset ≥ o of a delayed message that is retained although it precedes
// RetainFrom, or MaxOffset if there is none.
func (p *Partition) NextSpared(o uint64) uint64 { return p.spared.nextIn(o, MaxOffset) }

// spare keeps those messages in s that are retained now, when RetainFrom passes them.
func (p *Partition) spare(s Span) {
	for lo := p.gaps.Next(max(s.Lo, p.RetainFrom)); lo < s.Hi; {
		hi := min(p.gaps.nextIn(lo, s.Hi), s.Hi)
		p.spared.include(Span{lo, hi})
		lo = p.gaps.Next(hi)
	}
}

// unspare stops retaining the spared messages in s.
func (g *Group) unspare(p *Partition, s Span) {
	parts := slices.Collect(p.spared.within(s))
	g.work.Add(len(parts))
	for _, part := range parts {
		p.spared.remove(part)
		g.release(p, part.Lo, part.Hi)
	}
}

// tagSpared marks the checkpoint section whose records hold a partition and its spared offsets.
const tagSpared = 16

func (g *Group) sparedSection() section {
	s := section{tag: tagSpared}
	for _, p := range g.Partitions {
		if p.spared.Count() > 0 {
			s.data = appendSpans(codec.AppendUint(s.data, uint64(p.ID)), p.spared.Spans())
		}
	}
	return s
}

func (g *Group) loadSpared(d *codec.Decoder) {
	id, spared := d.Uint32(), offsetsOf(decodeSpans(d), 0)
	if p := g.Partition(id); p != nil && !spared.overlaps(Span{p.RetainFrom, MaxOffset}) {
		p.spared = spared
	} else {
		d.Fail(fmt.Errorf("partition %d does not exist, or spares messages that it has not trimmed", id))
	}
}
