package journal

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
)

// content is the result of scanning one journal file.
type content struct {
	batches []Batch
	salt    uint64
	end     int64    // offset at which the valid batches end, or 0 if there is no file header
	used    bool     // nonzero bytes follow the file header, possibly stale data in a recycled file
	torn    int64    // where the last torn batch with a valid header ends; equal to c.end if there is none
	synced  Position // highest durable position in any valid batch header, including those in the torn tail
}

// scan parses journal file seq. It returns an error if the file header is damaged, or is
// for another file or format version. The records refer to data.
func scan(seq uint64, version uint32, data []byte) (content, error) {
	var c content
	body := data[min(FileHeaderSize, len(data)):]
	c.used = len(body) > 0 && body[0] != 0 || bytes.Count(body, []byte{0}) < len(body)
	salt, valid, err := readFileHeader(seq, version, data)
	if !valid && err == nil && c.used {
		err = fmt.Errorf("journal file %d is damaged at offset 0: the file has data but no valid header; %s", seq, remedy)
	}
	if !valid || err != nil {
		return c, err
	}
	c.salt, c.end = salt, FileHeaderSize
	c.batches = slices.Grow(c.batches, estimateBatches(body))
	for {
		b, n := cutBatch(salt, Position{seq, c.end}, data)
		if n == 0 {
			break
		}
		c.batches = append(c.batches, b)
		c.end += n
		c.synced = later(c.synced, b.Durable)
	}
	c.torn = c.end
	// Search past the unreadable batch for valid headers, which may prove that it was
	// durable. Skip the contents of each batch that is found.
	for at := c.end; at < int64(len(data)); {
		next := bytes.Index(data[at:], []byte(batchMagic))
		if next < 0 {
			break
		}
		at = padded(at + int64(next))
		h, ok := readBatchHeader(salt, Position{seq, at}, data)
		if !ok {
			at += align
			continue
		}
		c.synced = later(c.synced, h.durable)
		if h.isWitness() {
			at += BatchHeaderSize
			continue
		}
		c.torn = min(at+max(BatchHeaderSize, padded(h.length)), int64(len(data)))
		at += max(align, padded(h.length))
	}
	return c, nil
}

func later(p, q Position) Position {
	if p.Before(q) {
		return q
	}
	return p
}

// FileVersion returns the format version of the file that starts with data, or 0 if data
// does not start with a valid file header.
func FileVersion(data []byte) uint32 {
	if len(data) < FileHeaderSize || string(data[:8]) != fileMagic ||
		binary.LittleEndian.Uint32(data[32:]) != crc32.Checksum(data[:32], castagnoli()) {
		return 0
	}
	return binary.LittleEndian.Uint32(data[8:])
}

// readFileHeader returns the salt of file seq, or false if data does not start with a valid
// file header. It returns an error if the header has a different format version or sequence
// number.
func readFileHeader(seq uint64, version uint32, data []byte) (salt uint64, ok bool, err error) {
	v := FileVersion(data)
	if v == 0 || binary.LittleEndian.Uint32(data[12:]) != 0 || binary.LittleEndian.Uint32(data[36:]) != 0 {
		return 0, false, nil
	}
	if v != version {
		return 0, false, fmt.Errorf("journal file %d has format version %d, but this binary reads version %d; use the release of Pestle that wrote it", seq, v, version)
	}
	if is := binary.LittleEndian.Uint64(data[16:]); is != seq {
		return 0, false, fmt.Errorf("journal file %d has the header of file %d; restore the file's original name, or restore the data directory from a backup", seq, is)
	}
	return binary.LittleEndian.Uint64(data[24:]), true, nil
}

// batchHeader is the decoded header of a batch. The header has a CRC of its own, separate
// from the records.
type batchHeader struct {
	length  int64
	count   uint32
	durable Position
	log     int64
	wall    int64
}

func (h *batchHeader) isWitness() bool { return h.count > 0 && h.length == BatchHeaderSize }

