package client

import (
	"fmt"
	"math"

	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// This file implements the admin operations on topics and channels: create, delete, empty
// and pause. The metadata defines which topics and channels exist, so a deletion is applied
// there first, and the leader of group 0 then proposes it to the partition. Changes to
// messages go through the log of the partition's own group, which orders them.

// manage handles an HTTP request to delete, empty, pause or resume a topic or channel.
func (c *admin) manage(now step.Time, r *step.Request, fx *step.Effects) {
	t := c.Meta.ByName[r.Topic]
	if t == nil {
		fx.Reply(r.ID, "TOPIC_NOT_FOUND", "there is no topic "+r.Topic)
		return
	}
	info, exists := t.Channel(r.Channel)
	if r.Channel != "" && !exists {
		fx.Reply(r.ID, "CHANNEL_NOT_FOUND", fmt.Sprintf("topic %s has no channel %s", r.Topic, r.Channel))
		return
	}
	if r.Kind == step.ReqDelete {
		op := &operation{kind: opDelete, http: true, request: r.ID, end: state.Deletion{Partition: t.Partition, Channel: info.ID}, rest: map[uint32]uint32{}}
		for _, x := range t.Placements {
			op.rest[x.Partition] = x.Group
		}
		c.ops.startWithProposal(now, op, proposal.Proposal{Kind: state.KindDelete, Payload: op.end.Encode(), Essential: true}, fx)
		return
	}
	verb := uint8(state.ControlEmpty)
	switch r.Kind {
	case step.ReqPause:
		verb = state.ControlPause
	case step.ReqResume:
		verb = state.ControlResume
	}
	if t.Width() > 1 || verb != state.ControlEmpty && c.Meta.Level >= state.Level3 { // a topic that can grow must not miss a pause
		c.controlAll(now, r, verb, fx)
		return
	}
	if !c.isOpen(t.At(0), info.ID) { // the entry would find nothing to change
		c.ops.openMissing(t, math.MaxUint32)
	}
	e := state.Control{Verb: verb, Partition: t.Partition, Channel: info.ID}
	c.ops.proposeAll(now, []proposal.Proposal{{Group: t.Group, Kind: state.KindControl, Payload: e.Encode(), Essential: true}}, replyTo(r), fx)
}

// create handles an HTTP request to create a topic or channel. It proposes an entry even if
// the topic or channel seems to exist, because this node may not have seen its deletion
// yet.
func (c *admin) create(now step.Time, r *step.Request, fx *step.Effects) {
	op := &operation{kind: opCreateTopic, topic: r.Topic, channel: r.Channel, partitions: r.Partitions, http: true, request: r.ID}
	if r.Partitions > 1 && c.Meta.Level < state.Level2 {
		c.ops.begin(now, op, fx) // waits for the feature level, or fails
		return
	}
	p := c.topicCreateProposal(r.Topic, r.Partitions)
	if r.Kind == step.ReqCreateChannel {
		op.kind, p = opCreateChannel, c.channelCreateProposal(r.Topic, r.Channel)
	}
	c.ops.startWithProposal(now, op, p, fx)
}

// Deleted handles a Deletion that was applied to the metadata. It proposes the matching
// entry that drops the partition or closes the channel.
func (c *admin) Deleted(payload []byte) {
	e, err := state.DecodeDeletion(payload)
	if err != nil {
		panic("client: " + err.Error()) // unreachable: the same payload was just applied
	}
	switch t, deleted := c.Meta.TopicOf(e.Partition), c.Meta.Changed.Topic; {
	case t != nil:
		c.ProposeClose(t, e.Channel)
	case deleted != nil: // the topic was deleted, directly or with its last channel if it is ephemeral
		c.dropTopic(deleted)
	default: // an earlier entry deleted the topic
		c.proposeDrop(c.Meta.GroupOf(e.Partition), e.Partition)
	}
}

// dropTopic proposes to drop all partitions of a deleted topic.
func (c *admin) dropTopic(t *state.Topic) {
	c.Work.Add(len(t.Others))
	c.buryAll(t, 0)
	for _, x := range t.Placements {
		c.proposeDrop(x.Group, x.Partition)
	}
}

// ProposeClose proposes to close a channel on all partitions of its topic.
func (c *admin) ProposeClose(t *state.Topic, id uint32) {
	c.Work.Add(len(t.Others))
	c.buryAll(t, id)
	for _, x := range t.Placements {
		c.proposeCloseOn(x, id)
	}
}

func (c *admin) proposeCloseOn(x state.Placement, channel uint32) {
	e := state.ChannelClose{Partition: x.Partition, Channel: channel}
	c.consensus.Propose(proposal.Proposal{Group: x.Group, Kind: state.KindChannelClose, Payload: e.Encode(), Essential: true})
}

func (c *admin) proposeDrop(group, partition uint32) {
	e := state.Control{Verb: state.ControlDrop, Partition: partition, Channel: 0}
	c.consensus.Propose(proposal.Proposal{Group: group, Kind: state.KindControl, Payload: e.Encode(), Essential: true})
}

// DropStray cleans up after deletions in the metadata. It proposes to drop a partition
// whose topic was deleted, or to close those of the given channels that were deleted. It
// does nothing unless this node leads the metadata group. It is called whenever a partition
// or channel is opened or arrives in a snapshot.
func (c *admin) DropStray(group uint32, p *state.Partition, channels ...*state.Channel) {
	c.Work.Add(1 + len(channels))
	t := c.Meta.ByName[p.Topic]
	switch {
	case !c.consensus.Replicas[0].Leads:
	case c.Meta.Dropped(p):
		c.Config.Guards.Add(guard.StrayPartition)
		c.buryStray(group, p)
		c.proposeDrop(group, p.ID)
	case t != nil && t.Owns(p.ID):
		for _, shared := range channels {
			if c.Meta.Closed(t, shared.ID) {
				c.Config.Guards.Add(guard.StrayChannel)
				if e := t.TombstoneAround(t.NumberOf(p.ID), shared.ID); e.First < e.Last && c.buried[group] != e {
					c.bury(group, e)
				}
				c.proposeCloseOn(state.Placement{Partition: p.ID, Group: group}, shared.ID)
			}
		}
	}
}

// dropStrays proposes to remove every partition and channel that was deleted from the
// metadata.
func (c *admin) dropStrays() {
	for i, g := range c.Groups {
		for _, p := range g.Partitions {
			c.DropStray(uint32(i+1), p, p.Channels...)
		}
	}
}

// ChannelLeft handles the entry that says that a node no longer has clients on an ephemeral
// channel. If that deleted the channel, it proposes to close the channel on its partition,
// or to drop the partition if an ephemeral topic was deleted too.
func (c *admin) ChannelLeft(x state.Change) {
	switch t := x.Topic; {
	case t == nil: // the channel was deleted earlier
	case c.Meta.ByName[t.Name] == nil:
		c.dropTopic(t)
	case !t.Has(x.Channel):
		c.ProposeClose(t, x.Channel)
	}
}

// Reopen reconciles the partitions with the metadata. It proposes the opens and closes that
// are missing because another node stopped before it could propose them.
func (c *admin) Reopen() {
	c.dropStrays()
	for _, t := range c.Meta.Topics {
		if c.isUnusedEphemeral(t) {
			c.ops.CheckCreationLater(t.Name)
		}
		for _, x := range t.Placements {
			c.Work.Add(1 + len(t.Channels))
			if c.PartitionAt(x) == nil {
				c.ops.work(t.Name).opensOn(x).partition = true
				c.consensus.Propose(partitionOpenProposal(t, x))
			}
			for _, info := range t.Channels {
				if !c.isOpen(x, info.ID) {
					c.ops.work(t.Name).opensOn(x).channels[info.ID] = true
					c.consensus.Propose(c.channelOpenProposal(x, info))
				}
			}
		}
	}
}
