package state

import (
	"fmt"

	"pestle/broker/internal/codec"
	"pestle/broker/internal/tally"
)

// Ledger is the entry that records a channel's delivery progress: the messages delivered,
// finished and requeued since the channel's previous ledger entry.
type Ledger struct {
	Partition uint32
	Channel   uint32
	AsOf      int64      // time on the Raft group's clock when the entry was proposed, in ns
	Watermark uint64     // every message delivered so far has an offset below this
	Finished  []Span     // newly finished offsets, ascending; encoded as gaps and lengths
	Attempts  []Attempts // delivery counts by ascending offset, at least 2 below level 5; offsets are encoded as gaps
	Due       []DueTime  // due times of requeued messages, by ascending offset; offsets are encoded as gaps

	// Level is the feature level whose format the entry uses. The following fields are
	// encoded only from level 2 on.
	Level    Level
	Epoch    uint32     // the entry is ignored unless this equals the channel's epoch, which changes with each Seek
	Failures []Failures // by ascending offset
	Expired  []Span     // offsets that are given up without having been finished by a consumer

	ExpiredBy tally.Removals // the number of offsets in Expired by cause; encoded only from level 3 on
}

// Failures records how often consumers have failed to process the message at an offset.
// Unlike Attempts, it does not count the redeliveries that a failover causes.
type Failures struct {
	Offset uint64
	Count  uint32
	First  int64 // time of the first failure on the Raft group's clock, in ns
}

// Encode returns the payload of the entry.
func (e Ledger) Encode() []byte {
	dst := codec.AppendUint(codec.AppendUint([]byte{entryVersion(e.Level)}, uint64(e.Partition)), uint64(e.Channel))
	dst = codec.AppendUint(codec.AppendInt(dst, e.AsOf), e.Watermark)
	dst = appendSpans(dst, e.Finished)
	dst = appendAttempts(dst, e.Attempts)
	dst = appendDueTimes(dst, e.Due)
	if e.Level < Level2 {
		return dst
	}
	dst = appendSpans(appendFailures(codec.AppendUint(dst, uint64(e.Epoch)), e.Failures), e.Expired)
	if e.Level < Level3 {
		return dst
	}
	return appendRemovals(dst, &e.ExpiredBy)
}

// DecodeLedger decodes a delivery progress entry in the format of any feature level.
func DecodeLedger(in []byte) (Ledger, error) {
	d := &codec.Decoder{In: in}
	level := readEntryLevel(d)
	e := Ledger{Level: level, Partition: d.Uint32(), Channel: d.Uint32(), AsOf: d.Int(), Watermark: d.Uint()}
	e.Finished = decodeSpans(d)
	if level >= Level5 {
		e.Attempts = decodeAttempts(d, 0)
	} else {
		e.Attempts = decodeAttempts(d, 2)
	}
	e.Due = decodeDueTimes(d)
	if level >= Level2 {
		e.Epoch, e.Failures, e.Expired = d.Uint32(), decodeFailures(d), decodeSpans(d)
	}
	if level >= Level3 {
		e.ExpiredBy = decodeRemovals(d)
	}
	return e, d.End()
}

func appendFailures(dst []byte, list []Failures) []byte {
	dst = codec.AppendUint(dst, uint64(len(list)))
	from := uint64(0)
	for _, x := range list {
		dst = codec.AppendInt(codec.AppendUint(codec.AppendUint(dst, x.Offset-from), uint64(x.Count)), x.First)
		from = x.Offset + 1
	}
	return dst
}

func decodeFailures(d *codec.Decoder) (list []Failures) {
	from := uint64(0)
	for range d.Count(3) {
		o := decodeOffset(d, from)
		list = append(list, Failures{o, d.Uint32(), d.Int()})
		from = o + 1
	}
	return list
}

