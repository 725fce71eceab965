package client

import (
	"math"
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Creating a topic with a channel takes four entries, and the request may time out or its node crash
// between any two. The leader of the metadata group therefore looks at the topic again later. It
// opens what is not open, and deletes an ephemeral topic that has got neither a channel nor a message.

// creationDelay is the time from a topic's last creation entry to its check. The request has ended by then.
const creationDelay = operationTimeout

// creationCheck is the pending check of one topic.
type creationCheck struct {
	ops   *operations
	topic string
	timer step.Deadline
}

// CheckCreationLater schedules the check of a topic, or postpones it.
func (c *operations) CheckCreationLater(topic string) {
	if c.creations == nil {
		c.creations = map[string]*creationCheck{}
	}
	x := c.creations[topic]
	if x == nil {
		x = &creationCheck{ops: c, topic: topic}
		c.creations[topic] = x
	}
	c.Deadlines.After(&x.timer, c.Now, creationDelay, x)
}

// dropCreationCheck cancels the check of a topic if that has been deleted.
func (c *operations) dropCreationCheck(topic string) {
	if x := c.creations[topic]; x != nil && c.Meta.ByName[topic] == nil {
		c.Deadlines.Cancel(&x.timer)
		delete(c.creations, topic)
	}
}

// isUnusedEphemeral reports whether a client has created an ephemeral topic by using it, and it has
// neither channels nor settings.
func (c *node) isUnusedEphemeral(t *state.Topic) bool {
	return state.IsEphemeral(t.Name) && t.Undeclared && len(t.Channels) == 0 &&
		!slices.ContainsFunc(c.Meta.Settings.OfTopic(t), func(e state.Setting) bool { return e.Value != nil })
}

// Expire checks the topic. A later leader does the same in Reopen.
func (x *creationCheck) Expire(now step.Time, fx *step.Effects) {
	c := x.ops
	delete(c.creations, x.topic)
	t, s := c.Meta.ByName[x.topic], c.consensus.Replicas[0]
	if t == nil || !s.Leads || c.Stopping != step.Serving {
		return
	}
	if !c.isUnusedEphemeral(t) {
		c.openMissing(t, math.MaxUint32)
		return
	}
	c.CheckCreationLater(t.Name)
	abandoned := func() bool {
		p := c.PartitionOf(t)
		return c.Meta.ByName[t.Name] == t && c.isUnusedEphemeral(t) && (p == nil || p.Length() == 0)
	}
	if !abandoned() {
		return
	}
	current := barrier(t.Group)
	current.Essential = false
	c.proposeAll(now, []proposal.Proposal{current}, func(code, _ string, _ *step.Effects) {
		if code == "" && s.Leads && !c.consensus.InProgress(s) && abandoned() { // an entry in progress could create a channel
			c.consensus.Propose(proposal.Proposal{Kind: state.KindDelete, Payload: state.Deletion{Partition: t.Partition}.Encode(), Essential: true, InTerm: s.Serving})
		}
	}, fx)
}
