package journal

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// Remains is what can be read of a possibly damaged file.
type Remains struct {
	Parts     []Part
	BadHeader bool     // the file has data but no valid file header
	Follows   Position // the end of the previous file according to the first batch, or zero
	End       int64    // offset up to which the file is known to have been written
}

// Part is an intact record, or a damaged range of a file. Its payload refers to the file's
// data.
type Part struct {
	Record
	Condition Condition
	From, To  int64 // the part's offsets in the file
	Stray     bool  // no batch header covers the record, so it may be left over from a torn write
}

// Condition says how far a Part can be trusted.
type Condition uint8

// The conditions of a Part.
const (
	Intact     Condition = iota
	Repaired             // one bit near the record's start was wrong, and is corrected in Record
	Fragment             // the record is damaged; its header is plausible, but may be wrong too
	Unreadable           // the range has no usable record header; the payload is the whole range
	LostHeader           // the range is a damaged batch header, and holds no record
)

// Salvage returns every readable record of a possibly damaged file, and the damaged ranges
// between them.
//
// If the file header is damaged, Salvage tries each of the given salts. It also tries a
// salt derived from the file's batches, which usually works even if no other file has the
// same salt.
func Salvage(seq uint64, salts []uint64, data []byte) Remains {
	salt, whole := Salt(seq, data)
	if whole {
		return salvage(seq, salt, data)
	}
	if bytes.Count(data, []byte{0}) == len(data) {
		return Remains{} // the file was never used
	}
	if salt, found := impliedSalt(seq, data); found {
		salts = append(salts[:len(salts):len(salts)], salt) // tried last, because it is derived from bytes that a client may have forged
	}
	for _, salt := range salts {
		if r := salvage(seq, salt, data); len(r.Parts) > 0 {
			r.BadHeader = true
			return r
		}
	}
	size := int64(len(data))
	return Remains{BadHeader: true, End: size, Parts: []Part{{Record: Record{Payload: data}, Condition: Unreadable, To: size}}}
}

// salvage reads a file whose salt is known.
func salvage(seq, salt uint64, data []byte) Remains {
	var r Remains
	read := int64(FileHeaderSize) // offset up to which the file has been accounted for
	batchEnd := read
	for at := read; at < int64(len(data)); {
		h, isBatch := readBatchHeader(salt, Position{seq, at}, data)
		record, n := likelyRecord(salt, Position{seq, at}, data[at:])
		if isBatch && h.durable.File == seq {
			r.End = max(r.End, h.durable.Offset)
		}
		if isBatch && h.isWitness() || !isBatch && n == 0 {
			at += align
			continue
		}
		r.addDamage(salt, Position{seq, read}, at, batchEnd, data)
		if isBatch {
			if at == FileHeaderSize {
				r.Follows = h.durable
			}
			n, batchEnd = BatchHeaderSize, at+h.length
		} else {
			r.Parts = append(r.Parts, Part{Record: record, From: at, To: at + n, Stray: at >= batchEnd})
		}
		at += n
		read, r.End = at, max(r.End, at, batchEnd)
	}
	r.addDamage(salt, Position{seq, read}, r.End, batchEnd, data)
	return r
}

// addDamage splits a damaged range into parts. The range may extend beyond a truncated
// file. batchEnd is the end of the last batch that has a valid header.
func (r *Remains) addDamage(salt uint64, from Position, to, batchEnd int64, data []byte) {
	for at := from.Offset; at < to; {
		in := data[min(at, int64(len(data))):min(to, int64(len(data)))]
		p := Part{Record: Record{Payload: in, At: at}, Condition: Unreadable, From: at, To: to}
		if len(in) >= BatchHeaderSize && at == batchEnd {
			p = Part{Condition: LostHeader, From: at, To: at + BatchHeaderSize}
		} else if record, n := repairRecord(salt, Position{from.File, at}, in); n > 0 {
			p = Part{Record: record, Condition: Repaired, From: at, To: at + n}
		} else if hasPlausibleHeader(in) {
			size := int64(binary.LittleEndian.Uint32(in))
			p.Condition, p.To = Fragment, min(to, at+RecordHeaderSize+padded(size))
			p.Record = Record{
				Group: binary.LittleEndian.Uint32(in[8:]), Kind: in[12], Index: binary.LittleEndian.Uint64(in[16:]), Term: binary.LittleEndian.Uint64(in[24:]),
				Payload: in[RecordHeaderSize:min(RecordHeaderSize+size, int64(len(in)))], At: at + RecordHeaderSize,
			}
		}
		r.Parts, at = append(r.Parts, p), p.To
	}
}

