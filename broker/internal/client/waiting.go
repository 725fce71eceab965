package client

import (
	"cmp"
	"maps"
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A client request (an operation), such as a publish or a subscribe, may have to wait until
// a Raft log entry that creates, opens or deletes its topic or channel has been applied.
// This file indexes the waiting requests by topic and channel, so that applying an entry
// does not have to scan the requests that wait for other entries.

// topicWork tracks a topic's entries that are proposed but not applied yet, and the
// operations that wait for them. It is deleted when nothing is pending.
type topicWork struct {
	// waiting holds the waiting operations by channel name, or under "" if they concern no
	// channel. Each list is in arrival order and is not empty.
	waiting map[string][]*operation
	// The topic and its first partition as they were when all waiting operations were
	// last retried. Either is nil if it did not exist.
	topic *state.Topic
	part  *state.Partition

	awaitsLevel bool // some operation waits for feature level 2
	creating    bool
	channels    map[string]bool          // names of the channels with a pending ChannelCreate
	opens       map[uint32]*pendingOpens // by partition ID; only partitions that have any
}

// pendingOpens tracks the entries that are proposed to open one partition and its channels.
type pendingOpens struct {
	at        state.Placement
	partition bool            // a PartitionOpen is pending
	channels  map[uint32]bool // IDs of the channels with a pending ChannelOpen
	upTo      uint32          // every channel up to this ID is open or has a pending ChannelOpen
}

// opensOn returns the pending opens of a partition, for a caller that is about to add one.
func (w *topicWork) opensOn(x state.Placement) *pendingOpens {
	if w.opens[x.Partition] == nil {
		w.opens[x.Partition] = &pendingOpens{at: x, channels: map[uint32]bool{}}
	}
	return w.opens[x.Partition]
}

func (w *topicWork) idle() bool {
	return len(w.waiting) == 0 && !w.creating && len(w.channels) == 0 && len(w.opens) == 0
}

// forgetOpens forgets all pending proposals except the creation of the topic.
func (w *topicWork) forgetOpens() {
	clear(w.channels)
	clear(w.opens)
}

// takeAll removes and returns the waiting operations, in arrival order.
func (w *topicWork) takeAll() (all []*operation) {
	//det:orderfree the result is sorted
	for _, list := range w.waiting {
		all = append(all, list...)
	}
	clear(w.waiting)
	slices.SortFunc(all, func(a, b *operation) int { return cmp.Compare(a.arrival, b.arrival) })
	return all
}

func (c *operations) work(topic string) *topicWork {
	w := c.Works[topic]
	if w == nil {
		w = &topicWork{waiting: map[string][]*operation{}, channels: map[string]bool{}, opens: map[uint32]*pendingOpens{}}
		w.topic, w.part = c.lookUp(topic)
		c.Works[topic] = w
	}
	return w
}

// lookUp returns a topic and its first partition. Either is nil if it does not exist.
func (c *node) lookUp(topic string) (*state.Topic, *state.Partition) {
	if t := c.Meta.ByName[topic]; t != nil {
		return t, c.PartitionOf(t)
	}
	return nil, nil
}

// wait queues an operation on its topic.
func (c *operations) wait(op *operation) {
	c.arrivals++
	op.arrival = c.arrivals
	w := c.work(op.topic)
	w.waiting[op.channel] = append(w.waiting[op.channel], op)
}

// stopWaiting removes an operation that has timed out from the lists in which it waits.
func (c *operations) stopWaiting(op *operation) {
	if w := c.Works[op.topic]; w != nil {
		if removeOperation(w.waiting, op.channel, op, &c.Work); w.idle() {
			delete(c.Works, op.topic)
		}
	}
	//det:orderfree each partition has its own lists
	for partition := range op.rest {
		if removeOperation(c.ending[partition], op.end.Channel, op, &c.Work); len(c.ending[partition]) == 0 {
			delete(c.ending, partition)
		}
	}
}

// removeOperation removes op from lists[key]. Operations time out in arrival order, so op
// is normally the first.
func removeOperation[K comparable](lists map[K][]*operation, key K, op *operation, work *state.Work) {
	for i, other := range lists[key] {
		if work.Add(1); other != op {
			continue
		}
		if lists[key] = state.RemoveAt(lists[key], i); len(lists[key]) == 0 {
			delete(lists, key)
		}
		return
	}
}

// takeWaiting removes and returns the operations that wait for a topic. The caller must
// respond to them. Entries already proposed for them may still be committed, which is
// harmless.
func (c *operations) takeWaiting(topic string) []*operation {
	w := c.Works[topic]
	delete(c.Works, topic)
	return w.takeAll()
}

// WorkOn retries waiting operations after a metadata entry for a topic was applied. If the
// entry concerns a channel, the arguments include the channel's ID or name. If the topic or
// a partition was created or deleted, all of the topic's operations are retried; otherwise
// only those of the channel are. Operations that wait for the same entry proceed in arrival
// order, ahead of any later operation.
func (c *operations) WorkOn(now step.Time, topic string, id uint32, name string, fx *step.Effects) {
	c.workOn(now, topic, 0, id, name, fx)
}

// WorkOnPartition is like WorkOn for an entry that was applied to a partition, or a snapshot
// that replaced it.
func (c *operations) WorkOnPartition(now step.Time, p *state.Partition, id uint32, name string, fx *step.Effects) {
	c.workOn(now, p.Topic, p.ID, id, name, fx)
}

func (c *operations) workOn(now step.Time, topic string, partition, id uint32, name string, fx *step.Effects) {
	w := c.Works[topic]
	if w == nil {
		return
	}
	switch t, p := c.lookUp(topic); {
	case t != w.topic || p != w.part || t == nil && c.Meta.Full():
		c.noteTopic(w, t, p)
		c.retry(now, w, w.takeAll(), fx)
	case t != nil && id != 0:
		c.noteOpened(w, partition, id)
		c.noteCreated(w, name)
		if list := w.waiting[name]; name != "" {
			delete(w.waiting, name)
			c.retry(now, w, list, fx)
		}
	case t != nil && partition != t.Partition && t.Owns(partition):
		c.noteOpened(w, partition, 0)
		c.retry(now, w, w.takeAll(), fx)
	}
	if w.idle() {
		delete(c.Works, topic)
	}
}

// WorkOnAll retries all waiting operations after an entry that may concern any topic.
func (c *operations) WorkOnAll(now step.Time, fx *step.Effects) {
	c.Work.Add(len(c.Works))
	for _, name := range slices.Sorted(maps.Keys(c.Works)) {
		c.retryTopic(now, name, fx)
	}
}

// WorkAnew retries all waiting operations after a snapshot replaced the metadata. It
// forgets the pending proposals, because their outcomes will never be reported.
func (c *operations) WorkAnew(now step.Time, fx *step.Effects) {
	for _, name := range slices.Sorted(maps.Keys(c.Works)) {
		list := c.takeWaiting(name)
		w := c.work(name)
		if c.retry(now, w, list, fx); w.idle() {
			delete(c.Works, name)
		}
	}
}

// LevelRaised retries the operations that were waiting for a higher feature level.
func (c *operations) LevelRaised(now step.Time, fx *step.Effects) {
	c.Work.Add(len(c.Works))
	for _, name := range slices.Sorted(maps.Keys(c.Works)) {
		if w := c.Works[name]; w.awaitsLevel {
			w.awaitsLevel = false
			if c.retry(now, w, w.takeAll(), fx); w.idle() {
				delete(c.Works, name)
			}
		}
	}
}

// retry advances operations that were taken from w, and puts back those that still wait.
func (c *operations) retry(now step.Time, w *topicWork, list []*operation, fx *step.Effects) {
	for _, op := range list {
		if !c.advance(now, op, fx) {
			w.waiting[op.channel] = append(w.waiting[op.channel], op)
		}
	}
}

// noteTopic records the current topic and partition in w, and removes the pending proposals
// whose effect is visible in the replicated state.
func (c *operations) noteTopic(w *topicWork, t *state.Topic, p *state.Partition) {
	if t == nil || w.topic != nil && w.topic != t { // deleting a topic voids its other proposals
		w.forgetOpens()
	}
	w.topic, w.part = t, p
	w.creating = w.creating && t == nil && !c.Meta.Full()
	c.Work.Add(len(w.channels))
	//det:orderfree the loop only deletes keys
	for name := range w.channels {
		c.noteCreated(w, name)
	}
	c.noteOpened(w, 0, 0)
}

// noteCreated forgets a channel's pending ChannelCreate if it has taken effect.
func (c *operations) noteCreated(w *topicWork, name string) {
	if _, joined := c.delivery.Joined(w.topic, name); joined {
		delete(w.channels, name)
	}
}

// noteOpened forgets the pending opens of a channel on a partition, given their IDs, if the
// channel is open or deleted. An ID of 0 stands for all partitions or all channels.
func (c *operations) noteOpened(w *topicWork, partition, channel uint32) {
	if partition == 0 {
		//det:orderfree the loop only deletes keys
		for id := range w.opens {
			c.noteOpened(w, id, channel)
		}
		return
	}
	x := w.opens[partition]
	if x == nil {
		return
	}
	p := c.PartitionAt(x.at)
	forget := func(id uint32) {
		if c.Work++; p != nil && p.Channel(id) != nil || !w.topic.Has(id) {
			delete(x.channels, id)
		}
	}
	if channel != 0 {
		forget(channel)
	} else {
		//det:orderfree the loop only deletes keys
		for id := range x.channels {
			forget(id)
		}
	}
	if x.partition = x.partition && p == nil; !x.partition && len(x.channels) == 0 {
		delete(w.opens, partition)
	}
}

// awaitEnd responds to a delete request once the deletion has been applied to all
// partitions too. Waiting for that ensures that the deletion cannot discard messages
// published after the response.
//
// It watches all partitions at once. A group remembers only its latest deletions, and could forget this
// one while the request waits for another group.
func (c *operations) awaitEnd(op *operation, fx *step.Effects) {
	for _, partition := range slices.Sorted(maps.Keys(op.rest)) {
		c.awaitEndOn(partition, op, fx)
	}
}

func (c *operations) awaitEndOn(partition uint32, op *operation, fx *step.Effects) {
	e := state.Deletion{Partition: partition, Channel: op.end.Channel}
	if c.Work++; c.Group(op.rest[partition]).Ended(e) {
		if delete(op.rest, partition); len(op.rest) == 0 {
			c.succeed(op, fx)
		}
		return
	}
	if c.Group(op.rest[partition]).MayHaveForgotten(e) {
		c.repeatDeletion(op.rest[partition], e)
	}
	if c.ending[e.Partition] == nil {
		c.ending[e.Partition] = map[uint32][]*operation{}
	}
	c.ending[e.Partition][e.Channel] = append(c.ending[e.Partition][e.Channel], op)
}

// repeatDeletion proposes a deletion again, which is harmless, so that this node sees it applied.
func (c *operations) repeatDeletion(group uint32, e state.Deletion) {
	p := proposal.Proposal{Group: group, Kind: state.KindChannelClose, Payload: state.ChannelClose(e).Encode(), Essential: true}
	if e.Channel == 0 {
		p.Kind, p.Payload = state.KindControl, state.Control{Verb: state.ControlDrop, Partition: e.Partition}.Encode()
	}
	c.consensus.Propose(p)
}

// Ended responds to the delete requests that were waiting for a data group to apply the
// deletion e.
func (c *operations) Ended(e state.Deletion, fx *step.Effects) {
	byChannel := c.ending[e.Partition]
	channels := []uint32{e.Channel}
	if e.Channel == 0 {
		channels = slices.Sorted(maps.Keys(byChannel))
	}
	for _, id := range channels {
		list := byChannel[id]
		if delete(byChannel, id); len(byChannel) == 0 {
			delete(c.ending, e.Partition)
		}
		for _, op := range list {
			c.awaitEndOn(e.Partition, op, fx)
		}
	}
}

// EndedAnew responds to the waiting delete requests whose deletions are included in a
// snapshot that was just installed.
func (c *operations) EndedAnew(fx *step.Effects) {
	for _, partition := range slices.Sorted(maps.Keys(c.ending)) {
		c.Ended(state.Deletion{Partition: partition}, fx)
	}
}
