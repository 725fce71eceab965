package state

import (
	"cmp"
	"iter"
	"slices"
	"sort"

	"pestle/broker/internal/codec"
)

// ByOffset maps message offsets to values and keeps them in order. There can be millions,
// so that sorting them for a checkpoint or a new leader would stall the node. Like Offsets,
// it is split into blocks. The zero value is empty.
type ByOffset[V any] struct {
	blocks [][]offsetValue[V] // no block is empty
	count  int
	block  int // overrides blockValues if it is not 0
}

type offsetValue[V any] struct {
	offset uint64
	value  V
}

// blockValues is the maximum number of values in a block.
const blockValues = 256

// Len returns the number of offsets that have a value.
func (s *ByOffset[V]) Len() int { return s.count }

// find locates the first offset ≥ o, and returns its block and its index in that block. If
// there is no such offset, b is the number of blocks.
func (s *ByOffset[V]) find(o uint64) (b, i int) {
	b = sort.Search(len(s.blocks), func(b int) bool { return s.blocks[b][len(s.blocks[b])-1].offset >= o })
	if b < len(s.blocks) {
		block := s.blocks[b]
		i = sort.Search(len(block), func(i int) bool { return block[i].offset >= o })
	}
	return b, i
}

// Get returns the value of an offset, and whether it has one.
func (s *ByOffset[V]) Get(o uint64) (value V, ok bool) {
	if b, i := s.find(o); b < len(s.blocks) && s.blocks[b][i].offset == o {
		return s.blocks[b][i].value, true
	}
	return value, false
}

// Has reports whether an offset has a value.
func (s *ByOffset[V]) Has(o uint64) bool {
	_, ok := s.Get(o)
	return ok
}

// Set sets the value of an offset.
func (s *ByOffset[V]) Set(o uint64, value V) {
	b, i := s.find(o)
	switch {
	case b < len(s.blocks) && s.blocks[b][i].offset == o:
		s.blocks[b][i].value = value
		return
	case b < len(s.blocks):
	case b > 0 && len(s.blocks[b-1]) < cmp.Or(s.block, blockValues):
		b--
		i = len(s.blocks[b])
	default: // ascending offsets fill each block completely
		s.blocks = append(s.blocks, nil)
	}
	s.count++
	block := slices.Insert(s.blocks[b], i, offsetValue[V]{o, value})
	s.blocks[b] = block
	if half := len(block) / 2; len(block) > cmp.Or(s.block, blockValues) {
		s.blocks[b] = slices.Clone(block[:half])
		s.blocks = slices.Insert(s.blocks, b+1, slices.Clone(block[half:]))
	}
}

// Delete removes the values of the offsets in x.
func (s *ByOffset[V]) Delete(x Span) {
	for {
		b, i := s.find(x.Lo)
		if b == len(s.blocks) || s.blocks[b][i].offset >= x.Hi {
			return
		}
		block, end := s.blocks[b], i
		for end < len(block) && block[end].offset < x.Hi {
			end++
		}
		s.count -= end - i
		switch block = slices.Delete(block, i, end); {
		case len(block) == 0:
			s.blocks = RemoveAt(s.blocks, b)
		case len(block) < cap(block)/4:
			s.blocks[b] = slices.Clone(block)
		default:
			s.blocks[b] = block
		}
	}
}

// Clear removes all values.
func (s *ByOffset[V]) Clear() { *s = ByOffset[V]{block: s.block} }

// From yields the offsets from o on with their values, in ascending order.
func (s *ByOffset[V]) From(o uint64) iter.Seq2[uint64, V] {
	return func(yield func(uint64, V) bool) {
		for b, i := s.find(o); b < len(s.blocks); b, i = b+1, 0 {
			for _, x := range s.blocks[b][i:] {
				if !yield(x.offset, x.value) {
					return
				}
			}
		}
	}
}

// encode appends the number of values and then, for each, the gap from the previous offset
// and the value. This is the format of appendAttempts and appendDueTimes. The size argument
// estimates the bytes per value, for preallocation.
func (s *ByOffset[V]) encode(dst []byte, usual int, appendValue func([]byte, V) []byte) []byte {
	dst = codec.AppendUint(slices.Grow(dst, s.count*usual), uint64(s.count))
	from := uint64(0)
	for o, value := range s.From(0) {
		dst, from = appendValue(codec.AppendUint(dst, o-from), value), o+1
	}
	return dst
}
