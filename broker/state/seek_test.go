package state

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"pestle/broker/index"
)

// The replicas of release 0.5.0 apply the same entries, so a seek must give exactly their result. This
// function is their rule.
func (p *Partition) releasedSeekPlan(ch *Channel, e Seek) seekPlan {
	position := min(p.NextNeeded(min(e.Offset, p.Next)), p.End())
	plan := seekPlan{position: position, start: position, finished: p.releasedWithheld(ch, position)}

	plan.replayed = ch.Finished.from(position)
	plan.replayed.include(Span{position, ch.Start})
	for _, s := range plan.finished.Spans() {
		plan.replayed.remove(s)
	}
	plan.Replayed = plan.replayed.Count()
	plan.replayed.includeFrom(&ch.replayed, Span{position, MaxOffset})

	if floor := ch.Floor(); floor < position && e.Backwards {
		passed := Span{min(ch.Watermark, position), position}
		var skipped Offsets
		skipped.includeFrom(&ch.replayed, passed)
		for _, s := range e.Spared.spans() {
			skipped.remove(s)
			plan.replayed.includeFrom(&ch.replayed, s)
		}
		plan.start, plan.Skipped = floor, skipped.Count()
		plan.finished.includeFrom(&ch.Finished, Span{floor, position})
		plan.finished.includeFrom(&skipped, passed)
		plan.replayed.includeFrom(&ch.replayed, Span{floor, passed.Lo})
	} else if floor < position {
		plan.Skipped = int64(position-floor) - ch.Finished.countIn(Span{floor, position})
	}
	return plan
}

func (p *Partition) releasedWithheld(ch *Channel, from uint64) (set Offsets) {
	p.Unneeded(from, p.Next, func(lo, hi uint64) { set.Add(Span{lo, hi}) })
	// At feature level 2, a gap that is still stored is the only sign of a private message.
	private := p.gaps.from(from)
	private.includeFrom(&p.private, Span{from, p.Next})
	for _, s := range private.Spans() {
		set.include(Span{s.Lo, min(s.Hi, ch.Start)})
		set.includeFrom(&ch.Finished, s)
	}
	return set
}

// drawOffsets draws a set of those offsets in x that may be in it.
func drawOffsets(t *rapid.T, label string, x Span, may func(uint64) bool) Offsets {
	set, bits := Offsets{block: 2}, rapid.Uint64().Draw(t, label)
	for o := x.Lo; o < x.Hi; o++ {
		if bits>>(o%64)&1 != 0 && may(o) {
			set.Add(Span{o, o + 1})
		}
	}
	return set
}

func drawPartition(t *rapid.T) *Partition {
	const next = 24
	offset := func(label string) uint64 { return rapid.Uint64Range(0, next).Draw(t, label) }
	anywhere := func(uint64) bool { return true }
	p := &Partition{ID: 1, Next: next, KeepFrom: offset("kept"), Paused: rapid.Bool().Draw(t, "paused"), pausedAt: offset("pause")}
	if rapid.Bool().Draw(t, "retains") {
		p.Retention.MaxAge, p.RetainFrom = 1, offset("retained")
		p.gaps = drawOffsets(t, "gaps", Span{p.RetainFrom, next}, anywhere)
		p.spared = drawOffsets(t, "spared", Span{0, p.RetainFrom}, anywhere)
	}
	p.private = drawOffsets(t, "private", Span{0, next}, anywhere)
	for id := range rapid.Uint32Range(1, 3).Draw(t, "channels") {
		ch := &Channel{ID: id + 1, Start: offset("start"), Watermark: offset("watermark")}
		ch.Finished = drawOffsets(t, "finished", Span{ch.Start, next}, anywhere)
		ch.replayed = drawOffsets(t, "replayed", Span{ch.Start, next}, ch.Unfinished)
		p.addChannel(ch)
	}
	for o := range uint64(next) {
		if p.Needs(o) {
			p.Messages.Put(index.Message{Offset: o, Size: 1})
		}
	}
	return p
}

func TestSeekGivesTheReleasedResult(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		for range 20 {
			p := drawPartition(rt)
			ch, spared := p.Channels[0], drawOffsets(rt, "listed", Span{0, p.Next}, func(uint64) bool { return true })
			e := Seek{Partition: 1, Channel: 1, Offset: rapid.Uint64Range(0, p.Next+1).Draw(rt, "to"), Backwards: rapid.Bool().Draw(rt, "backwards"), Spared: ListOf(spared.Spans())}
			want, floor, private := p.releasedSeekPlan(ch, e), ch.Floor(), p.private.from(0)

			g := &Group{Partitions: []*Partition{p}, Level: Level4, Keep: Nowhere{}}
			done := g.seek(e)
			p.Unneeded(floor, want.position, func(lo, hi uint64) { private.remove(Span{lo, hi}) })

			if done.Sought != want.SeekResult || done.From != want.position || ch.Start != want.start {
				rt.Fatalf("the result is %+v from %d with the start %d, want %+v", done.Sought, done.From, ch.Start, want)
			}
			wantSameOffsets(rt, "finished", &ch.Finished, &want.finished)
			wantSameOffsets(rt, "replayed", &ch.replayed, &want.replayed)
			wantSameOffsets(rt, "private", &p.private, &private)
			for o := floor; o < want.position; o++ {
				if _, stored := p.Messages.At(o); stored != p.Needs(o) {
					rt.Fatalf("message %d: stored is %t", o, stored)
				}
			}
			if got, want := p.NeededBelow(MaxOffset), p.Lacks()+int64(p.Messages.Count()); got != want {
				rt.Fatalf("%d messages count as needed, want %d", got, want)
			}
		}
	})
}

func wantSameOffsets(t *rapid.T, name string, got, want *Offsets) {
	if !slices.Equal(got.Spans(), want.Spans()) || got.Count() != want.Count() {
		t.Fatalf("the %s offsets are %v (%d), want %v", name, got.Spans(), got.Count(), want.Spans())
	}
}
