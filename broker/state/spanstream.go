package state

import (
	"cmp"
	"math"
)

// A seek combines whole sets of offsets in one step, and each can have a million spans. Searching one
// set for every span of another takes a microsecond a span. Merging them in order takes nanoseconds.

// spanStream yields ascending spans that neither overlap nor touch. A stream can be read only once.
type spanStream struct {
	head Span // the next span; it starts at beyond if there is none
	next func() Span
}

// beyond is greater than every offset.
const beyond = math.MaxUint64

// spansPerWork is the number of spans whose merging counts as one unit of Work.
const spansPerWork = 64

func newStream(next func() Span) *spanStream { return &spanStream{next(), next} }

func (s *spanStream) isEmpty() bool { return s.head.Lo == beyond }

func (s *spanStream) pop() Span {
	x := s.head
	s.head = s.next()
	return x
}

// only returns the stream of one span, which may be empty.
func only(x Span) *spanStream {
	if x.Lo >= x.Hi {
		x = Span{beyond, beyond}
	}
	return &spanStream{x, func() Span { return Span{beyond, beyond} }}
}

// stream returns the offsets of the set that lie in x. The set must not change while they are read.
func (s *Offsets) stream(x Span, work *Work) *spanStream {
	b, i := s.find(x.Lo)
	blocks, read := s.blocks[b:], 0
	return newStream(func() Span {
		if len(blocks) == 0 || max(blocks[0][i].Lo, x.Lo) >= x.Hi {
			return Span{beyond, beyond}
		}
		part := blocks[0][i]
		i++
		if i == len(blocks[0]) {
			blocks, i = blocks[1:], 0
		}
		read++
		if read%spansPerWork == 0 {
			work.Add(1)
		}
		return Span{max(part.Lo, x.Lo), min(part.Hi, x.Hi)}
	})
}

// or returns the offsets that are in either stream.
func (s *spanStream) or(other *spanStream) *spanStream {
	switch {
	case s.isEmpty():
		return other
	case other.isEmpty():
		return s
	}
	return newStream(func() Span {
		lo := min(s.head.Lo, other.head.Lo)
		x := Span{lo, lo}
		for {
			first := s
			if other.head.Lo < s.head.Lo {
				first = other
			}
			if first.isEmpty() || first.head.Lo > x.Hi {
				return x
			}
			x.Hi = max(x.Hi, first.pop().Hi)
		}
	})
}

// and returns the offsets that are in both streams.
func (s *spanStream) and(other *spanStream) *spanStream {
	return newStream(func() Span {
		for !s.isEmpty() && !other.isEmpty() {
			x := Span{max(s.head.Lo, other.head.Lo), min(s.head.Hi, other.head.Hi)}
			if s.head.Hi < other.head.Hi {
				s.pop()
			} else {
				other.pop()
			}
			if x.Lo < x.Hi {
				return x
			}
		}
		return Span{beyond, beyond}
	})
}

// without returns the offsets that are not in the other stream.
func (s *spanStream) without(other *spanStream) *spanStream {
	if other.isEmpty() {
		return s
	}
	from := uint64(0)
	if other.head.Lo == 0 {
		from = other.pop().Hi
	}
	between := newStream(func() Span {
		x := Span{from, other.head.Lo}
		from = other.pop().Hi
		return x
	})
	return s.and(between)
}

// counted returns the same offsets, and adds their number to n as they are read.
func (s *spanStream) counted(n *int64) *spanStream {
	return newStream(func() Span {
		x := s.pop()
		*n += int64(x.Hi - x.Lo)
		return x
	})
}

// count returns the number of the stream's offsets.
func (s *spanStream) count() (n int64) {
	for !s.isEmpty() {
		x := s.pop()
		n += int64(x.Hi - x.Lo)
	}
	return n
}

// collect returns the stream's offsets as a set with the given block size, which may be 0.
func (s *spanStream) collect(blockSize int) Offsets {
	set, most := Offsets{block: blockSize}, cmp.Or(blockSize, blockSpans)
	var block []Span
	for !s.isEmpty() {
		if len(block) == most {
			set.blocks = append(set.blocks, block)
			block = make([]Span, 0, most)
		}
		x := s.pop()
		block = append(block, x)
		set.count += x.Hi - x.Lo
	}
	if len(block) > 0 {
		set.blocks = append(set.blocks, block)
	}
	return set
}

// unneededIn returns the offsets in x whose messages the partition does not need; see Needs.
func (p *Partition) unneededIn(x Span) *spanStream {
	unkept := only(Span{x.Lo, min(x.Hi, p.keptFrom())}).or(p.gaps.stream(x, p.work))
	unneeded := unkept.without(p.spared.stream(x, p.work))
	for i := len(p.Channels) - 1; i >= 0 && !unneeded.isEmpty(); i-- {
		p.work.Add(1)
		unneeded = unneeded.and(p.doneIn(p.Channels[i], x))
	}
	return unneeded
}

// doneIn returns the offsets in x that a channel does not need; see Channel.Unfinished.
func (p *Partition) doneIn(ch *Channel, x Span) *spanStream {
	return only(Span{x.Lo, min(x.Hi, ch.Start)}).or(ch.Finished.stream(x, p.work))
}

// NeededBelow returns the number of messages before an offset that the partition needs.
func (p *Partition) NeededBelow(offset uint64) int64 {
	end := min(offset, p.Next)
	return int64(end) - p.unneededIn(Span{0, end}).count()
}
