package client

import (
	"pestle/broker/index"
	"pestle/broker/state"
	"pestle/broker/step"
)

// draft is a seek's entry for one partition, while the proposer finds its direction and the messages
// that it spares. Both searches may pass a million delayed messages, so they stop when the step's quota
// is used up. If another seek comes in between, the entry has a past epoch, and is drafted again.
type draft struct {
	state.Seek
	future   *state.Channel // stands for a channel that does not exist yet
	next     uint64         // offset at which the search for the direction continues
	directed bool           // Backwards is known
	sparing  state.Sparing
}

// continueDraft works on the entry for the i-th target, and reports whether it is complete. The partition
// may be nil if the request creates its channel.
func (s *seek) continueDraft(i int, p *state.Partition, quota *int) (done bool) {
	if i == len(s.drafts) {
		s.drafts = append(s.drafts, s.newDraft(i, p))
	}
	d := s.drafts[i]
	ch := d.future
	if s.channel != 0 {
		ch = p.Channel(s.channel)
	}
	if p == nil || ch == nil {
		return true
	}
	if !d.directed && !s.findDirection(p, ch, d, quota) {
		return false
	}
	if s.creates() {
		return true
	}
	if d.Backwards && !d.sparing.Continue(p, ch, &d.Seek, quota) {
		return false
	}
	if s.request.Kind == step.ReqPreviewSeek {
		s.count(p.PreviewSeek(ch, d.Seek))
	}
	return true
}

func (s *seek) newDraft(i int, p *state.Partition) *draft {
	x := s.targets[i]
	d := &draft{Seek: state.Seek{Partition: x.Partition, Channel: s.channel, Offset: s.offsets[i], Level: s.c.consensus.LevelFor(x.Group)}}
	d.directed = d.Level < state.Level3 && !s.creates() // an earlier entry has no direction
	if s.channel != 0 {
		d.Epoch = p.Channel(s.channel).Epoch
	} else if p != nil {
		d.future = p.NextChannel()
	}
	return d
}

// messagesPerWork is the number of index entries whose search counts as one unit of Work.
const messagesPerWork = 16

// findDirection decides whether the seek moves a channel backwards, and reports whether the quota was
// enough for that. A time is ahead of the channel only if a message from before that time still waits
// for its first delivery. A delayed message says nothing about where the channel is.
func (s *seek) findDirection(p *state.Partition, ch *state.Channel, d *draft, quota *int) (found bool) {
	d.directed = true
	switch s.at.Kind {
	case step.AtEarliest:
		d.Backwards = true
		return true
	case step.AtLatest, step.AtOffset:
		d.Backwards = d.Offset < ch.Reached()
		return true
	}
	passes, before := false, *quota
	p.Messages.From(max(d.next, ch.Reached()), func(m index.Message) bool {
		if *quota == 0 {
			d.next, d.directed = m.Offset, false
			return false
		}
		*quota--
		passes = m.Offset < min(d.Offset, p.End()) && m.Due == 0 && ch.Unfinished(m.Offset)
		return !passes && m.Offset < d.Offset
	})
	s.c.Work.Add((before - *quota) / messagesPerWork)
	d.Backwards = !passes
	return d.directed
}
