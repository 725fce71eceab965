package index

import (
	"bytes"
	"encoding/binary"
)

const chunkSize = 64 // index entries per chunk; an idle topic costs one chunk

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

// The flags of an index entry. In the packed (delta) encoding, each field is predicted from
// the previous entry, and a flag says that the field differs from the prediction.
const (
	slotUsed    = 1 << iota
	slotCorrupt // the body in the journal is damaged
	slotPinned  // the body came from another node and stays in memory
	slotFile    // delta encoding only: the file differs from the predicted one
	slotDue     // delta encoding only: the due time differs from the predicted one
	slotSize    // delta encoding only: the size differs from the predicted one
	slotLog     // delta encoding only: the timestamp differs from the predicted one
	slotAt      // delta encoding only: the file offset differs from the predicted one
)

// chunk holds the index entries (slots) of chunkSize consecutive message offsets, and is
// freed as a whole. A chunk that is not in use and has no cached body is packed with a
// delta encoding. A message that resembles its predecessor then takes 5 bytes, so a large
// backlog needs little memory.
type chunk struct {
	slot   *[chunkSize]slot // the index entries, or nil while they are delta-encoded in packed
	packed []byte
	bodies *[chunkSize]keptBody // cached message bodies, or nil if there are none
	base   uint64               // message offset of the first entry, a multiple of chunkSize
	oldest uint64               // lower bound on the journal file numbers of the messages
	newest uint64               // upper bound on the journal file numbers of the messages
	used   uint64               // bitmap of the offsets that have a message
	kept   uint8                // number of cached bodies
	defers bool                 // the chunk may have messages that were published with a delay
	listed bool                 // some entries may also be stored on disk, so Index.Shed can free them
}

func (c *chunk) has(offset uint64) bool { return c.used>>(offset%chunkSize)&1 != 0 }

// usualPacked is a buffer size, in bytes, that is enough for the delta encoding of most
// chunks.
const usualPacked = 8 + 16*chunkSize

// pack delta-encodes the given index entries into the chunk, and frees its decoded array.
func (c *chunk) pack(slots *[chunkSize]slot) {
	c.packed, c.slot = bytes.Clone(packSlots(make([]byte, 0, usualPacked), slots)), nil
}

// packSlots appends the delta encoding of a chunk's index entries (slots) to dst. It starts
// with an 8-byte bitmap of the used slots. Each used slot then has its flags and its
// checksum (4 bytes). Its file, due time, size, timestamp and file offset are predicted
// from the previous slot. For each wrong prediction, a flag is set and the difference
// follows.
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

// readSlots returns the chunk's index entries for reading. A delta-encoded chunk stays
// encoded, and its entries are decoded into the caller's buffer.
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

// expected predicts the next index entry for the delta encoding. The prediction has the
// same file, size and times as the previous entry, and the same gap between message bodies.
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
