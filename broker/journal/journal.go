// Package journal defines the format of a node's journal, the write-ahead log
// to which every change is appended before it is acknowledged. The package
// encodes and decodes batches of records, and distinguishes a torn write from
// corruption. It does no I/O, reads no clock and does not interpret records.
//
// A journal is a sequence of files numbered 1, 2, 3 …, of which the oldest may
// have been removed. A file is either created full of zeros, or recycled from a
// retired file under a new number (see below). It holds a file header followed
// by batches, each at a multiple of 8 bytes:
//
//	file header, 40 bytes, at offset 0
//	 0  8  magic "PSTLJRNL"
//	 8  4  version, 2
//	12  4  zero
//	16  8  sequence number of the file
//	24  8  salt of the file
//	32  4  CRC-32C of bytes 0..31
//	36  4  zero
//
//	batch, what one sync makes durable
//	 0  4  magic "BTCH"
//	 4  4  length of the batch with this header, a multiple of 8
//	 8  4  number of records; 0: a mark, which only carries the position below
//	12  4  CRC-32C of the file's salt and sequence number, the batch's offset
//	       and bytes 0..11 and 16..47
//	16  8  durable position: file …
//	24  8  … and offset up to which the journal was durable when the batch was
//	       written
//	32  8  log time, ns
//	40  8  wall time, ns since the Unix epoch
//	48     records
//
//	record
//	 0  4  length of the payload
//	 4  4  CRC-32C of the file's salt and sequence number, the record's offset,
//	       bytes 0..3 and 8..31, payload and padding
//	 8  4  group
//	12  1  kind
//	13  3  zero
//	16  8  index in the group, from 1
//	24  8  term
//	32     payload, padded with zeros to a multiple of 8
//
// Numbers are little-endian. A batch is valid when all its CRCs match. The CRCs
// cover the file number and the offset, so a block that ends up in the wrong
// place is invalid. The salt is a random number that clients do not know, so a
// client cannot publish bytes that a scan would mistake for a batch.
//
// The durable position distinguishes a torn write from corruption. A crash may
// leave arbitrary data after the last sync, so whatever follows the last valid
// batch is a torn tail and may be discarded, unless some batch header says that
// it was durable. In that case acknowledged records are corrupt, and the node
// must not start as if they had never existed. This relies on the writer
// following these rules:
//
//   - A file's header is durable before the file's first batch is written, so
//     an invalid header that is followed by any data means corruption.
//   - Only one sync runs at a time, and the next batch is written after it, so
//     at most one batch is not durable.
//   - A file's last batch is durable before the next file's first batch is
//     written. That batch's durable position is the end of the previous file.
//   - When the journal is idle for a while, the writer appends a mark, a batch
//     without records, which declares the last batch durable. It also writes a
//     witness with the same durable position in a separate sector, because one
//     damaged sector could destroy both the mark and the batch.
//
// A witness is a deliberately impossible batch header: it claims one record but
// has the length of a mark. It therefore never counts as a batch, even if the
// journal comes to end right before it, and can stay until it is overwritten.
//
// A recycled file is full of old batches. Their CRCs are invalid under the new
// file number, so the journal ends where the new batches end. The new header is
// written and synced before the file is renamed, so an invalid header in a
// recycled file means corruption, whatever follows it.
//
// Example:
//
//	file := journal.AppendFileHeader(nil, 1, salt)
//	at := journal.Position{File: 1, Offset: int64(len(file))}
//	file = journal.AppendBatch(file, salt, at, journal.Batch{
//		LogTime: 5, Records: []journal.Record{{Group: 1, Kind: 3, Index: 1, Payload: body}},
//	})
//	var r journal.Reader
//	batches, err := r.Feed(1, file) // on error, the node must not start
//	tail := r.Finish()              // where to append, and what to repair first
package journal

import (
	"encoding/binary"
	"hash/crc32"
	"math"
)