// readBatchHeader decodes the batch header at a position. It returns false if there is no
// valid header there.
func readBatchHeader(salt uint64, at Position, data []byte) (batchHeader, bool) {
	if int64(len(data)) < at.Offset+BatchHeaderSize {
		return batchHeader{}, false
	}
	h := data[at.Offset : at.Offset+BatchHeaderSize]
	if string(h[:4]) != batchMagic || binary.LittleEndian.Uint32(h[12:]) != sum(salt, at, h[:12], h[16:]) {
		return batchHeader{}, false
	}
	offset := binary.LittleEndian.Uint64(h[24:])
	if offset > math.MaxInt64 {
		return batchHeader{}, false
	}
	return batchHeader{
		length:  int64(binary.LittleEndian.Uint32(h[4:])),
		count:   binary.LittleEndian.Uint32(h[8:]),
		durable: Position{binary.LittleEndian.Uint64(h[16:]), int64(offset)},
		log:     int64(binary.LittleEndian.Uint64(h[32:])),
		wall:    int64(binary.LittleEndian.Uint64(h[40:])),
	}, true
}

// Head decodes the first batch from data, which is a prefix of file seq. The batch has only
// the records that are complete in data, and they refer to data. next is the length of the
// prefix needed to decode one more record, or 0 if no further record can be read.
func Head(seq uint64, data []byte) (b Batch, next int64) {
	salt, ok := Salt(seq, data)
	h, valid := readBatchHeader(salt, Position{seq, FileHeaderSize}, data)
	if !ok || !valid {
		return Batch{}, 0
	}
	b = Batch{Durable: h.durable, LogTime: h.log, WallTime: h.wall, At: FileHeaderSize}
	at := int64(FileHeaderSize + BatchHeaderSize)
	for range h.count {
		rest := data[at:]
		r, n := cutRecord(salt, Position{seq, at}, rest)
		if n == 0 && len(rest) < RecordHeaderSize {
			return b, at + RecordHeaderSize
		}
		if n == 0 {
			next = at + RecordSize(int(binary.LittleEndian.Uint32(rest)))
			if next <= int64(len(data)) {
				next = 0
			}
			return b, next
		}
		b.Records = append(b.Records, r)
		at += n
	}
	return b, 0
}

// estimateBatches counts the batches after a file's header by their lengths, without verifying
// any checksum.
func estimateBatches(body []byte) (n int) {
	for ; len(body) >= BatchHeaderSize && string(body[:4]) == batchMagic; n++ {
		length := max(BatchHeaderSize, int64(binary.LittleEndian.Uint32(body[4:])))
		body = body[min(length, int64(len(body))):]
	}
	return n
}

// cutBatch returns the batch at a position and its length, 0 when there is no
// valid one.
func cutBatch(salt uint64, at Position, data []byte) (Batch, int64) {
	h, ok := readBatchHeader(salt, at, data)
	if !ok || h.length%align != 0 || h.length > int64(len(data))-at.Offset ||
		h.length < BatchHeaderSize+int64(h.count)*RecordHeaderSize {
		return Batch{}, 0
	}
	b := Batch{Durable: h.durable, LogTime: h.log, WallTime: h.wall, At: at.Offset}
	rest := data[at.Offset+BatchHeaderSize : at.Offset+h.length]
	b.Records = make([]Record, 0, h.count) // count is bounded by the length check above
	for range h.count {
		where := Position{at.File, at.Offset + h.length - int64(len(rest))}
		r, n := cutRecord(salt, where, rest)
		if n == 0 {
			return Batch{}, 0
		}
		b.Records = append(b.Records, r)
		rest = rest[n:]
	}
	if len(rest) > 0 {
		return Batch{}, 0
	}
	return b, h.length
}

// cutRecord decodes the record at the start of the input, given its position in the
// journal. It returns the record and its encoded length, which is 0 if the record is
// invalid.
func cutRecord(salt uint64, at Position, in []byte) (Record, int64) {
	if len(in) < RecordHeaderSize {
		return Record{}, 0
	}
	payload := int64(binary.LittleEndian.Uint32(in))
	n := RecordHeaderSize + padded(payload)
	if n > int64(len(in)) {
		return Record{}, 0
	}
	if binary.LittleEndian.Uint32(in[4:]) != sum(salt, at, in[:4], in[8:n]) {
		return Record{}, 0
	}
	return Record{
		Group:   binary.LittleEndian.Uint32(in[8:]),
		Kind:    in[12],
		Index:   binary.LittleEndian.Uint64(in[16:]),
		Term:    binary.LittleEndian.Uint64(in[24:]),
		Payload: in[RecordHeaderSize : RecordHeaderSize+payload : RecordHeaderSize+payload],
		At:      at.Offset + RecordHeaderSize,
	}, n
}
