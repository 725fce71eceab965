package client

import (
	"fmt"
	"slices"

	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// seek is a ReqSeek or ReqPreviewSeek that is finding its offset in each partition.
type seek struct {
	c       *admin
	request *step.Request
	at      step.Position
	channel uint32            // 0 for a channel that does not exist yet
	targets []state.Placement // the partitions that are not repositioned yet
	offsets []uint64          // the new positions in the first partitions of targets
	drafts  []*draft          // the entries for the first partitions of targets; the last may be incomplete
	timer   step.Deadline     // set while the drafts wait for the next step
	result  step.SeekCounts
}

// start lets the leaders of the given groups replicate the channel's latest deliveries and
// finishes, so that the seek does not take those messages for waiting ones. The caller's barrier
// comes after that progress in each log.
func (s *seek) start(barriers []proposal.Proposal, fx *step.Effects) {
	fx.Point(step.PointSeekStarted)
	flushes := slices.Clone(barriers)
	for i := range flushes {
		flushes[i].Payload = state.Control{Verb: state.ControlResume, Channel: s.channel}.Encode()
	}
	s.c.ops.proposeAll(s.c.Now, flushes, orReply(s.request, func(fx *step.Effects) {
		s.c.ops.proposeAll(s.c.Now, barriers, orReply(s.request, s.advance), fx)
	}), fx)
}

// advance finds the offset in the next partition. After the last one, it proposes the
// entries.
func (s *seek) advance(fx *step.Effects) {
	c, r := s.c, s.request
	for len(s.offsets) < len(s.targets) {
		x := s.targets[len(s.offsets)]
		switch c.Work++; s.at.Kind {
		case step.AtEarliest:
			s.offsets = append(s.offsets, 0)
		case step.AtLatest:
			s.offsets = append(s.offsets, state.MaxOffset)
		case step.AtOffset:
			if p := c.PartitionAt(x); p != nil && s.at.Value > p.Next {
				fx.Reply(r.ID, "INVALID_POSITION", fmt.Sprintf("offset %d is beyond the end of the partition, which is at offset %d; to skip all messages, seek to latest", s.at.Value, p.Next))
				return
			}
			s.offsets = append(s.offsets, s.at.Value)
		default:
			s.search(x, fx)
			return
		}
	}
	fx.Point(step.PointSeekLocated)
	s.propose(fx)
}

// search finds the offset of a time in one partition, and then continues with the next.
func (s *seek) search(x state.Placement, fx *step.Effects) {
	c, logTime := s.c, int64(s.at.Value)
	if s.at.Kind == step.AtAge {
		logTime = c.consensus.Replica(x.Group).Clock.At(c.Now) - logTime
	}
	c.writer.Search(storage.Search{Group: x.Group, Partition: x.Partition, LogTime: logTime, Done: func(offset uint64, ok bool, fx *step.Effects) {
		if !ok {
			fx.Reply(s.request.ID, step.CodeUnreadable, "this node cannot read the topic's index from its disk; ask another node")
			return
		}
		s.offsets = append(s.offsets, offset)
		s.advance(fx)
	}}, fx)
}

// creates reports whether the request's channel has yet to be created.
func (s *seek) creates() bool { return s.request.History.Create && s.channel == 0 }

// propose completes the drafts, in as many steps as that takes, and then proposes the entries. For a
// preview, it responds with what they would do.
func (s *seek) propose(fx *step.Effects) {
	shared, each := s.c.delivery.StepQuota()
	quota := int(shared + each)
	for i := max(0, len(s.drafts)-1); i < len(s.targets); i++ {
		p := s.c.PartitionAt(s.targets[i])
		if !s.creates() && (p == nil || s.channel != 0 && p.Channel(s.channel) == nil) {
			s.c.Config.Guards.Add(guard.SeekWithoutChannel)
			fx.Reply(s.request.ID, codeBehind, "the channel is being created or deleted; try again")
			return
		}
		if !s.continueDraft(i, p, &quota) {
			s.c.Deadlines.Set(&s.timer, s.c.Now.Mono+1, s)
			return
		}
	}
	drafts := s.drafts
	s.drafts = nil
	if s.creates() {
		s.create(drafts, fx)
		return
	}
	var entries []proposal.Proposal
	for i, d := range drafts {
		if s.request.Kind != step.ReqPreviewSeek {
			entries = append(entries, proposal.Proposal{Group: s.targets[i].Group, Kind: state.KindSeek, Payload: d.Encode(), Essential: true})
		}
	}
	s.targets, s.offsets = nil, nil
	if whole := s.c.ops.proposeAll(s.c.Now, entries, s.finish, fx); whole != nil {
		whole.applied = s.applied
	}
}

// Expire continues the drafts in the next step.
func (s *seek) Expire(_ step.Time, fx *step.Effects) { s.propose(fx) }

func (s *seek) count(r state.SeekResult) {
	s.result.Skipped += r.Skipped
	s.result.Replayed += r.Replayed
}

// applied records the result of one entry. It has had no effect if another seek came first.
func (s *seek) applied(group uint32, done state.Applied) {
	if s.count(done.Sought); done.Affected == nil && done.Partition != nil && done.Partition.Channel(s.channel) != nil {
		s.targets = append(s.targets, state.Placement{Partition: done.Partition.ID, Group: group})
	}
}

// finish responds, or repeats the seek on the partitions where it has had no effect.
func (s *seek) finish(code, text string, fx *step.Effects) {
	switch {
	case code != "":
		s.fail(code, text, fx)
	case len(s.targets) > 0:
		s.c.Config.Guards.Add(guard.SeekOvertaken)
		s.advance(fx)
	default:
		fx.Add(step.Effect{Kind: step.FxReply, Request: s.request.ID, Reply: &step.Reply{Sought: s.result}})
	}
}

// Sought passes the result of an applied state.Seek to the requests that wait for it.
func (c *admin) Sought(group uint32, waiting []proposal.Waiter, done state.Applied) {
	for _, w := range waiting {
		if op, ok := w.(*operation); ok && op.whole != nil && op.whole.applied != nil {
			op.whole.applied(group, done)
		}
	}
}
