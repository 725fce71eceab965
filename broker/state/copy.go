package state

import (
	"encoding/binary"

	"pestle/broker/codec"
	"pestle/broker/index"
	"pestle/broker/journal"
)

// Copy is a message with its body, as it goes from node to node, and
// into a journal in which its publish is not or not any more.
type Copy struct {
	index.Message
	Content []byte
}

// CopyOverhead is about what a Copy takes on its way beside its body, in bytes.
const CopyOverhead = 24

const maxListed = 4096 // copies that room is made for at once

// AppendCopies appends messages of one partition, in the order of their
// offsets: the version, the partition, and of each message the gap to the offset
// before · log time · due time · size · CRC-32C of the body, 4 bytes · the body.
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

// DecodeCopies appends to a list, which may be nil, what AppendCopies wrote and stands at a
// place in the journal.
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
			list = make([]Copy, 0, min(len(in)/(int(x.Size)+CopyOverhead), maxListed)+1)
		}
		list, from = append(list, x), x.Offset+1
	}
	return partition, list, d.Err
}
