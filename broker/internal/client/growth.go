package client

import (
	"encoding/json"
	"math"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/policy"
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// This file raises the partition count of a topic that is in use. See state.Grow for the rules.

// The error codes that concern the growth of a topic.
const (
	codeOrderAtRisk       = "ORDER_AT_RISK"
	codePartitionsChanged = "PARTITIONS_CHANGED"
)

// growRequest is a request to raise a topic's partition count.
type growRequest struct {
	ops     *operations
	request *step.Request

	topic    uint32 // the topic's first partition, once the request is valid
	before   int    // the partition count at that time
	deadline int64
	timer    step.Deadline
}

// requestGrowth handles ReqGrow.
func (c *admin) requestGrowth(now step.Time, r *step.Request, fx *step.Effects) {
	switch code, text := c.checkRequest(r); {
	case code != "":
		fx.Reply(r.ID, code, text)
	case !c.Recovered:
		c.early = append(c.early, r)
	default:
		c.ops.grow(now, r, fx)
	}
}

// grow raises a topic's partition count. It first waits until this node's metadata is current.
func (c *operations) grow(now step.Time, r *step.Request, fx *step.Effects) {
	x := &growRequest{ops: c, request: r}
	c.proposeAll(now, []proposal.Proposal{barrier(0)}, orReply(r, func(fx *step.Effects) {
		c.whenLevelKnown(c.Now, state.Level3, x.check, fx)
	}), fx)
}

// target returns the request's topic. If it does not exist or was replaced, it refuses the request.
func (x *growRequest) target(fx *step.Effects) *state.Topic {
	t := x.ops.Meta.ByName[x.request.Topic]
	if t == nil || x.topic != 0 && t.Partition != x.topic {
		fx.Reply(x.request.ID, "TOPIC_NOT_FOUND", "there is no topic "+x.request.Topic)
		return nil
	}
	return t
}

func (x *growRequest) check(now step.Time, fx *step.Effects) {
	c, r := x.ops, x.request
	if !c.requireLevel(r, state.Level3, "raising a partition count", fx) {
		return
	}
	t := x.target(fx)
	if t == nil {
		return
	}
	x.topic, x.before = t.Partition, t.PublishWidth()
	switch ordered := c.orderedChannel(t); {
	case r.Partitions <= x.before:
		x.committed(fx)
	case ordered != "" && !r.Reorder:
		fx.Reply(r.ID, codeOrderAtRisk, policy.OrderAtRisk(t.Name, ordered))
	case c.Meta.Level < state.Level4 && c.outgrowsKeys(t, r.Partitions):
		fx.Reply(r.ID, CodeLevelTooLow, c.levelAdvice(state.Level4, "keeping the topic's idempotency keys through this growth"))
	default: // the barrier shows this node what is paused
		c.proposeAll(now, []proposal.Proposal{barrier(t.Group)}, orReply(r, x.propose), fx)
	}
}

// outgrowsKeys reports whether some partition holds more idempotency keys than its share would be
// with the given partition count.
func (c *node) outgrowsKeys(t *state.Topic, width int) bool {
	for _, x := range t.Placements {
		if p := c.PartitionAt(x); p != nil && p.OutgrowsShare(width) {
			return true
		}
	}
	return false
}

// orderedChannel returns the name of one of the topic's ordered channels, or "" if it has none.
func (c *node) orderedChannel(t *state.Topic) string {
	for _, ch := range t.Channels {
		if c.Work++; policy.MustDecode(c.Meta.Settings.Get(t.Partition, ch.ID, policy.Name)).Ordered {
			return ch.Name
		}
	}
	return ""
}

func (x *growRequest) propose(fx *step.Effects) {
	if c, t := x.ops, x.target(fx); t != nil {
		fx.Point(step.PointGrowthProposed)
		p := proposal.Proposal{Kind: state.KindGrow, Payload: c.Growth(t, x.request.Partitions).Encode()}
		c.proposeAll(c.Now, []proposal.Proposal{p}, orReply(x.request, x.committed), fx)
	}
}

// committed compares the topic's count with the wanted one, and then waits for the partitions.
func (x *growRequest) committed(fx *step.Effects) {
	c, r := x.ops, x.request
	switch t := x.target(fx); {
	case t == nil:
	case t.PublishWidth() > r.Partitions:
		fx.Reply(r.ID, CodePartitionMismatch, mismatchText(t, r.Partitions))
	case t.PublishWidth() < r.Partitions:
		fx.Reply(r.ID, codeRefused, "too few partition ids are left; move to a new cluster")
	default:
		x.deadline = c.Now.Mono + operationTimeout
		x.Expire(c.Now, fx)
	}
}

// Expire responds if the new partitions are ready or the time is up. Otherwise it checks again
// after a tick.
func (x *growRequest) Expire(now step.Time, fx *step.Effects) {
	c, r := x.ops, x.request
	switch t := c.Meta.TopicOf(x.topic); {
	case t == nil || !t.Settling():
		shown, _ := json.Marshal(struct { // a string and numbers can always be encoded
			Topic      string `json:"topic"`
			Partitions int    `json:"partitions"`
			Previous   int    `json:"previous_partitions"`
		}{r.Topic, r.Partitions, x.before})
		fx.Add(step.Effect{Kind: step.FxReply, Request: r.ID, Reply: &step.Reply{Value: shown}})
	case now.Mono >= x.deadline || c.Stopping != step.Serving:
		fx.Reply(r.ID, consensus.CodeQuorumLost, "the new partition count is stored, but not every partition has confirmed it yet; it takes effect once they all have a leader")
	default:
		c.awaitSettling(t)
		c.Deadlines.Set(&x.timer, now.Mono+c.Config.Tick, x)
	}
}

// declaresCount reports whether a request to create a topic that exists should raise its count.
// A client that was started first has created the topic, and nobody has chosen its count yet.
func (c *operations) declaresCount(op *operation, t *state.Topic) bool {
	return t.Undeclared && op.partitions > t.PublishWidth() && c.orderedChannel(t) == ""
}

// settlingCheck checks after a tick whether the partitions of a topic that has grown are ready.
type settlingCheck struct {
	ops   *operations
	topic string
	timer step.Deadline
}

// awaitSettling makes sure that a check of the topic is scheduled.
func (c *operations) awaitSettling(t *state.Topic) {
	if c.settling[t.Name] == nil {
		x := &settlingCheck{ops: c, topic: t.Name}
		c.settling[t.Name] = x
		c.Deadlines.Set(&x.timer, c.Now.Mono+c.Config.Tick, x)
	}
}

// Expire retries the publishes that wait for the topic, in order. Those that must still wait
// schedule the next check.
func (x *settlingCheck) Expire(now step.Time, fx *step.Effects) {
	c := x.ops
	delete(c.settling, x.topic)
	t := c.Meta.ByName[x.topic]
	switch {
	case t == nil:
	case c.Settle(t):
		c.retryTopic(now, x.topic, fx)
	case c.Stopping == step.Serving:
		if _, refused := c.consensus.Refusal(0); !refused {
			c.Created(x.topic, math.MaxUint32)
		}
		if w := c.Works[x.topic]; w != nil && len(w.waiting) > 0 {
			c.awaitSettling(t)
		}
	}
}

// widthCopyTicks is the number of ticks after which the leaders copy a new partition count to
// their partitions. The publishes that were routed with the old count arrive meanwhile, and would
// be refused afterwards.
const widthCopyTicks = 2

// widthCopy copies the settings of a topic that has grown to the partitions that this node leads.
type widthCopy struct {
	admin *admin
	topic uint32
	timer step.Deadline
}

// Grown handles an applied state.Grow for the named topic.
func (c *admin) Grown(now step.Time, topic string) {
	t := c.Meta.ByName[topic]
	if t == nil {
		return
	}
	if c.consensus.Replicas[0].Leads {
		c.ops.Created(topic, math.MaxUint32)
	}
	x := &widthCopy{admin: c, topic: t.Partition}
	c.Deadlines.Set(&x.timer, now.Mono+widthCopyTicks*c.Config.Tick, x)
}

// Expire proposes the copies.
func (x *widthCopy) Expire(step.Time, *step.Effects) {
	c := x.admin
	if t := c.Meta.TopicOf(x.topic); t != nil && c.Stopping == step.Serving {
		for _, e := range c.Meta.Settings.OfTopic(t) {
			for _, at := range t.Placements {
				c.copySetting(e, at)
			}
		}
	}
}

// clockMargin is how far this node's estimate of a group's clock may be ahead of the leader's.
const clockMargin = 1000 * step.Millisecond

// routeRetry returns the partition that receives an idempotent publish, given the one that its key
// selects now, and the value for state.Run.Width. If the key selected another partition under an
// earlier count and is known there, the publish goes there with that count. It is then a duplicate
// or is refused, but is never stored.
func (c *operations) routeRetry(op *operation, t *state.Topic, selected int) (number, width int) {
	if op.partition != nil {
		return selected, state.MaxTopicPartitions
	}
	if len(t.EarlierWidths) == 0 {
		return selected, t.PublishWidth()
	}
	key, sequence := op.routingKey(), state.KeySequence(op.extension.IdempotencyKey)
	c.Work.Add(len(t.EarlierWidths))
	for _, earlier := range t.EarlierWidths {
		n := state.RouteKey(key, earlier)
		x := t.At(n)
		p := c.PartitionAt(x)
		if n != selected && p != nil && p.Remembers(sequence, max(c.Group(x.Group).LogTime, c.consensus.Replica(x.Group).Clock.At(c.Now)-clockMargin)) {
			c.Config.Guards.Add(guard.KeyInEarlierPartition)
			return n, earlier
		}
	}
	return selected, t.PublishWidth()
}
