package state

import "pestle/broker/codec"

// Seek is the entry that repositions a channel: every stored message from Offset on is
// delivered to it, as if for the first time, and no earlier one. It needs feature level 2.
// It starts a new epoch of the channel, so that delivery progress entries proposed before
// it have no effect. A Seek has no effect unless Epoch is the channel's current epoch, so
// repeating it is harmless.
type Seek struct {
	Partition, Channel uint32
	Epoch              uint32
	Offset             uint64
}

// Encode returns the payload of the entry.
func (e Seek) Encode() []byte {
	dst := codec.AppendUint(codec.AppendUint([]byte{Version2}, uint64(e.Partition)), uint64(e.Channel))
	return codec.AppendUint(codec.AppendUint(dst, uint64(e.Epoch)), e.Offset)
}

func decodeSeek(in []byte) (Seek, error) {
	d := newDecoder2(in)
	e := Seek{Partition: d.Uint32(), Channel: d.Uint32(), Epoch: d.Uint32(), Offset: d.Uint()}
	return e, d.End()
}

func (g *Group) seek(e Seek) Applied {
	p := g.Partition(e.Partition)
	if p == nil {
		return Applied{}
	}
	ch := p.Channel(e.Channel)
	if ch == nil || ch.Epoch != e.Epoch {
		return Applied{Partition: p}
	}
	floor, start := ch.Floor(), min(p.NextNeeded(min(e.Offset, p.Next)), p.End())
	var discarded Offsets
	p.Unneeded(start, p.Next, func(lo, hi uint64) { discarded.Add(Span{lo, hi}) })
	// A gap that is still stored is a redriven message, which only its own channel receives.
	gaps := p.gaps.from(start)
	for _, s := range gaps.Spans() {
		g.work.Add(1)
		discarded.include(Span{s.Lo, min(s.Hi, ch.Start)})
		for lo := ch.Finished.nextIn(s.Lo, s.Hi); lo < s.Hi; lo = ch.Finished.nextIn(ch.Finished.Next(lo), s.Hi) {
			discarded.include(Span{lo, min(s.Hi, ch.Finished.Next(lo))})
		}
	}
	ch.Epoch++
	ch.Start, ch.Watermark, ch.Finished = start, start, discarded
	ch.Attempts.Clear()
	ch.Due.Clear()
	ch.Failures.Clear()
	ch.Bypassed = 0
	g.release(p, floor, start)
	return Applied{Partition: p, From: start, Affected: []*Channel{ch}}
}
