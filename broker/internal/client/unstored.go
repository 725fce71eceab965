package client

import (
	"pestle/broker/internal/consensus"
	"pestle/broker/step"
)

// fullWarningInterval is the shortest time between two log lines about one full topic.
const fullWarningInterval = 60_000 * step.Millisecond

// countRefusal counts the messages of a publish that has failed, unless it may have stored them.
func (c *operations) countRefusal(op *operation, code string, fx *step.Effects) {
	t := c.Meta.ByName[op.topic]
	if op.kind != opPublish || code == consensus.CodeQuorumLost || t == nil {
		return
	}
	t.Unstored.Refuse(code, op.messages)
	if code == CodeTopicFull && c.Now.Mono >= t.QuietUntil {
		t.QuietUntil = c.Now.Mono + fullWarningInterval
		fx.Warn("refusing publishes to a topic that has reached its max_length", step.String("topic", t.Name),
			step.Advice("find the channel that is behind with pestle channel list, or raise the limit with pestle topic retention"))
	}
}

// countDuplicate counts the messages of a publish that was stored before.
func (c *operations) countDuplicate(op *operation) {
	if t := c.Meta.ByName[op.topic]; t != nil {
		t.Unstored.Duplicates += op.messages
	}
}
