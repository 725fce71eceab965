package state

import (
	"fmt"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/keyvalue"
	"pestle/broker/nsq"
)

// Retention limits how long a partition keeps its messages, and how many. A zero field sets
// no limit. With the zero value, a message is kept until every channel has finished it.
type Retention struct {
	// MaxAge (in ns) and MaxBytes keep finished messages too, so that a channel can replay
	// them. Messages beyond either limit are discarded.
	MaxAge, MaxBytes int64
	// KeepUnfinished exempts messages that a channel has not finished from MaxAge and
	// MaxBytes.
	KeepUnfinished bool
	// TTL is the age, in ns, at which an unfinished message expires.
	TTL int64
	// MaxLength is the number of unfinished messages that a channel may have. Further
	// publishes are refused, or with DropOldest they make the oldest messages expire.
	MaxLength  int64
	DropOldest bool
}

// Retains reports whether finished messages are kept.
func (r Retention) Retains() bool { return r.MaxAge != 0 || r.MaxBytes != 0 }

// Lifetime returns the age, in ns, at which an unfinished message expires, or 0 if it never
// does.
func (r Retention) Lifetime() int64 {
	if r.MaxAge != 0 && !r.KeepUnfinished && (r.TTL == 0 || r.MaxAge < r.TTL) {
		return r.MaxAge
	}
	return r.TTL
}

// RetentionSetting is the name of the Setting of a topic whose value is an encoded Retention.
const RetentionSetting = "retention"

// Encode returns the value of the RetentionSetting.
func (r Retention) Encode() []byte { return r.append(nil) }

// RetentionOf decodes a value of the RetentionSetting that comes from Settings, which holds no
// unreadable ones. It panics for any other. An empty value sets no limits.
func RetentionOf(value []byte) Retention { return keyvalue.Must(decodeRetentionSetting(value)) }

func decodeRetentionSetting(value []byte) (Retention, error) {
	if len(value) == 0 {
		return Retention{}, nil
	}
	d := &codec.Decoder{In: value}
	r := decodeRetention(d)
	return r, d.End()
}

func (r Retention) append(dst []byte) []byte {
	return appendUints(dst, uint64(r.MaxAge), uint64(r.MaxBytes), codec.Bit(r.KeepUnfinished), uint64(r.TTL), uint64(r.MaxLength), codec.Bit(r.DropOldest))
}

func decodeRetention(d *codec.Decoder) Retention {
	return Retention{MaxAge: d.Int(), MaxBytes: d.Int(), KeepUnfinished: d.Bool(), TTL: d.Int(), MaxLength: d.Int(), DropOldest: d.Bool()}
}

// TimeToLive returns the lifetime, in ns, that a stored message sets for itself in the header
// nsq.TTLHeader, or 0 if it sets none.
func TimeToLive(stored []byte, sum uint32) int64 {
	if len(stored) == 0 || stored[0] != index.EnvelopeMagic {
		return 0
	}
	for _, h := range Open(stored, sum).Headers {
		if string(h.Name) == nsq.TTLHeader {
			ttl, _ := keyvalue.ParseDuration(string(h.Value)) // the publish has checked it
			return ttl
		}
	}
	return 0
}

// History is the part of a partition's state that decides which messages are kept although
// no channel needs them. It is zero at feature level 1.
//
// A message that is not needed at some point of the log is never needed later. Recovery,
// snapshots and backups rely on that.
type History struct {
	Retention Retention
	// RetainFrom is the offset from which finished messages are kept, if Retention.Retains.
	RetainFrom uint64
	// TrimmedAt is the timestamp of the newest message that a Trim has passed, in ns.
	TrimmedAt int64
	// Unclaimed counts the messages that expired while the partition had no channel.
	Unclaimed uint64
	// gaps holds the offsets that are not kept although they come after Partition.keptFrom,
	// because they were removed by ID, expired behind a delayed message, or were finished before
	// retention was enabled.
	gaps Offsets
	// spared holds the offsets below RetainFrom that are still retained, because the age of a delayed
	// message counts from its due time. It is empty below feature level 4.
	spared Offsets
}

// keptFrom returns the offset from which messages are kept even if no channel needs them:
// for replay, or for the first channel. It is MaxOffset if there are no such messages.
func (p *Partition) keptFrom() uint64 {
	from := uint64(MaxOffset)
	if len(p.Channels) == 0 {
		from = p.KeepFrom
	}
	if p.Retention.Retains() {
		from = min(from, p.RetainFrom)
	}
	return from
}

// nextKept returns the first offset ≥ o that is kept even if no channel needs it. The
// result may exceed p.Next.
func (p *Partition) nextKept(o uint64) uint64 {
	next := p.gaps.Next(max(o, p.keptFrom()))
	return min(next, p.spared.nextIn(o, next))
}

// dropOldGaps forgets the gaps that no longer matter.
func (p *Partition) dropOldGaps() {
	from := p.keptFrom()
	if p.gaps.nextIn(0, from) < from {
		p.gaps = p.gaps.from(from)
	}
}

// Length returns the length of the longest channel, or the number of messages that wait for the
// first channel.
func (p *Partition) Length() (n int64) {
	if len(p.Channels) == 0 {
		return p.WaitingFrom(p.KeepFrom)
	}
	p.work.Add(len(p.Channels))
	for _, ch := range p.Channels {
		n = max(n, p.LengthOf(ch))
	}
	return n
}

