package state

import (
	"encoding/binary"

	"pestle/broker/index"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/tally"
)

// Seek is the entry that repositions a channel: every stored message from Offset on is
// delivered to it, as if for the first time. It needs feature level 2.
// It starts a new epoch of the channel, so that delivery progress entries proposed before
// it have no effect. A Seek has no effect unless Epoch is the channel's current epoch, so
// repeating it is harmless.
type Seek struct {
	Partition, Channel uint32
	Epoch              uint32
	Offset             uint64

	// Level is the cluster's feature level; a lower one counts as 2. The following fields are
	// encoded only from level 3 on.
	Level   Level
	LogTime int64 // timestamp, which the leader fills in
	// Backwards keeps the unfinished messages before Offset, which are otherwise skipped. The
	// exception is the part of an earlier replay that the channel has not come to yet.
	Backwards bool
	// Spared lists the offsets in that part which are kept too. It is encoded from level 4 on.
	Spared SpanList
}

// Encode returns the payload of the entry.
func (e Seek) Encode() []byte {
	fields := []uint64{uint64(e.Partition), uint64(e.Channel), uint64(e.Epoch), e.Offset}
	if e.Level < Level3 {
		return appendUints([]byte{Version2}, fields...)
	}
	dst := appendUints(binary.LittleEndian.AppendUint64([]byte{entryVersion(e.Level)}, uint64(e.LogTime)), append(fields, codec.Bit(e.Backwards))...)
	if e.Level >= Level4 {
		dst = appendSpans(dst, e.Spared.spans())
	}
	return dst
}

func decodeSeek(in []byte) (Seek, error) {
	d, e := newLaterDecoder(in), Seek{Level: LevelOf(in)}
	if e.Level >= Level3 {
		e.LogTime = int64(d.Fixed64())
	}
	e.Partition, e.Channel, e.Epoch, e.Offset = d.Uint32(), d.Uint32(), d.Uint32(), d.Uint()
	e.Backwards = e.Level >= Level3 && d.Bool()
	if e.Level >= Level4 {
		e.Spared = ListOf(decodeSpans(d))
	}
	checkTimestamp(d, e.LogTime)
	return e, d.End()
}

// maxSpared is the most ranges in Seek.Spared, which bounds the size of the entry.
const maxSpared = 4096

// Sparing changes a seek backwards so that it skips no message that was not due yet when an earlier
// seek gave it to the channel. The proposer decides that, because a node that applies the entry may
// lack the messages. If the entry cannot list one, the seek goes back to that message: the channel
// has not come that far, so this only skips less. The zero value has visited no message.
type Sparing struct {
	next   uint64 // offset at which the search continues
	spared []Span
}

// Continue visits further delayed messages, and takes their number off the quota. It reports whether
// it has visited all, and e is complete.
func (s *Sparing) Continue(p *Partition, ch *Channel, e *Seek, quota *int) (done bool) {
	done, before := true, *quota
	p.Messages.Deferred(ch.replayed.nextIn(max(s.next, ch.Watermark), MaxOffset), func(m index.Message) bool {
		if *quota == 0 {
			s.next, done = m.Offset, false
			return false
		}
		*quota--
		switch n := len(s.spared); {
		case m.Offset >= e.Offset || m.Due <= ch.soughtAt || !ch.replayed.contains(m.Offset):
		case n > 0 && ch.replayed.nextIn(s.spared[n-1].Hi, MaxOffset) == m.Offset:
			s.spared[n-1].Hi = m.Offset + 1
		case e.Level >= Level4 && n < maxSpared:
			s.spared = append(s.spared, Span{m.Offset, m.Offset + 1})
		default:
			e.Offset = m.Offset
		}
		return m.Offset < e.Offset
	})
	p.work.Add((before - *quota) / valuesPerWork)
	if done {
		e.Spared = ListOf(s.spared)
	}
	return done
}

// SeekResult counts what a Seek does to its channel.
type SeekResult struct {
	Skipped  int64 // unfinished messages that the channel gives up
	Replayed int64 // messages that become unfinished
}

// seekPlan is the state of a channel after a Seek.
type seekPlan struct {
	SeekResult
	position uint64 // offset of the first message that is delivered as if for the first time
	start    uint64
	finished Offsets
	replayed Offsets
}

// PreviewSeek returns what a Seek would do to a channel of the partition.
func (p *Partition) PreviewSeek(ch *Channel, e Seek) SeekResult { return p.planSeek(ch, e).SeekResult }

// NextChannel returns the position at which a new channel would start.
func (p *Partition) NextChannel() *Channel {
	if len(p.Channels) > 0 {
		return &Channel{Start: p.End()}
	}
	return &Channel{Start: p.KeepFrom, Finished: p.gaps.from(p.KeepFrom)}
}

func (p *Partition) planSeek(ch *Channel, e Seek) seekPlan {
	position := min(p.NextNeeded(min(e.Offset, p.Next)), p.End())
	plan := seekPlan{position: position, start: position}
	ahead, behind := Span{position, MaxOffset}, Span{ch.Floor(), position}
	finished, stillReplayed := p.withheld(ch, position), ch.replayed.stream(ahead, p.work)

	switch {
	case behind.Lo >= behind.Hi:
	case e.Backwards:
		passed, spared := Span{min(ch.Watermark, position), position}, offsetsOf(e.Spared.spans(), 0)
		skipped := ch.replayed.stream(passed, p.work).without(spared.stream(passed, p.work)).counted(&plan.Skipped)
		finished = finished.or(ch.Finished.stream(behind, p.work).or(skipped))
		all := Span{0, MaxOffset}
		kept := only(Span{behind.Lo, passed.Lo}).or(spared.stream(all, p.work))
		stillReplayed = stillReplayed.or(ch.replayed.stream(all, p.work).and(kept))
		plan.start = behind.Lo
	default:
		plan.Skipped = int64(behind.Hi-behind.Lo) - ch.Finished.stream(behind, p.work).count()
	}

	plan.finished = finished.collect(ch.Finished.block)
	returned := p.doneIn(ch, ahead).without(plan.finished.stream(ahead, p.work)).counted(&plan.Replayed)
	plan.replayed = returned.or(stillReplayed).collect(ch.Finished.block)
	return plan
}

