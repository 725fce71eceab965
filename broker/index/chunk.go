package index

import (
	"bytes"
	"encoding/binary"
)

const chunkSize = 64 // messages; an idle topic costs one chunk

// slot is what the index keeps of a message.
type slot struct {
	log  int64
	due  int64
	file uint64
	at   uint64 // offset in the file
	size uint32
	sum  uint32
	flag uint8
}

// The flags of a slot.
const (
	slotUsed    = 1 << iota
	slotCorrupt // see message
	slotPinned  // the body came from another node and stays in memory
	slotFile    // packed only, as those that follow: its file is not the expected one …
	slotDue     // … or its due time
	slotSize    // … or its size
	slotLog     // … or its log time
	slotAt      // … or its place in the file
)

// chunk is a run of index entries that is dropped as a whole. While nobody looks at
// it and no body of it is in memory, it is packed: 5 bytes for a message like the one
// before, so that many that wait take little memory.
type chunk struct {
	slot   *[chunkSize]slot // nil: they are packed
	packed []byte
	bodies *[chunkSize][]byte // in memory; nil: none is
	base   uint64             // offset of the first slot, a multiple of chunkSize
	oldest uint64             // no message is in a journal file before this one …
	newest uint64             // … or behind this one
	used   uint64             // a bit for each slot that has a message
	kept   uint8              // how many bodies are in memory
	defers bool               // some may have been published with a delay
	listed bool               // some may be in a page as well
}

func (c *chunk) has(offset uint64) bool { return c.used>>(offset%chunkSize)&1 != 0 }

// usualPacked is how many bytes mostly do for packed slots.
const usualPacked = 8 + 16*chunkSize

// pack keeps the chunk's slots as bytes.
func (c *chunk) pack(slots *[chunkSize]slot) {
	c.packed, c.slot = bytes.Clone(packSlots(make([]byte, 0, usualPacked), slots)), nil
}

// packSlots appends which slots are used, 8 bytes, and then of each of these the
// flags · the sum, 4 bytes · how far file, due time, size, log time and place are from
// where one would expect them after the slot before, each if the flags say that it is
// elsewhere.
func packSlots(dst []byte, slots *[chunkSize]slot) []byte {
	var used uint64
	for i := range slots {
		used |= uint64(slots[i].flag&slotUsed) << i
	}
	dst = binary.LittleEndian.AppendUint64(dst, used)
	var next expected
	for i := range slots {
		s := &slots[i]
		if s.flag&slotUsed == 0 {
			continue
		}
		at := len(dst)
		dst = binary.LittleEndian.AppendUint32(append(dst, s.flag), s.sum)
		differs := func(flag uint8, by int64) {
			if by != 0 {
				dst[at] |= flag
				dst = binary.AppendVarint(dst, by)
			}
		}
		differs(slotFile, int64(s.file-next.file))
		differs(slotDue, s.due-next.due)
		differs(slotSize, int64(s.size)-int64(next.size))
		differs(slotLog, s.log-next.log)
		differs(slotAt, int64(s.at-next.at))
		next.after(s)
	}
	return dst
}

// look returns the slots for reading: those of a packed chunk in a place that the
// caller has for them.
func (c *chunk) look(unpacked *[chunkSize]slot) *[chunkSize]slot {
	if c.slot != nil {
		return c.slot
	}
	unpackSlots(c.packed, unpacked)
	return unpacked
}

// unpackSlots reads what packSlots wrote; false: it did not.
func unpackSlots(in []byte, slots *[chunkSize]slot) (valid bool) {
	if len(in) < 8 {
		return false
	}
	used := binary.LittleEndian.Uint64(in)
	in = in[8:]
	var next expected
	for i := range slots {
		if slots[i] = (slot{}); used>>i&1 == 0 {
			continue
		}
		if len(in) < 5 {
			return false
		}
		flag, s := in[0], next.slot
		s.flag, s.sum = flag&(slotUsed|slotCorrupt|slotPinned), binary.LittleEndian.Uint32(in[1:])
		in = in[5:]
		if flag&^(slotUsed|slotCorrupt|slotPinned) != 0 {
			differs := func(of uint8) (by int64) {
				if flag&of != 0 {
					var n int
					by, n = binary.Varint(in)
					in = in[max(n, 0):]
				}
				return by
			}
			s.file += uint64(differs(slotFile))
			s.due += differs(slotDue)
			s.size += uint32(differs(slotSize))
			s.log += differs(slotLog)
			s.at += uint64(differs(slotAt))
		}
		slots[i] = s
		next.after(&s)
	}
	return len(in) == 0
}

// expected is what a slot is like when it goes on as those before it did: of the same
// size and time, and as far behind the body before as that was behind its own.
type expected struct {
	slot
	end, gap uint64 // of the body before: where it ends, and how far it began behind another one
}

func (x *expected) after(s *slot) {
	if s.file == x.file {
		x.gap = s.at - x.end
	}
	x.slot, x.end = *s, s.at+uint64(s.size)
	x.at = x.end + x.gap
}
