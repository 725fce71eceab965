package state

import (
	"encoding/binary"
	"fmt"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/tally"
	"pestle/broker/journal"
)

// KindRedrive is the kind of a Redrive entry.
const KindRedrive = 21

// Redrive is the log entry that moves a dead letter back to the channel that gave it up. It
// atomically removes the dead letter from its partition and appends the original message to
// the channel's partition, where the other channels treat it as finished. It needs feature
// level 2.
//
// It has no effect if the dead letter or the channel is gone, or if the channel's partition
// is paused or has no room.
type Redrive struct {
	LogTime         int64 // timestamp, which the leader fills in
	Partition       uint32
	Offset          uint64
	Published       int64    // the dead letter's timestamp
	Death           []Header // the headers that were taken off the dead letter
	Target, Channel uint32   // IDs of the partition and the channel that receive the message
	Stored          []byte   // the encoded message; see Content.Seal
	Sum             uint32
	Level           Level // the cluster's feature level; a lower one counts as 2
}

// Encode returns the payload of the entry.
func (e Redrive) Encode() []byte {
	dst := binary.LittleEndian.AppendUint64([]byte{entryVersion(max(e.Level, Level2))}, uint64(e.LogTime))
	dst = appendUints(dst, uint64(e.Partition), e.Offset, uint64(e.Published), uint64(e.Target), uint64(e.Channel), uint64(len(e.Death)))
	for _, h := range e.Death {
		dst = codec.AppendBytes(codec.AppendBytes(dst, h.Name), h.Value)
	}
	return AppendStored(dst, e.Stored, e.Sum)
}

func decodeRedrive(in []byte) (Redrive, error) {
	d := newLaterDecoder(in)
	e := Redrive{LogTime: int64(d.Fixed64()), Partition: d.Uint32(), Offset: decodeOffset(d, 0), Published: d.Int(), Target: d.Uint32(), Channel: d.Uint32()}
	for range d.Count(2) {
		e.Death = append(e.Death, Header{Name: d.Bytes(), Value: d.Bytes()})
	}
	e.Stored, e.Sum = decodeMoved(d, in, e.LogTime)
	e.Level = LevelOf(in)
	return e, d.End()
}

// redrive applies a Redrive entry. The result's Partition is the one that received the
// message, and Affected lists the channels that lost the dead letter.
func (g *Group) redrive(payload []byte, where journal.Position) (Applied, error) {
	e, err := decodeRedrive(payload)
	if err != nil {
		return Applied{}, fmt.Errorf("redrive entry: %w", err)
	}
	g.LogTime = max(g.LogTime, e.LogTime)
	p, target := g.Partition(e.Partition), g.Partition(e.Target)
	if p == nil || target == nil || p == target || e.Offset >= p.End() || !p.Needs(e.Offset) || target.Channel(e.Channel) == nil || target.RedriveRoom(target.Channel(e.Channel), e.Level) <= 0 {
		g.guards().Add(guard.RedriveEntryOutdated)
		return Applied{}, nil
	}
	unused := g.skipUsed(target)
	done := Applied{
		Partition: target, From: target.Next, Unused: unused, Affected: g.removeMessage(p, e.Offset, tally.Redriven),
		Moved: &Move{Partition: p.ID, Channel: e.Channel, Offset: e.Offset},
	}
	g.store(target, published{Body: e.Stored, Sum: e.Sum, At: len(payload) - len(e.Stored)}, e.LogTime, where)
	g.reserve(target, e.Channel, Span{done.From, target.Next})
	target.Channel(e.Channel).Redriven++
	return done, nil
}

// TakesRedrive reports whether a dead letter can return to the partition now, at feature
// level 2.
func (p *Partition) TakesRedrive() bool { return !p.Paused && p.Next < MaxOffset && p.room() > 0 }

// RedriveRoom returns how many dead letters can return to a channel of the partition, under the
// rules of the given feature level. From level 3 on, only the channel's own length counts, and
// also with DropOldest: a dead letter that pushed another message out would lose that one.
func (p *Partition) RedriveRoom(ch *Channel, level Level) int64 {
	switch r := p.Retention; {
	case p.Paused || p.Next >= MaxOffset || level < Level3 && !p.TakesRedrive():
		return 0
	case level >= Level3 && r.MaxLength != 0:
		return r.MaxLength - p.LengthOf(ch)
	}
	return MaxOffset
}