// Sizes in bytes. The package comment has the layouts.
const (
	FileHeaderSize   = 40
	BatchHeaderSize  = 48
	RecordHeaderSize = 32
	MarkSize         = BatchHeaderSize // size of a mark: an empty batch that declares the preceding batches durable

	align  = 8
	sector = 4 << 10 // largest unit in which a disk corrupts data, in bytes
)

// Format versions in the file header. Both have the same batches and records, and differ in
// the records' payloads.
const (
	Version    = 2 // the version that this binary writes
	OldVersion = 1 // the version of release 0.1.0, which is migrated at startup
)

const (
	fileMagic  = "PSTLJRNL"
	batchMagic = "BTCH"
)

// Position is a place in the journal.
type Position struct {
	File   uint64 // sequence number of the file, from 1; the zero Position precedes all others
	Offset int64  // byte offset in the file
}

// Before reports whether p precedes q.
func (p Position) Before(q Position) bool {
	return p.File < q.File || p.File == q.File && p.Offset < q.Offset
}

// Record is one journal record of one group. This package does not interpret Kind or
// Payload.
type Record struct {
	Group   uint32
	Kind    uint8
	Index   uint64
	Term    uint64
	Payload []byte
	// Rest continues the payload of a record that is to be written. Its parts never change, so a
	// writer need not copy them. Readers return the whole payload in Payload.
	Rest [][]byte

	At int64 // offset of the payload in its file; set by readers, ignored by AppendBatch
}

// Batch is a list of records that are written together and made durable by one sync.
type Batch struct {
	Durable  Position // end of the journal's durable data when the batch was written
	LogTime  int64    // the node's own clock, which never goes backwards, when the batch was written; in ns
	WallTime int64    // ns since the Unix epoch
	Records  []Record

	At int64 // offset of the batch in its file; set by readers, ignored by AppendBatch
}

// Size returns the encoded size of the record.
func (r *Record) Size() int64 { return RecordSize(len(r.Payload) + SizeOf(r.Rest)) }

// SizeOf returns the total length of parts.
func SizeOf(parts [][]byte) (n int) {
	for _, part := range parts {
		n += len(part)
	}
	return n
}

// RecordSize returns the encoded size of a record with a payload of n bytes.
func RecordSize(n int) int64 { return RecordHeaderSize + padded(int64(n)) }

func padded(n int64) int64 { return (n + align - 1) &^ (align - 1) }

// AppendFileHeader appends the header of file seq.
func AppendFileHeader(dst []byte, seq, salt uint64) []byte {
	start := len(dst)
	dst = append(dst, fileMagic...)
	dst = binary.LittleEndian.AppendUint32(dst, Version)
	dst = binary.LittleEndian.AppendUint32(dst, 0)
	dst = binary.LittleEndian.AppendUint64(dst, seq)
	dst = binary.LittleEndian.AppendUint64(dst, salt)
	dst = binary.LittleEndian.AppendUint32(dst, crc32.Checksum(dst[start:], castagnoli()))
	return binary.LittleEndian.AppendUint32(dst, 0)
}

// AppendBatch appends the encoding of b to dst. The checksums cover the file's salt and the
// position at which the batch will be written, whose offset must be a multiple of 8.
func AppendBatch(dst []byte, salt uint64, at Position, b Batch) []byte {
	dst, _ = AppendBatchAround(dst, salt, at, b, math.MaxInt)
	return dst
}

// Gap is a part of a batch that AppendBatchAround has left out.
type Gap struct {
	Before int // index, in the returned bytes, of the byte that follows the part
	Data   []byte
}

