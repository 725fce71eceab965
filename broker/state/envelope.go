package state

import (
	"encoding/binary"
	"fmt"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/journal"
	"pestle/broker/nsq"
)

// Content is a message as its producer sent it.
//
// A message that has only a body is stored as that body. Any other message is stored in an
// envelope, which the index, the cache, compaction, repair and snapshots treat as opaque
// bytes. The checksum tells the two apart; see index.IsEnvelope. An envelope is:
//
//	index.EnvelopeMagic · flags · [key] · [count · (name · value)…] · [time] · body
type Content struct {
	Key     []byte // nil if the message has no key; an empty key is a key
	Headers []Header
	Time    int64  // the producer's timestamp, in ns since the Unix epoch, or 0
	Body    []byte // nil if the message has no value, as a Kafka tombstone has none
}

// Header is one header of a message. The format allows a name to occur more than once.
type Header = nsq.Header

// The flags of an envelope, the stored form of a message that has more than a body. Each
// flag but the last says that an optional field is present.
const (
	hasKey = 1 << iota
	hasHeaders
	hasTime
	hasNoBody
	envelopeFlags = 1<<iota - 1
)

func (c Content) flags() uint64 {
	return codec.Bit(c.Key != nil)*hasKey | codec.Bit(len(c.Headers) > 0)*hasHeaders |
		codec.Bit(c.Time != 0)*hasTime | codec.Bit(c.Body == nil)*hasNoBody
}

// Seal returns the bytes to store for the message, and their checksum.
func (c Content) Seal() (stored []byte, sum uint32) {
	flags := c.flags()
	if flags == 0 {
		return c.Body, journal.Sum(c.Body)
	}
	stored = codec.AppendUint([]byte{index.EnvelopeMagic}, flags)
	if flags&hasKey != 0 {
		stored = codec.AppendBytes(stored, c.Key)
	}
	if flags&hasHeaders != 0 {
		stored = codec.AppendUint(stored, uint64(len(c.Headers)))
		for _, h := range c.Headers {
			stored = codec.AppendBytes(codec.AppendBytes(stored, h.Name), h.Value)
		}
	}
	if flags&hasTime != 0 {
		stored = binary.LittleEndian.AppendUint64(stored, uint64(c.Time))
	}
	stored = append(stored, c.Body...)
	return stored, index.EnvelopeSum(stored)
}

// Open decodes a stored message; it is the inverse of Content.Seal. The result aliases the
// input.
func Open(stored []byte, sum uint32) Content {
	if index.IsEnvelope(stored, sum) {
		if c, err := decodeEnvelope(stored); err == nil { // cannot fail for a stored message, because entries are validated before they are applied
			return c
		}
	}
	return Content{Body: stored}
}

// BodyOf returns the body of a stored message. It is cheaper than Open for a message that
// has only a body.
func BodyOf(stored []byte, sum uint32) []byte {
	if len(stored) == 0 || stored[0] != index.EnvelopeMagic {
		return stored
	}
	return Open(stored, sum).Body
}

func decodeEnvelope(stored []byte) (c Content, err error) {
	d := codec.Decoder{In: stored[1:]}
	flags := d.Uint()
	if flags&^envelopeFlags != 0 {
		return c, fmt.Errorf("message envelope has unknown flags %#x", flags)
	}
	if flags&hasKey != 0 {
		c.Key = d.Bytes()
	}
	if flags&hasHeaders != 0 {
		for range d.Count(2) {
			c.Headers = append(c.Headers, Header{Name: d.Bytes(), Value: d.Bytes()})
		}
	}
	if flags&hasTime != 0 {
		c.Time = int64(d.Fixed64())
	}
	if flags&hasNoBody == 0 {
		c.Body = d.Take(uint64(len(d.In)))
	}
	return c, d.End()
}