// WaitingFrom returns the number of messages that wait for the first channel, from an offset on that
// is at least KeepFrom.
func (p *Partition) WaitingFrom(offset uint64) int64 {
	gaps := p.gaps.Count() - p.gaps.countIn(Span{0, offset})
	return int64(p.Next-offset) - gaps
}

// LengthOf returns the number of a channel's messages that count toward Retention.MaxLength.
func (p *Partition) LengthOf(ch *Channel) int64 {
	return int64(p.Next-ch.Start) - ch.Finished.Count() - ch.Replaying()
}

// room returns how many more messages the partition accepts.
func (p *Partition) room() uint64 {
	if r := p.Retention; r.MaxLength != 0 && !r.DropOldest {
		return uint64(max(0, r.MaxLength-p.Length()))
	}
	return MaxOffset
}

// roomIn is like room for messages that only one channel receives. The channel may be nil.
func (p *Partition) roomIn(ch *Channel) uint64 {
	if r := p.Retention; ch != nil && r.MaxLength != 0 && !r.DropOldest {
		return uint64(max(0, r.MaxLength-p.LengthOf(ch)))
	}
	return MaxOffset
}

// applyRetention updates a partition's limits if the Setting that was just applied holds
// them.
func (g *Group) applyRetention(e Setting) {
	if p := g.Partition(e.Partition); p != nil && e.Channel == 0 && e.Name == RetentionSetting {
		g.changeRetention(p, RetentionOf(g.Settings.Get(p.ID, 0, e.Name)))
	}
}

func (g *Group) changeRetention(p *Partition, r Retention) {
	before := p.Retention
	if r == before {
		return
	}
	if r.Retains() && !before.Retains() {
		from := min(p.NextNeeded(0), p.keptFrom()) // a topic without channels can start with a gap
		var gaps Offsets
		p.Unneeded(from, p.Next, func(lo, hi uint64) { gaps.Add(Span{lo, hi}) })
		gaps.includeFrom(&p.private, Span{from, p.Next})
		p.RetainFrom, p.gaps = from, gaps
	}
	p.Retention, p.TrimmedAt = r, 0
	if before.Retains() && !r.Retains() {
		g.release(p, p.RetainFrom, p.Next)
		p.RetainFrom = 0
		g.unspare(p, Span{0, p.Next})
		p.dropOldGaps()
	}
}

// tagHistory marks the checkpoint section with each partition's History, unless that is
// zero. A record holds the partition, its limits, the other fields of History, and the
// number of removed messages of each channel that has any.
const tagHistory = 12

func (g *Group) historySection() section {
	var dst []byte
	for _, p := range g.Partitions {
		var removed []uint64
		for _, ch := range p.Channels {
			if ch.Removed != 0 {
				removed = append(removed, uint64(ch.ID), ch.Removed)
			}
		}
		if p.Retention == (Retention{}) && p.Unclaimed == 0 && p.gaps.Count() == 0 && removed == nil {
			continue
		}
		dst = appendUints(p.Retention.append(codec.AppendUint(dst, uint64(p.ID))), p.RetainFrom, uint64(p.TrimmedAt), p.Unclaimed)
		dst = appendUints(codec.AppendUint(appendSpans(dst, p.gaps.Spans()), uint64(len(removed)/2)), removed...)
	}
	return section{tagHistory, dst}
}

func (g *Group) loadHistory(d *codec.Decoder) {
	id := d.Uint32()
	p := g.Partition(id)
	if p == nil {
		d.Fail(fmt.Errorf("partition %d does not exist", id))
		return
	}
	p.History = History{Retention: decodeRetention(d), RetainFrom: d.Uint(), TrimmedAt: d.Int(), Unclaimed: d.Uint(), gaps: offsetsOf(decodeSpans(d), 0)}
	for range d.Count(2) {
		if id, n := d.Uint32(), d.Uint(); p.Channel(id) != nil {
			p.Channel(id).Removed = n
		} else {
			d.Fail(fmt.Errorf("channel %d does not exist", id))
		}
	}
}

func (d *Digest) addHistory(p *Partition) {
	r := p.Retention
	d.Add(uint64(r.MaxAge), uint64(r.MaxBytes), codec.Bit(r.KeepUnfinished), uint64(r.TTL), uint64(r.MaxLength), codec.Bit(r.DropOldest))
	d.Add(p.RetainFrom, uint64(p.TrimmedAt), p.Unclaimed)
	d.addOffsets(&p.spared)
	for _, s := range p.gaps.Spans() {
		d.Add(s.Lo, s.Hi)
	}
	for _, ch := range p.Channels {
		d.Add(ch.Removed)
	}
}

// Retained returns the number of messages that the partition stores only for a replay.
func (p *Partition) Retained() (n int64) {
	if !p.Retention.Retains() {
		return 0
	}
	without := *p
	without.Retention, without.spared = Retention{}, Offsets{}
	for s := range p.spared.within(Span{0, p.Next}) {
		p.work.Add(1)
		without.Unneeded(s.Lo, s.Hi, func(lo, hi uint64) { n += int64(hi - lo) })
	}
	without.Unneeded(p.RetainFrom, p.Next, func(lo, hi uint64) {
		p.work.Add(1)
		n += int64(hi-lo) - p.gaps.countIn(Span{lo, hi})
	})
	return n
}
