package state

import (
	"encoding/binary"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/journal"
)

// Copy is a message together with its body. Copies are sent between nodes. They are also
// written to the journal when the message's publish entry is not there, or is about to be
// removed by compaction.
type Copy struct {
	index.Message
	Content []byte
}

// CopyOverhead is the approximate encoded size of a Copy without its body, in bytes.
const CopyOverhead = 24

const maxPreallocated = 4096 // most copies that DecodeCopies preallocates

// AppendCopies encodes messages of one partition, which must be sorted by offset, and
// appends them to dst. The encoding is the version and the partition, and then for each
// message: the gap from the previous offset, timestamp, due time, size, CRC-32C of the body
// (4 bytes) and body.
func AppendCopies(dst []byte, partition uint32, list []Copy) []byte {
	dst = codec.AppendUint(append(dst, Version), uint64(partition))
	from := uint64(0)
	for _, x := range list {
		dst = codec.AppendInt(codec.AppendInt(codec.AppendUint(dst, x.Offset-from), x.LogTime), x.Due)
		dst = binary.LittleEndian.AppendUint32(codec.AppendUint(dst, uint64(x.Size)), x.Sum)
		dst = append(dst, x.Content...)
		from = x.Offset + 1
	}
	return dst
}

// DecodeCopies decodes the output of AppendCopies and appends the messages to list, which
// may be nil. It computes the bodies' journal positions from the given position of the
// input.
func DecodeCopies(in []byte, at journal.Position, list []Copy) (partition uint32, copies []Copy, err error) {
	d := NewDecoder(in)
	partition = d.Uint32()
	for from := uint64(0); len(d.In) > 0; {
		var x Copy
		x.Offset = decodeOffset(d, from)
		x.LogTime, x.Due, x.Size, x.Sum = d.Int(), d.Int(), d.Uint32(), d.Fixed32()
		x.Where = journal.Position{File: at.File, Offset: at.Offset + int64(len(in)-len(d.In))}
		x.Content = d.Take(uint64(x.Size))
		if d.Err != nil {
			break
		}
		if cap(list) == 0 {
			list = make([]Copy, 0, min(len(in)/(int(x.Size)+CopyOverhead), maxPreallocated)+1)
		}
		list, from = append(list, x), x.Offset+1
	}
	return partition, list, d.Err
}