// repairedBytes is the number of bytes at a record's start in which repairRecord tries to
// correct a flipped bit. They cover the fields that say where the record's messages belong.
const repairedBytes = 64

// repairRecord decodes a record in which one bit near the start is flipped. It returns a
// corrected copy and its encoded length, which is 0 if no correction works.
func repairRecord(salt uint64, at Position, in []byte) (Record, int64) {
	if len(in) < RecordHeaderSize {
		return Record{}, 0
	}
	// The flipped bit may be in the size field. Of the sizes above the declared one, try
	// only the one that fills the whole range. This bounds the work for a range of many
	// damaged records.
	size := min(int64(len(in)), RecordSize(int(binary.LittleEndian.Uint32(in))))
	header := bytes.Clone(in[:RecordHeaderSize])
	for bit := range 32 {
		header[bit/8] ^= 1 << (bit % 8)
		if RecordSize(int(binary.LittleEndian.Uint32(header))) == int64(len(in)) {
			size = int64(len(in))
		}
		header[bit/8] ^= 1 << (bit % 8)
	}
	in = bytes.Clone(in[:size])
	for bit := range 8 * min(len(in), repairedBytes) {
		in[bit/8] ^= 1 << (bit % 8)
		if r, n := likelyRecord(salt, at, in); n > 0 {
			return r, n
		}
		in[bit/8] ^= 1 << (bit % 8)
	}
	return Record{}, 0
}

// impliedSalt derives the salt of a file's checksums from the first batch whose header and
// first record are intact. It returns false if there is no such batch.
func impliedSalt(seq uint64, data []byte) (salt uint64, found bool) {
	for at := int64(0); ; at += align {
		next := bytes.Index(data[min(at, int64(len(data))):], []byte(batchMagic))
		if next < 0 {
			return 0, false
		}
		at = padded(at + int64(next))
		record := at + BatchHeaderSize
		if record > int64(len(data)) {
			return 0, false
		}
		salt = saltOf(Position{seq, at}, data[at:record])
		if _, n := likelyRecord(salt, Position{seq, record}, data[record:]); n > 0 {
			return salt, true
		}
	}
}

// saltOf solves for a salt that makes the checksum of the batch header h valid. A 32-bit
// solution always exists. It is equivalent to the real salt in every checksum, because a
// CRC-32 retains only 32 bits of state.
func saltOf(at Position, h []byte) (salt uint64) {
	of := func(salt uint64) uint32 { return sum(salt, at, h[:12], h[16:]) }
	none := of(0)
	// A CRC is linear: each salt bit flips a fixed set of checksum bits. Solve by Gaussian
	// elimination.
	var turns [32]struct { // basis vectors, indexed by the highest checksum bit that they flip
		sum  uint32
		salt uint64
	}
	reduce := func(sum uint32, salt uint64) (uint32, uint64) {
		for bit := 31; bit >= 0; bit-- {
			if t := turns[bit]; sum>>bit&1 != 0 && t.sum != 0 {
				sum, salt = sum^t.sum, salt^t.salt
			}
		}
		return sum, salt
	}
	for i := range 32 {
		s, by := reduce(of(1<<i)^none, 1<<i)
		turns[bits.Len32(s)-1].sum, turns[bits.Len32(s)-1].salt = s, by
	}
	_, salt = reduce(binary.LittleEndian.Uint32(h[12:])^none, 0)
	return salt
}

// Salt returns the salt in a file's header, or false if the header is invalid. It accepts
// both Version and OldVersion.
func Salt(seq uint64, data []byte) (uint64, bool) {
	version := uint32(Version)
	if FileVersion(data) == OldVersion {
		version = OldVersion
	}
	salt, ok, err := readFileHeader(seq, version, data)
	return salt, ok && err == nil
}

// likelyRecord is like cutRecord, for scanning positions that rarely hold a record. It
// rejects implausible headers before it computes the checksum.
func likelyRecord(salt uint64, at Position, in []byte) (Record, int64) {
	if !hasPlausibleHeader(in) {
		return Record{}, 0
	}
	return cutRecord(salt, at, in)
}

// hasPlausibleHeader reports whether the input starts with a record header that is not
// blank and has zeros where every record has them: in the padding, and in the upper three
// bytes of the group ID.
func hasPlausibleHeader(in []byte) bool {
	return len(in) >= RecordHeaderSize && in[9]|in[10]|in[11]|in[13]|in[14]|in[15] == 0 &&
		binary.LittleEndian.Uint64(in)|binary.LittleEndian.Uint64(in[16:]) != 0
}
