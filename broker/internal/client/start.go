package client

import (
	"pestle/broker/internal/consensus"
	"pestle/broker/state"
	"pestle/broker/step"
)

// createAt creates the channel of a request unless it exists, and opens it on all partitions.
func (c *admin) createAt(r *step.Request, starts []state.Start, done responder, fx *step.Effects) {
	op := &operation{kind: opCreateChannel, topic: r.Topic, channel: r.Channel, http: true}
	op.done = func(reply step.Reply, fx *step.Effects) { done(reply.Code, reply.Text, fx) }
	c.ops.startWithProposal(c.Now, op, c.channelCreateProposal(r.Topic, r.Channel, starts...), fx)
}

// create creates the request's channel at the offsets that the seek has found. Below feature level
// 4 that takes two steps, which do not depend on the client but do on this node.
func (s *seek) create(drafts []*draft, fx *step.Effects) {
	c, r := s.c, s.request
	var starts []state.Start
	for _, d := range drafts {
		if c.Meta.Level >= state.Level4 {
			starts = append(starts, state.Start{Partition: d.Partition, Offset: d.Offset, Backwards: d.Backwards})
		}
	}
	c.createAt(r, starts, orReply(r, func(fx *step.Effects) {
		info, _ := c.Meta.ByName[r.Topic].Channel(r.Channel)
		if s.channel = info.ID; starts == nil {
			s.propose(fx)
			return
		}
		for _, x := range s.targets {
			if c.isOpen(x, s.channel) {
				s.count(c.PartitionAt(x).Channel(s.channel).Opening)
			}
		}
		s.targets = nil
		s.finish("", "", fx)
	}), fx)
}

// fail refuses the request. If it has created its channel, the code must not promise that nothing
// was written.
func (s *seek) fail(code, text string, fx *step.Effects) {
	if s.request.History.Create {
		code, text = consensus.CodeQuorumLost, "the channel was created, but may not be at the requested position; use /channel/seek. The reason: "+text
	}
	fx.Reply(s.request.ID, code, text)
}
