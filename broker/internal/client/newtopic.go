package client

import (
	"slices"

	"pestle/broker/state"
	"pestle/broker/step"
)

// When nsqd creates a topic, it first creates the channels that nsqlookupd knows for it, so
// that none of them misses a message. Here the driver does that. Meanwhile every node holds
// back its publishes to the new topic, until its own driver has finished or the time is up.

// holdTimeout is the longest time for which a new topic's publishes are held back. It leaves
// them time to complete within operationTimeout.
const holdTimeout = 3000 * step.Millisecond

// newTopics is the part of operations that holds back the publishes to new topics.
type newTopics struct {
	holding bool                  // see HoldNewTopics
	newest  uint32                // ID of the latest topic that was held
	holds   map[string]*topicHold // by topic name
	due     []string              // see TakeNewTopics
}

// topicHold holds back the publishes to one topic.
type topicHold struct {
	ops   *operations
	topic string
	asked bool // the topic has been passed to the driver
	timer step.Deadline
}

// HoldNewTopics sets whether the publishes to topics that are created from now on wait for
// ReleaseTopic.
func (c *operations) HoldNewTopics(on bool) {
	if on && !c.holding {
		c.newest = c.Meta.Partitions
	}
	c.holding = on
}

// TakeNewTopics returns the topics whose channels the driver should create now. It must then
// call ReleaseTopic for each.
func (c *operations) TakeNewTopics() []string {
	due := slices.DeleteFunc(c.due, func(topic string) bool { return c.holds[topic] == nil })
	c.due = nil
	return due
}

// NoteMetadata is called for each entry of the metadata group, before the waiting operations
// are retried. It holds a topic that the entry created. A deletion ends the hold, so that a
// node that is catching up does not bring a deleted channel back.
func (c *operations) NoteMetadata(now step.Time, kind uint8, topic string, fx *step.Effects) {
	if deleted := c.Meta.Changed.Topic; kind == state.KindDelete && deleted != nil {
		c.ReleaseTopic(now, deleted.Name, fx)
	}
	c.dropCreationCheck(topic)
	if !c.holding || kind != state.KindTopicCreate {
		return
	}
	t, p := c.lookUp(topic)
	if t == nil || t.Partition <= c.newest || p != nil && p.Next > 0 {
		return
	}
	c.newest = t.Partition
	if c.holds == nil {
		c.holds = map[string]*topicHold{}
	}
	if old := c.holds[topic]; old != nil {
		c.Deadlines.Cancel(&old.timer)
	}
	h := &topicHold{ops: c, topic: topic}
	c.holds[topic] = h
	c.Deadlines.Set(&h.timer, now.Mono+holdTimeout, h)
	if c.consensus.Replicas[0].Leads { // the channels are created even if nobody publishes yet
		c.isHeld(topic)
	}
}

// isHeld reports whether a topic's publishes must wait. If so, it makes sure that the driver
// learns of the topic.
func (c *operations) isHeld(topic string) bool {
	h := c.holds[topic]
	if h != nil && !h.asked {
		h.asked, c.due = true, append(c.due, topic)
	}
	return h != nil
}

// ReleaseTopic lets the publishes to a new topic proceed, in order.
func (c *operations) ReleaseTopic(now step.Time, topic string, fx *step.Effects) {
	h := c.holds[topic]
	if h == nil {
		return
	}
	c.Deadlines.Cancel(&h.timer)
	delete(c.holds, topic)
	c.retryTopic(now, topic, fx)
}

// retryTopic retries all operations that wait for a topic, in order.
func (c *operations) retryTopic(now step.Time, topic string, fx *step.Effects) {
	if w := c.Works[topic]; w != nil {
		t, p := c.lookUp(topic)
		c.noteTopic(w, t, p)
		if c.retry(now, w, w.takeAll(), fx); w.idle() {
			delete(c.Works, topic)
		}
	}
}

// Expire ends a hold that has lasted too long.
func (h *topicHold) Expire(now step.Time, fx *step.Effects) {
	h.ops.ReleaseTopic(now, h.topic, fx)
}
