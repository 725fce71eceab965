package state

import (
	"slices"

	"pestle/broker/internal/tally"
)

// Finishes records which messages the consumers of a group finish, so that a backup can treat them
// as unfinished. It is not replicated.
type Finishes struct {
	group     *Group
	byChannel map[channelKey]*finished
}

// finished holds the offsets that one channel has finished, and those of them that only it had received.
type finished struct{ all, private Offsets }

// RecordFinishes starts a record, which the caller must stop.
func (g *Group) RecordFinishes() *Finishes {
	f := &Finishes{group: g, byChannel: map[channelKey]*finished{}}
	g.recording = append(g.recording, f)
	return f
}

// Stop ends the record. It may be called repeatedly.
func (f *Finishes) Stop() {
	f.group.recording = slices.DeleteFunc(f.group.recording, func(other *Finishes) bool { return other == f })
}

// Covers reports whether the record belongs to g. It does not once a snapshot has replaced the group.
func (f *Finishes) Covers(g *Group) bool { return f.group == g }

// add is called before a channel finishes the offsets in s.
func (f *Finishes) add(p *Partition, ch *Channel, s Span) {
	key := channelKey{p.ID, ch.ID}
	x := f.byChannel[key]
	if x == nil {
		x = &finished{}
		f.byChannel[key] = x
	}
	for lo := ch.Finished.Next(max(s.Lo, ch.Start)); lo < s.Hi; {
		part := Span{lo, min(s.Hi, ch.Finished.nextIn(lo, s.Hi))}
		x.all.include(part)
		x.private.includeFrom(&p.private, part)
		lo = ch.Finished.Next(part.Hi)
	}
}

// Undone returns the group as it would be without the recorded finishes. The result shares memory
// with the group, so it must not be changed, or used after the next entry.
func (f *Finishes) Undone() *Group {
	g := *f.group
	g.Partitions = slices.Clone(g.Partitions)
	for i, original := range g.Partitions {
		p := *original
		p.Channels = slices.Clone(p.Channels)
		for j, ch := range p.Channels {
			x := f.byChannel[channelKey{p.ID, ch.ID}]
			if x == nil || x.all.Count() == 0 {
				continue
			}
			p.Channels[j] = ch.reopened(x.all.Spans())
			if x.private.Count() > 0 {
				p.private = p.private.from(0)
				p.private.includeFrom(&x.private, Span{0, MaxOffset})
			}
		}
		g.Partitions[i] = &p
	}
	return &g
}

// reopened returns a copy of the channel in which the offsets of the ascending spans are unfinished.
func (ch Channel) reopened(spans []Span) *Channel {
	ch.Finished = ch.Finished.from(0)
	if first := spans[0].Lo; first < ch.Start { // the channel has been emptied or repositioned since
		ch.Finished.include(Span{first, ch.Start})
		ch.Start = first
	}
	before := ch.Finished.Count()
	for _, s := range spans {
		ch.Finished.remove(s)
	}
	ch.removals[tally.Finished] = max(0, ch.removals[tally.Finished]-(before-ch.Finished.Count()))
	return &ch
}
