package stream

import (
	"errors"
	"fmt"
	"hash/crc32"
)

// Message is a message read from a stream, still in its producer's encoding.
type Message struct {
	Offset uint64
	Data   []byte
	Damage string // describes the corruption of the message's chunk; "" if the chunk is intact
}

// readChunk decodes the messages of a chunk, the unit in which a stream is stored and
// delivered:
//
//	bytes  field
//	1      magic (5) and version
//	1      chunk type; 0 means messages
//	2, 4   entry count, message count; a compressed entry holds several messages
//	8, 8   timestamp, epoch
//	8      offset of the first message
//	4      CRC-32 of the entries
//	4      total length of the entries
//	8      ignored
//	…      each entry: its length, with the highest bit 0, then a message
func readChunk(f fields) ([]Message, error) {
	f.u8()
	if kind := f.u8(); kind != 0 {
		return nil, fmt.Errorf("unexpected chunk type %d", kind)
	}
	entries, messages := f.u16(), f.u32()
	f.take(8 + 8)
	offset, sum := f.u64(), f.u32()
	length := f.u32()
	f.take(8)
	data := fields{rest: f.take(int(length))}
	if f.bad {
		return nil, errShort
	}
	if uint32(entries) != messages {
		return nil, errors.New("unexpected chunk with compressed messages; Pestle's producers do not send any")
	}
	damage := ""
	if is := crc32.ChecksumIEEE(data.rest); is != sum {
		damage = fmt.Sprintf("the message's chunk has the checksum %08x, but its header says %08x", is, sum)
	}
	var list []Message
	for range messages {
		list = append(list, Message{Offset: offset, Data: data.take(int(data.u32())), Damage: damage})
		offset++
	}
	return list, data.err()
}
