package client

import (
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A publish or a subscription creates the topic and channel that it names, unless
// Config.NoAutoTopics or Config.NoAutoChannels forbids that. Ephemeral ones exist only by use, so
// they are always created.

// forbiddenCreation returns the error for an operation that would have to create something that it
// may not, or empty strings.
func (c *operations) forbiddenCreation(op *operation, t *state.Topic) (code, text string) {
	if t == nil && c.Config.NoAutoTopics && (op.kind == opPublish || op.kind == opSubscribe) && !state.IsEphemeral(op.topic) {
		return "TOPIC_NOT_FOUND", "there is no topic " + op.topic + ", and this broker runs with --auto-create-topics=false; create it with pestle topic create"
	}
	if op.kind != opSubscribe || !c.Config.NoAutoChannels || state.IsEphemeral(op.channel) {
		return "", ""
	}
	if t != nil {
		if _, exists := t.Channel(op.channel); exists {
			return "", ""
		}
	}
	return "CHANNEL_NOT_FOUND", "topic " + op.topic + " has no channel " + op.channel + ", and this broker runs with --auto-create-channels=false; create it with pestle channel create"
}

// confirmMissing makes an operation wait until this node's metadata is current, because another
// node may just have created what the operation needs. It reports whether the operation failed
// instead.
func (c *operations) confirmMissing(now step.Time, op *operation, fx *step.Effects) (over bool) {
	if op.confirming {
		return false
	}
	p := barrier(0)
	p.Essential = false // a retrying client must not use up the space that is reserved for finishes
	if !c.mayPropose(op, p.Group, len(p.Payload), p.Essential, fx) {
		return true
	}
	op.confirming = true
	c.proposeAll(now, []proposal.Proposal{p}, func(failure, _ string, fx *step.Effects) {
		op.confirming = false
		if w := c.Works[op.topic]; failure != "" || w == nil || !slices.Contains(w.waiting[op.channel], op) {
			return // the operation has moved on, or will time out
		}
		if code, text := c.forbiddenCreation(op, c.Meta.ByName[op.topic]); code != "" {
			c.stopWaiting(op)
			c.deny(op, code, text, fx)
		}
	}, fx)
	return false
}

// creationBy returns the entry that creates the topic of an operation.
func (c *operations) creationBy(op *operation) proposal.Proposal {
	if op.kind != opCreateTopic && c.Meta.Level >= state.Level3 {
		return proposal.Proposal{Kind: state.KindTopicCreate, Payload: state.FirstUse{Name: op.topic}.Encode()}
	}
	return c.topicCreateProposal(op.topic, op.partitions)
}
