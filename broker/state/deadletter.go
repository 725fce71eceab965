package state

import (
	"encoding/binary"

	"pestle/broker/codec"
	"pestle/broker/journal"
)

// DeadLetter is the level 2 entry that gives up on a message: in one step, it finishes the
// message on its channel and appends a copy to another partition of the same group. The
// entry carries the copy, because applying an entry never reads the disk. It has no effect
// if the message is no longer waiting, the epoch has changed, or the target is gone or full.
type DeadLetter struct {
	LogTime            int64 // set by Stamp
	Partition, Channel uint32
	Epoch              uint32
	Offset             uint64
	Target             uint32 // ID of the partition that receives the copy
	// Stored and Sum are the result of Content.Seal. Headers of the copy hold its origin,
	// the reason and the failure count.
	Stored []byte
	Sum    uint32
}

// Encode returns the payload of the entry.
func (e DeadLetter) Encode() []byte {
	dst := binary.LittleEndian.AppendUint64([]byte{Version2}, uint64(e.LogTime))
	for _, n := range [...]uint64{uint64(e.Partition), uint64(e.Channel), uint64(e.Epoch), e.Offset, uint64(e.Target)} {
		dst = codec.AppendUint(dst, n)
	}
	return AppendStored(dst, e.Stored, e.Sum)
}

func decodeDeadLetter(in []byte) (DeadLetter, error) {
	d := newDecoder2(in)
	e := DeadLetter{LogTime: int64(d.Fixed64()), Partition: d.Uint32(), Channel: d.Uint32(), Epoch: d.Uint32(), Offset: decodeOffset(d, 0), Target: d.Uint32()}
	copied := publish{level: Level2, entry: in}
	m := copied.next(d)
	copied.checkEnvelope(d, m)
	checkTimestamp(d, e.LogTime)
	e.Stored, e.Sum = m.Body, m.Sum
	return e, d.End()
}

// deadLetter applies the entry, whose payload has size bytes and is at where in the journal.
// The result's Partition is the target, or nil if the entry had no effect.
func (g *Group) deadLetter(e DeadLetter, size int, where journal.Position) Applied {
	g.LogTime = max(g.LogTime, e.LogTime)
	p, target := g.Partition(e.Partition), g.Partition(e.Target)
	if p == nil || target == nil || target.Next >= MaxOffset || e.Offset >= p.Next {
		return Applied{}
	}
	ch := p.Channel(e.Channel)
	if ch == nil || ch.Epoch != e.Epoch || g.finish(p, ch, Span{e.Offset, e.Offset + 1}) == 0 {
		return Applied{}
	}
	ch.Dead++
	done := Applied{Partition: target, From: target.Next}
	g.store(target, published{Body: e.Stored, Sum: e.Sum, At: size - len(e.Stored)}, e.LogTime, where)
	return done
}
