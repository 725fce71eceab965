package state

import (
	"encoding/binary"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/journal"
)

// FindMessages searches damaged journal data, at the given position, for intact messages.
// It relies on the size and checksum that precede each stored body. The results have only a
// size, a checksum and a position.
func FindMessages(data []byte, at journal.Position) (list []index.Message) {
	sums := journal.NewRangeSums(data)
	for i := 0; i < len(data); i++ {
		size, n := binary.Uvarint(data[i:min(i+binary.MaxVarintLen32, len(data))])
		body := i + n + 4
		if n <= 0 || size == 0 || body > len(data) || size > uint64(len(data)-body) {
			continue
		}
		end, sum := body+int(size), binary.LittleEndian.Uint32(data[i+n:])
		if actual := sums.Of(body, end); (actual == sum || actual == ^sum) && index.Intact(data[body:end], sum) {
			list = append(list, index.Message{Size: uint32(size), Sum: sum, Where: journal.Position{File: at.File, Offset: at.Offset + int64(body)}})
			i = end - 1
		}
	}
	return list
}

// PublishTarget decodes only the start of a publish entry: its partition and the due time of
// its first message. It returns false if they are invalid.
func PublishTarget(in []byte) (partition uint32, due int64, ok bool) {
	d := &codec.Decoder{In: in}
	level := readEntryLevel(d)
	e := publish{LogTime: int64(d.Fixed64()), Partition: d.Uint32()}
	if level == Level1 || d.Uint()&hasDelay != 0 {
		e.delay = d.Int()
	}
	checkTimestamp(d, e.LogTime)
	return e.Partition, e.due(e.delay), d.Err == nil
}

// Additions returns the partition to which an entry of a data group adds messages or a
// channel, and the messages without their offsets. It needs the journal position of the
// payload. The partition is 0 for other entries and for invalid ones.
func Additions(kind uint8, payload []byte, where journal.Position) (partition uint32, list []Copy) {
	add := func(x published, logTime int64) {
		at := journal.Position{File: where.File, Offset: where.Offset + int64(x.At)}
		list = append(list, Copy{index.Message{LogTime: logTime, Due: x.Due, Size: uint32(len(x.Body)), Sum: x.Sum, Where: at}, x.Body})
	}
	switch kind {
	case KindPublish:
		if e, err := DecodePublish(payload); err == nil {
			for x := range e.Messages {
				if x.Channel != noChannel {
					add(x, e.LogTime)
				}
			}
			return e.Partition, list
		}
	case KindDeadLetter:
		if e, err := decodeDeadLetter(payload); err == nil {
			add(published{Body: e.Stored, Sum: e.Sum, At: len(payload) - len(e.Stored)}, e.LogTime)
			return e.Target, list
		}
	case KindRedrive:
		if e, err := decodeRedrive(payload); err == nil {
			add(published{Body: e.Stored, Sum: e.Sum, At: len(payload) - len(e.Stored)}, e.LogTime)
			return e.Target, list
		}
	case KindChannelOpen:
		if e, err := decodeChannelOpen(payload); err == nil {
			return e.Partition, nil
		}
	}
	return 0, nil
}

// ClosedChannel returns the ID of the channel that a KindChannelClose removes, or 0 if the
// payload is invalid.
func ClosedChannel(payload []byte) uint32 {
	if e, err := decodeChannelClose(payload); err == nil {
		return e.Channel
	}
	return 0
}