// applyLedger updates a channel with the deliveries, finishes and requeues that the entry
// records. It skips whatever concerns a message that is no longer waiting, so a late or
// repeated entry is harmless. It fails only if the entry refers to offsets that the
// partition has never had, which means that this node's state has diverged.
func (g *Group) applyLedger(e Ledger) (Applied, error) {
	g.LogTime = max(g.LogTime, e.AsOf)
	p := g.Partition(e.Partition)
	if p == nil {
		return Applied{}, nil
	}
	ch := p.Channel(e.Channel)
	if ch == nil || e.Watermark <= ch.Start {
		return Applied{Partition: p}, nil // the channel was closed or emptied after the entry was proposed
	}
	if e.Epoch != ch.Epoch {
		return Applied{Partition: p}, nil // the channel was repositioned after the entry was proposed
	}
	if end := e.end(); end > p.Next {
		return Applied{}, fmt.Errorf("ledger entry of channel %d, partition %d: offset %d does not exist; the next offset is %d", e.Channel, e.Partition, end-1, p.Next)
	}
	if stale := ch.stale(e); stale != "" && g.Anomaly == "" && ch.Removed == 0 { // a Removal can overtake a correct entry
		g.Anomaly = fmt.Sprintf("ledger entry of channel %d, partition %d: %s", e.Channel, e.Partition, stale)
	}
	ch.Watermark, ch.AsOf = max(ch.Watermark, e.Watermark), max(ch.AsOf, e.AsOf)
	g.work.Add(len(e.Attempts) + len(e.Due) + len(e.Failures) + len(e.Finished))
	for _, x := range e.Attempts {
		if x.Count == 1 { // the watermark or the due time stands for that
			ch.Attempts.Delete(Span{x.Offset, x.Offset + 1})
		} else if ch.Unfinished(x.Offset) {
			ch.Attempts.Set(x.Offset, x.Count)
		}
	}
	for _, x := range e.Due {
		if ch.Unfinished(x.Offset) {
			ch.Due.Set(x.Offset, x.At)
		}
	}
	for _, x := range e.Failures {
		if ch.Unfinished(x.Offset) {
			ch.Failures.Set(x.Offset, x)
		}
	}
	for _, s := range e.Finished {
		for _, f := range g.recording {
			f.add(p, ch, s)
		}
		g.count(&ch.removals, tally.Finished, int64(g.finish(p, ch, s)))
	}
	before := ch.Expired
	for _, s := range e.Expired {
		ch.Expired += g.finish(p, ch, s)
	}
	g.countExpired(ch, int64(ch.Expired-before), &e.ExpiredBy)
	return Applied{Partition: p}, nil
}

// end returns the highest offset that the entry refers to, plus 1.
func (e Ledger) end() uint64 {
	end := e.Watermark
	for _, spans := range [...][]Span{e.Finished, e.Expired} {
		if n := len(spans); n > 0 {
			end = max(end, spans[n-1].Hi)
		}
	}
	if n := len(e.Attempts); n > 0 {
		end = max(end, e.Attempts[n-1].Offset+1)
	}
	if n := len(e.Due); n > 0 {
		end = max(end, e.Due[n-1].Offset+1)
	}
	if n := len(e.Failures); n > 0 {
		end = max(end, e.Failures[n-1].Offset+1)
	}
	return end
}

// finish marks the unfinished offsets in s as finished, and returns their number.
func (g *Group) finish(p *Partition, ch *Channel, s Span) (n uint64) {
	p.countBlocks(ch)
	for lo := ch.Finished.Next(max(s.Lo, ch.Start)); lo < s.Hi; lo = ch.Finished.Next(lo) {
		hi := min(s.Hi, ch.Finished.nextIn(lo, s.Hi))
		ch.Finished.Add(Span{lo, hi})
		ch.Attempts.Delete(Span{lo, hi})
		ch.Due.Delete(Span{lo, hi})
		ch.Failures.Delete(Span{lo, hi})
		ch.replayed.remove(Span{lo, hi})
		g.release(p, lo, hi)
		if n += hi - lo; hi == s.Hi {
			break
		}
	}
	return n
}

// stale describes the first part of a delivery progress entry that is outdated or was
// already applied to the channel, or returns "".
func (ch *Channel) stale(e Ledger) string {
	if e.Watermark < ch.Watermark || e.AsOf < ch.AsOf {
		return fmt.Sprintf("watermark %d at time %d comes after watermark %d at time %d", e.Watermark, e.AsOf, ch.Watermark, ch.AsOf)
	}
	for _, s := range e.Finished {
		if s.Lo < ch.Start || ch.Finished.overlaps(s) {
			return fmt.Sprintf("one of the offsets %d to %d is finished twice", s.Lo, s.Hi-1)
		}
	}
	for _, x := range e.Attempts {
		if !ch.Unfinished(x.Offset) {
			return fmt.Sprintf("offset %d has an attempt count but is finished", x.Offset)
		}
	}
	for _, x := range e.Due {
		if !ch.Unfinished(x.Offset) {
			return fmt.Sprintf("offset %d has a due time but is finished", x.Offset)
		}
	}
	return ""
}