// withheld returns the offsets from the given one on that a seek cannot give to a channel: their
// messages are gone, or belong to another channel.
func (p *Partition) withheld(ch *Channel, from uint64) *spanStream {
	stored, ahead := Span{from, p.Next}, Span{from, MaxOffset}
	// At feature level 2, a gap that is still stored is the only sign of a private message.
	private := p.gaps.stream(ahead, p.work).or(p.private.stream(stored, p.work))
	return p.unneededIn(stored).or(private.and(p.doneIn(ch, ahead)))
}

// releaseSkipped is release for a seek, given the offsets that its channel had finished before it.
func (g *Group) releaseSkipped(p *Partition, x Span, finished *Offsets) {
	if x.Lo >= x.Hi {
		return
	}
	if p.private.overlaps(x) {
		p.private = p.private.stream(Span{0, MaxOffset}, p.work).without(p.unneededIn(x)).collect(0)
	}
	givenUp := only(x).without(finished.stream(x, p.work))
	for unneeded := p.unneededIn(x); !unneeded.isEmpty() && !givenUp.isEmpty(); {
		switch {
		case givenUp.head.Hi <= unneeded.head.Lo:
			givenUp.pop()
		case unneeded.head.Hi <= givenUp.head.Lo:
			unneeded.pop() // these messages were released earlier
		default:
			s := unneeded.pop()
			g.work.Add(1)
			g.Keep.Forget(&p.Messages, s.Lo, s.Hi)
		}
	}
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
	floor, finished, plan := ch.Floor(), ch.Finished, p.planSeek(ch, e)
	if g.count(&ch.removals, tally.Skipped, plan.Skipped); g.Level >= Level3 {
		ch.reached, ch.replayed, ch.soughtAt = ch.Reached(), plan.replayed, max(e.LogTime, g.LogTime)
	}
	ch.Epoch++
	ch.Start, ch.Watermark, ch.Finished = plan.start, max(plan.start, min(ch.Watermark, plan.position)), plan.finished
	ch.forgetDeliveries(Span{0, plan.start})
	ch.forgetDeliveries(Span{ch.Watermark, MaxOffset})
	ch.Bypassed = 0
	g.releaseSkipped(p, Span{floor, plan.position}, &finished)
	return Applied{Partition: p, From: plan.position, Affected: []*Channel{ch}, Sought: plan.SeekResult}
}

// forgetDeliveries removes the attempts, due times and failures of the offsets in s.
func (ch *Channel) forgetDeliveries(s Span) {
	ch.Attempts.Delete(s)
	ch.Due.Delete(s)
	ch.Failures.Delete(s)
}

// Reached returns the offset after the newest message that the channel has ever delivered or
// passed. From feature level 3 on, a seek does not lower it.
func (ch *Channel) Reached() uint64 { return max(ch.reached, ch.Watermark, ch.Start) }

// Replaying returns the number of unfinished messages that a seek has given to the channel.
func (ch *Channel) Replaying() int64 { return ch.replayed.Count() }

// ReplayedAt returns the time of the channel's latest seek if an unfinished message is one that
// a seek has given to it, and otherwise 0.
func (ch *Channel) ReplayedAt(offset uint64) int64 {
	if ch.replayed.contains(offset) {
		return ch.soughtAt
	}
	return 0
}

// tagReplay marks the checkpoint section with what a seek needs and leaves. A record holds a
// partition, 0 and its private offsets, or a partition, a channel that has been repositioned, the
// offset that it had reached, the time of the seek and the replayed offsets.
const tagReplay = 15

func (g *Group) replaySection() section {
	s := section{tag: tagReplay}
	for _, p := range g.Partitions {
		if p.private.Count() > 0 {
			s.data = appendSpans(appendUints(s.data, uint64(p.ID), 0), p.private.Spans())
		}
		for _, ch := range p.Channels {
			if ch.reached != 0 || ch.soughtAt != 0 {
				s.data = appendSpans(appendUints(s.data, uint64(p.ID), uint64(ch.ID), ch.reached, uint64(ch.soughtAt)), ch.replayed.Spans())
			}
		}
	}
	return s
}

func (g *Group) loadReplay(d *codec.Decoder) {
	switch p, ch := g.decodeOwner(d); {
	case ch != nil:
		ch.reached, ch.soughtAt, ch.replayed = d.Uint(), d.Int(), offsetsOf(decodeSpans(d), 0)
	case p != nil:
		p.private = offsetsOf(decodeSpans(d), 0)
	}
}

func (d *Digest) addReplay(p *Partition) {
	d.addOffsets(&p.private)
	for _, ch := range p.Channels {
		if ch.reached != 0 || ch.soughtAt != 0 {
			d.Add(uint64(ch.ID), ch.reached, uint64(ch.soughtAt))
			d.addOffsets(&ch.replayed)
		}
	}
}

func (d *Digest) addOffsets(set *Offsets) {
	for _, s := range set.Spans() {
		d.Add(s.Lo, s.Hi)
	}
}