// AppendBatchAround is like AppendBatch, but leaves out each part of a Record.Rest that has at least
// the given size.
func AppendBatchAround(dst []byte, salt uint64, at Position, b Batch, large int) (_ []byte, gaps []Gap) {
	start, size := len(dst), int64(BatchHeaderSize)
	dst = append(dst, batchMagic...)
	dst = append(dst, make([]byte, BatchHeaderSize-len(batchMagic))...)
	for i := range b.Records {
		dst, gaps = appendRecord(dst, gaps, salt, Position{at.File, at.Offset + size}, &b.Records[i], large)
		size += b.Records[i].Size()
	}
	header := dst[start : start+BatchHeaderSize]
	binary.LittleEndian.PutUint32(header[4:], uint32(size))
	binary.LittleEndian.PutUint32(header[8:], uint32(len(b.Records)))
	binary.LittleEndian.PutUint64(header[16:], b.Durable.File)
	binary.LittleEndian.PutUint64(header[24:], uint64(b.Durable.Offset))
	binary.LittleEndian.PutUint64(header[32:], uint64(b.LogTime))
	binary.LittleEndian.PutUint64(header[40:], uint64(b.WallTime))
	binary.LittleEndian.PutUint32(header[12:], sum(salt, at, header[:12], header[16:]))
	return dst, gaps
}

// WitnessAt returns the offset for a witness, which is a spare copy of the journal's
// durable position, given that the journal ends at offset end. It is the next sector
// boundary, so one damaged sector cannot destroy both the witness and earlier data.
func WitnessAt(end int64) int64 { return (end + sector - 1) / sector * sector }

// AppendWitness appends a witness to dst: a header that is not part of any batch and only
// records how far the journal was durable. It must be written at the given position.
func AppendWitness(dst []byte, salt uint64, at, durable Position) []byte {
	start := len(dst)
	dst = AppendBatch(dst, salt, at, Batch{Durable: durable})
	h := dst[start:]
	binary.LittleEndian.PutUint32(h[8:], 1)
	binary.LittleEndian.PutUint32(h[12:], sum(salt, at, h[:12], h[16:]))
	return dst
}

func appendRecord(dst []byte, gaps []Gap, salt uint64, at Position, r *Record, large int) ([]byte, []Gap) {
	start, size := len(dst), int64(len(r.Payload)+SizeOf(r.Rest))
	dst = binary.LittleEndian.AppendUint32(dst, uint32(size))
	dst = binary.LittleEndian.AppendUint32(dst, 0)
	dst = binary.LittleEndian.AppendUint32(dst, r.Group)
	dst = append(dst, r.Kind, 0, 0, 0)
	dst = binary.LittleEndian.AppendUint64(dst, r.Index)
	dst = binary.LittleEndian.AppendUint64(dst, r.Term)
	dst = append(dst, r.Payload...)
	crc := sum(salt, at, dst[start:start+4], dst[start+8:])
	for _, part := range r.Rest {
		if crc = crc32.Update(crc, castagnoli(), part); len(part) >= large {
			gaps = append(gaps, Gap{len(dst), part})
		} else {
			dst = append(dst, part...)
		}
	}
	end := len(dst)
	dst = append(dst, make([]byte, padded(size)-size)...)
	binary.LittleEndian.PutUint32(dst[start+4:], crc32.Update(crc, castagnoli(), dst[end:]))
	return dst, gaps
}

// Sum returns the CRC-32C of a message body. It verifies a body that is read without the
// rest of its record.
func Sum(body []byte) uint32 { return crc32.Checksum(body, castagnoli()) }

// sum returns the CRC-32C of the salt, the position, a and b.
func sum(salt uint64, at Position, a, b []byte) uint32 {
	var where [24]byte
	binary.LittleEndian.PutUint64(where[:], salt)
	binary.LittleEndian.PutUint64(where[8:], at.File)
	binary.LittleEndian.PutUint64(where[16:], uint64(at.Offset))
	table, crc := castagnoli(), ^uint32(0)
	for _, x := range where { // passing the array to package crc32 would move it to the heap
		crc = table[byte(crc)^x] ^ crc>>8
	}
	return crc32.Update(crc32.Update(^crc, table, a), table, b)
}

// castagnoli returns the CRC-32C table, which package crc32 builds only once.
func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }
