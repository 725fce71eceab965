package state

import (
	"encoding/binary"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/guard"
	"pestle/broker/journal"
)

// DeadLetter is the log entry that moves a message to a dead-letter partition of the same
// group. It atomically finishes the message on its channel and appends a copy to that
// partition. The entry carries the copy, because applying an entry never reads the disk. It
// needs feature level 2.
//
// It has no effect if the message is already finished, the channel has been repositioned
// (its epoch has changed), or the target partition is gone or full.
type DeadLetter struct {
	LogTime            int64 // timestamp, which the leader fills in
	Partition, Channel uint32
	Epoch              uint32
	Offset             uint64
	Published          int64  // the message's timestamp
	Target             uint32 // ID of the partition that receives the copy
	// Stored is the encoded dead-letter message and Sum is its checksum; see Content.Seal.
	// Its headers say where the message came from, why it was given up and how often it
	// failed.
	Stored []byte
	Sum    uint32
}

// Encode returns the payload of the entry.
func (e DeadLetter) Encode() []byte {
	dst := binary.LittleEndian.AppendUint64([]byte{Version2}, uint64(e.LogTime))
	for _, n := range [...]uint64{uint64(e.Partition), uint64(e.Channel), uint64(e.Epoch), e.Offset, uint64(e.Published), uint64(e.Target)} {
		dst = codec.AppendUint(dst, n)
	}
	return AppendStored(dst, e.Stored, e.Sum)
}

func decodeDeadLetter(in []byte) (DeadLetter, error) {
	d := newDecoder2(in)
	e := DeadLetter{LogTime: int64(d.Fixed64()), Partition: d.Uint32(), Channel: d.Uint32(), Epoch: d.Uint32(), Offset: decodeOffset(d, 0), Published: d.Int(), Target: d.Uint32()}
	e.Stored, e.Sum = decodeMoved(d, in, e.LogTime)
	return e, d.End()
}

// decodeMoved reads and checks the message at the end of a dead-letter or redrive entry.
func decodeMoved(d *codec.Decoder, entry []byte, logTime int64) (stored []byte, sum uint32) {
	copied := publish{level: Level2, entry: entry}
	m := copied.next(d)
	copied.checkEnvelope(d, m)
	checkTimestamp(d, logTime)
	return m.Body, m.Sum
}

// Move describes a message that became a dead letter or was redriven.
type Move struct {
	Partition uint32 // the partition that the message came from
	Channel   uint32 // the channel that gave the message up, or that gets it back
	Offset    uint64
}

// deadLetter applies a dead-letter entry, given the size and the journal position of its
// payload. The result's Partition is the one that received the message, or nil if the entry
// had no effect.
func (g *Group) deadLetter(e DeadLetter, size int, where journal.Position) Applied {
	g.LogTime = max(g.LogTime, e.LogTime)
	p, target := g.Partition(e.Partition), g.Partition(e.Target)
	if p == nil || target == nil || target.Next >= MaxOffset || e.Offset >= p.Next {
		return Applied{}
	}
	ch := p.Channel(e.Channel)
	if ch == nil || ch.Epoch != e.Epoch || g.finish(p, ch, Span{e.Offset, e.Offset + 1}) == 0 {
		g.guards().Add(guard.DeadLetterEntryOutdated)
		return Applied{}
	}
	ch.Dead++
	unused := g.skipUsed(target)
	done := Applied{Partition: target, From: target.Next, Unused: unused}
	done.Moved = &Move{Partition: p.ID, Channel: ch.ID, Offset: e.Offset}
	g.store(target, published{Body: e.Stored, Sum: e.Sum, At: size - len(e.Stored)}, e.LogTime, where)
	return done
}
