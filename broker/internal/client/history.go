package client

import (
	"fmt"

	"pestle/broker/internal/proposal"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// This file implements the requests that reposition a channel or remove a message. Each
// first waits until this node has applied everything that was committed before the request,
// then decides from its own replica, and then proposes the result.

// historyRequest handles ReqSeek, ReqPreviewSeek, ReqPeek, ReqCancel and ReqDeleteMessage.
func (c *admin) historyRequest(now step.Time, r *step.Request, fx *step.Effects) {
	if code, text := c.checkRequest(r); code != "" {
		fx.Reply(r.ID, code, text)
		return
	}
	switch {
	case !c.Recovered:
		c.early = append(c.early, r)
	case r.Kind == step.ReqPeek:
		c.peek(r, fx)
	default:
		c.ops.proposeAll(now, []proposal.Proposal{barrier(0)}, orReply(r, func(fx *step.Effects) { c.changeHistory(r, fx) }), fx)
	}
}

// orReply returns a responder that sends an error to the client, and otherwise continues.
func orReply(r *step.Request, next func(fx *step.Effects)) responder {
	return func(code, text string, fx *step.Effects) {
		if code != "" {
			fx.Reply(r.ID, code, text)
			return
		}
		next(fx)
	}
}

// changeHistory continues a request once this node's metadata is current.
func (c *admin) changeHistory(r *step.Request, fx *step.Effects) {
	if !c.requireLevel(r, state.Level2, "seeking and removing messages", fx) {
		return
	}
	t, channel, at := c.targetOf(r, r.History.Position, fx)
	if t == nil {
		return
	}
	if r.History.DryRun {
		fx.Reply(r.ID, "", "")
		return
	}
	if r.History.Create && channel != 0 {
		c.createAt(r, nil, replyTo(r), fx)
		return
	}
	var targets []state.Placement
	var barriers []proposal.Proposal
	seen := map[uint32]bool{}
	for number, x := range t.Placements {
		if at.OnePartition && number != at.Partition {
			continue
		}
		if targets = append(targets, x); !seen[x.Group] {
			seen[x.Group], barriers = true, append(barriers, barrier(x.Group))
		}
	}
	if r.Kind == step.ReqSeek || r.Kind == step.ReqPreviewSeek {
		(&seek{c: c, request: r, at: at, channel: channel, targets: targets}).start(barriers, fx)
		return
	}
	c.ops.proposeAll(c.Now, barriers, orReply(r, func(fx *step.Effects) { c.removeMessage(r, targets[0], at.Value, fx) }), fx)
}

// targetOf returns a request's topic, the ID of its channel if it names one, and a position as
// resolve returns it. If any of them is invalid, it refuses the request and returns nil.
func (c *admin) targetOf(r *step.Request, at step.Position, fx *step.Effects) (*state.Topic, uint32, step.Position) {
	t := c.Meta.ByName[r.Topic]
	if t == nil {
		fx.Reply(r.ID, "TOPIC_NOT_FOUND", "there is no topic "+r.Topic)
		return nil, 0, at
	}
	at, refusal := resolve(t, at)
	info, exists := t.Channel(r.Channel)
	switch {
	case refusal != nil:
		fx.Reply(r.ID, refusal.Code, refusal.Text)
	case r.Channel != "" && !exists && !r.History.Create:
		fx.Reply(r.ID, "CHANNEL_NOT_FOUND", fmt.Sprintf("topic %s has no channel %s", r.Topic, r.Channel))
	default:
		return t, info.ID, at
	}
	return nil, 0, at
}

// resolve checks a position against a topic, and turns a message ID into a partition and an
// offset.
func resolve(t *state.Topic, at step.Position) (step.Position, *step.Reply) {
	switch {
	case at.Kind == step.AtMessage:
		for number, x := range t.Placements {
			if uint64(x.Partition&state.MaxPartition) == at.Value/state.MaxOffset {
				return step.Position{Kind: step.AtOffset, Value: at.Value % state.MaxOffset, Partition: number, OnePartition: true}, nil
			}
		}
		return at, &step.Reply{Code: "MESSAGE_NOT_FOUND", Text: fmt.Sprintf("the ID %s does not belong to topic %s", nsq.ID(at.Value), t.Name)}
	case at.OnePartition && at.Partition >= t.Width():
		return at, &step.Reply{Code: "INVALID_ARG_PARTITION", Text: fmt.Sprintf("topic %s has the partitions 0 to %d", t.Name, t.Width()-1)}
	case at.Kind == step.AtOffset && !at.OnePartition && t.Width() > 1:
		return at, &step.Reply{Code: "MISSING_ARG_PARTITION", Text: fmt.Sprintf("each of the %d partitions of topic %s has its own offsets; name one, or give a time", t.Width(), t.Name)}
	}
	return at, nil
}

// removeMessage proposes to remove the message at an offset, if the request allows that.
func (c *admin) removeMessage(r *step.Request, x state.Placement, offset uint64, fx *step.Effects) {
	id, p := nsq.ID(r.History.Position.Value), c.PartitionAt(x)
	if p == nil || offset >= p.Next || !p.Needs(offset) {
		fx.Reply(r.ID, "MESSAGE_NOT_FOUND", fmt.Sprintf("topic %s does not store the message %s; it may have been finished, removed or expired", r.Topic, id))
		return
	}
	m, stored := p.Messages.At(offset)
	switch {
	case !stored:
		fx.Reply(r.ID, codeBehind, "this node is still catching up with its cluster; try again, or ask another node")
	case offset >= p.End():
		fx.Reply(r.ID, CodeTopicPaused, fmt.Sprintf("the message %s was published while topic %s was paused; resume the topic first, and pause its channels instead", id, r.Topic))
	case r.Kind == step.ReqCancel && m.Due <= c.consensus.Replica(x.Group).Clock.At(c.Now):
		fx.Reply(r.ID, CodeAlreadyDue, fmt.Sprintf("the message %s is not delayed any more, and may have been delivered; to remove it anyway, delete it", id))
	default:
		e := state.Removal{Partition: x.Partition, Offset: offset}
		c.ops.proposeAll(c.Now, []proposal.Proposal{{Group: x.Group, Kind: state.KindRemoval, Payload: e.Encode(), Essential: true}}, replyTo(r), fx)
	}
}

// Error codes of the requests that remove a message.
const (
	CodeAlreadyDue  = "MESSAGE_ALREADY_DUE"
	CodeTopicPaused = "TOPIC_PAUSED"
)
