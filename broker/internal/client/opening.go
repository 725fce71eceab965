package client

import (
	"fmt"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// The metadata says which topics and channels exist. Each must then be opened on every
// partition of the topic, by an entry in the partition's own group. This file proposes those
// entries. Repeating one is harmless, so any node that misses one may propose it.

// CodePartitionMismatch is the error code of a request to create a topic that exists with a
// different number of partitions.
const CodePartitionMismatch = "PARTITION_COUNT_MISMATCH"

func mismatchText(t *state.Topic, asked int) string {
	advice := "the count cannot be lowered, so delete the topic or choose another name"
	if asked > t.PublishWidth() {
		advice = "raise it with pestle topic grow"
	}
	return fmt.Sprintf("topic %s exists with a partition count of %d, not %d; %s", t.Name, t.PublishWidth(), asked, advice)
}

// topicCreateProposal returns the entry that creates a topic. A partition count of 0 means 1.
func (c *node) topicCreateProposal(topic string, partitions int) proposal.Proposal {
	if partitions > 1 {
		return proposal.Proposal{Kind: state.KindTopicCreate, Payload: c.Meta.Spread(topic, partitions).Encode()}
	}
	return proposal.Proposal{Kind: state.KindTopicCreate, Payload: state.TopicCreate{Name: topic}.Encode()}
}

// openProgress records how far an operation has come with the partitions of its topic. The
// operation is retried after each of their entries, and must not visit all of them each time.
type openProgress struct{ partitions, channel sweep }

// sweep is the progress of waiting until a topic, or one channel, is open on all partitions.
type sweep struct {
	topic    *state.Topic
	channel  uint32
	next     int  // number of the first partition that was not open
	proposed bool // the missing opens have been proposed for all partitions
}

// openEverywhere reports whether a channel is open on all partitions of its topic, or, for
// the zero ChannelInfo, whether the partitions themselves are. If not, it proposes the
// missing entries, and over reports whether the operation failed instead of waiting for them.
func (c *operations) openEverywhere(op *operation, t *state.Topic, info state.ChannelInfo, fx *step.Effects) (open, over bool) {
	if op.progress == nil {
		op.progress = &openProgress{}
	}
	s := &op.progress.channel
	if info.ID == 0 {
		s = &op.progress.partitions
	}
	if s.topic != t || s.channel != info.ID {
		*s = sweep{topic: t, channel: info.ID}
	}
	firstClosed := func(from int) int {
		for from < t.Width() && c.isOpen(t.At(from), info.ID) {
			from++
			c.Work++
		}
		return from
	}
	resumed := s.next > 0 && (info.ID != 0 || op.kind == opCreateTopic)
	if s.next = firstClosed(min(s.next, t.Width()-1)); s.next == t.Width() && resumed {
		s.next = firstClosed(0) // a deletion may have closed an earlier partition since it was checked
	}
	if s.next == t.Width() {
		return true, false
	}
	end := t.Width()
	if s.proposed {
		end = s.next + 1
	}
	s.proposed = true
	for i := s.next; i < end && !over; i++ {
		switch x := t.At(i); {
		case c.isOpen(x, info.ID):
		case c.PartitionAt(x) == nil:
			over = c.openPartition(op, t, x, fx)
		default:
			over = c.openChannel(op, t, x, info, fx)
		}
	}
	return false, over
}

// isOpen reports whether a partition is open and, unless the ID is 0, has the channel.
func (c *node) isOpen(x state.Placement, channel uint32) bool {
	p := c.PartitionAt(x)
	return p != nil && (channel == 0 || p.Channel(channel) != nil)
}

// openPartition proposes to open a partition, unless that entry is pending. It reports
// whether the operation failed.
func (c *operations) openPartition(op *operation, t *state.Topic, x state.Placement, fx *step.Effects) (over bool) {
	w := c.work(t.Name)
	if pending := w.opens[x.Partition]; pending != nil && pending.partition {
		return false
	}
	if !c.proposeFor(op, partitionOpenProposal(t, x), fx) {
		return true
	}
	w.opensOn(x).partition = true
	return false
}

// openChannel proposes to open a channel on a partition. It first proposes any older
// channels that are not open yet, for example because the disk was full. The first channel
// opened receives the stored backlog, so the order must follow the metadata.
func (c *operations) openChannel(op *operation, t *state.Topic, x state.Placement, info state.ChannelInfo, fx *step.Effects) (over bool) {
	return !c.openChannelsUpTo(t, x, info.ID, func(p proposal.Proposal) bool { return c.proposeFor(op, p, fx) })
}

// openChannelsUpTo passes to the callback the entry for each channel, up to the given ID,
// that is neither open on a partition nor has a pending entry. It returns false as soon as
// the callback does.
func (c *operations) openChannelsUpTo(t *state.Topic, x state.Placement, last uint32, propose func(proposal.Proposal) bool) bool {
	w, p := c.work(t.Name), c.PartitionAt(x)
	pending, done := w.opensOn(x), uint32(0)
	if p != nil {
		done = p.OpenedUpTo(t)
	}
	ok := true
	for _, info := range t.ChannelsAfter(max(pending.upTo, done)) {
		if c.Work++; info.ID > last {
			break
		}
		if !c.isOpen(x, info.ID) && !pending.channels[info.ID] {
			if ok = propose(c.channelOpenProposal(x, info)); !ok {
				break
			}
			pending.channels[info.ID] = true
		}
		pending.upTo = info.ID
	}
	if !pending.partition && len(pending.channels) == 0 {
		delete(w.opens, x.Partition)
	}
	return ok
}

func partitionOpenProposal(t *state.Topic, x state.Placement) proposal.Proposal {
	e := state.PartitionOpen{Partition: x.Partition, Topic: t.Name}
	return proposal.Proposal{Group: x.Group, Kind: state.KindPartitionOpen, Payload: e.Encode()}
}

func (c *node) channelOpenProposal(x state.Placement, info state.ChannelInfo) proposal.Proposal {
	return proposal.Proposal{Group: x.Group, Kind: state.KindChannelOpen, Payload: c.Meta.EncodeOpen(x.Partition, info)}
}

// Created makes the leader of the metadata group open a new topic, or its channel with the
// given ID, on all partitions if there are several. The node that asked for the creation
// does the same, but if it crashed halfway, the channel would miss the messages of some
// partitions. A channel with a start position must not open late either.
func (c *operations) Created(topic string, channel uint32) {
	if t := c.Meta.ByName[topic]; t != nil && (t.Width() > 1 || c.Meta.HasStart(t, channel)) {
		c.openMissing(t, channel)
	}
}

// openMissing proposes to open those partitions of a topic, and those of its channels up to the
// given ID, that are not open yet.
func (c *operations) openMissing(t *state.Topic, channel uint32) {
	w := c.work(t.Name)
	for _, x := range t.Placements {
		if c.Work++; c.PartitionAt(x) == nil && !w.opensOn(x).partition {
			w.opensOn(x).partition = true
			c.consensus.Propose(partitionOpenProposal(t, x))
		}
		c.openChannelsUpTo(t, x, channel, func(p proposal.Proposal) bool {
			c.consensus.Propose(p)
			return true
		})
	}
	if w.idle() {
		delete(c.Works, t.Name)
	}
}
