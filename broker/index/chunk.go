package index

import (
	"bytes"
	"encoding/binary"
)

const chunkSize = 64 // slots per chunk; an idle topic costs one chunk

// slot is the index entry of one message.
type slot struct {
	log  int64
	due  int64
	file uint64
	at   uint64 // offset of the body in the journal file
	size uint32
	sum  uint32
	flag uint8
}

// The flags of a slot.
const (
	slotUsed    = 1 << iota
	slotCorrupt // see Message.Corrupt
	slotPinned  // the body came from another node and stays in memory
	slotFile    // packed form only: the file differs from the prediction
	slotDue     // packed form only: the due time differs from the prediction
	slotSize    // packed form only: the size differs from the prediction
	slotLog     // packed form only: the log time differs from the prediction
	slotAt      // packed form only: the file offset differs from the prediction
)

// chunk holds the slots of chunkSize consecutive offsets, and is freed as a whole. A chunk
// that is not in use and has no cached body is packed. A message that resembles its
// predecessor then takes 5 bytes, so a large backlog needs little memory.
type chunk struct {
	slot   *[chunkSize]slot // unpacked slots, or nil while the chunk is packed
	packed []byte
	bodies *[chunkSize][]byte // cached bodies by slot, or nil if there are none
	base   uint64             // message offset of the first slot, a multiple of chunkSize
	oldest uint64             // lower bound on the journal file numbers of the messages
	newest uint64             // upper bound on the journal file numbers of the messages
	used   uint64             // bitmap of the slots that hold a message
	kept   uint8              // number of cached bodies
	defers bool               // the chunk may have messages that were published with a delay
	listed bool               // some slots may also be stored in an on-disk page, so Index.Shed can free them
}

func (c *chunk) has(offset uint64) bool { return c.used>>(offset%chunkSize)&1 != 0 }

// usualPacked is a buffer size, in bytes, that is enough for most packed chunks.
const usualPacked = 8 + 16*chunkSize

// pack stores slots in the chunk in packed form, and frees the unpacked array.
func (c *chunk) pack(slots *[chunkSize]slot) {
	c.packed, c.slot = bytes.Clone(packSlots(make([]byte, 0, usualPacked), slots)), nil
}

// packSlots appends the packed encoding of slots to dst. It starts with an 8-byte bitmap of
// the used slots. Each used slot then has its flags, its checksum (4 bytes), and the
// differences of its file, due time, size, log time and file offset from the values
// predicted from the previous slot. A difference is present only if its flag is set.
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

// readSlots returns the chunk's slots for reading. A packed chunk stays packed and is
// decoded into the caller's buffer.
func (c *chunk) readSlots(unpacked *[chunkSize]slot) *[chunkSize]slot {
	if c.slot != nil {
		return c.slot
	}
	unpackSlots(c.packed, unpacked)
	return unpacked
}

// unpackSlots decodes the output of packSlots and reports whether the input was valid.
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

// expected predicts the next slot for the packed encoding. The prediction has the same
// file, size and times as the previous slot, and the same gap between bodies.
type expected struct {
	slot
	end, gap uint64 // file offset where the previous body ends, and the gap that preceded that body
}

func (x *expected) after(s *slot) {
	if s.file == x.file {
		x.gap = s.at - x.end
	}
	x.slot, x.end = *s, s.at+uint64(s.size)
	x.at = x.end + x.gap
}
