package journal

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// Salvage returns every readable record of a possibly damaged file. The records are grouped
// into runs, with unreadable data between one run and the next. The last run is empty if
// the file ends in unreadable data. The records refer to data.
//
// If the file header is damaged, Salvage tries each of the given salts. It also tries a
// salt derived from the file's batches, which usually works even if no other file has the
// same salt.
func Salvage(seq uint64, salts []uint64, data []byte) (runs [][]Record) {
	salt, whole := Salt(seq, data)
	if whole {
		salts = []uint64{salt}
	} else if salt, found := impliedSalt(seq, data); found {
		salts = append(salts[:len(salts):len(salts)], salt) // tried last, because a client may have forged it
	}
	for _, salt := range salts {
		var run []Record
		end, damaged := int64(0), false // end of the latest batch; whether damage followed the latest record
		for at := int64(FileHeaderSize); at < int64(len(data)); {
			if h, ok := readBatchHeader(salt, Position{seq, at}, data); ok {
				end = at + h.length
				at += BatchHeaderSize
				continue
			}
			if r, n := likelyRecord(salt, Position{seq, at}, data[at:]); n > 0 {
				run, damaged = append(run, r), false
				at += n
				continue
			}
			damaged = damaged || at < end
			if at += align; len(run) > 0 {
				runs, run = append(runs, run), nil
			}
		}
		if len(run) > 0 || damaged {
			runs = append(runs, run)
		}
		if len(runs) > 0 {
			break
		}
	}
	if len(runs) == 0 && !whole && bytes.Count(data, []byte{0}) < len(data) {
		runs = [][]Record{nil} // report damage, so that the file is not mistaken for an empty one
	}
	return runs
}

// impliedSalt derives the salt from the first batch whose header and first record are
// intact. It returns false if there is no such batch.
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
	if len(in) < RecordHeaderSize || in[13]|in[14]|in[15] != 0 || in[10]|in[11] != 0 {
		return Record{}, 0
	}
	return cutRecord(salt, at, in)
}
