package core

import (
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// above implements the consensus.Above callbacks by passing each event to the client and
// delivery layers.
type above struct{ *Core }

// Gained starts the work that only a group's leader does.
func (c above) Gained(now step.Time, s *consensus.Replica) {
	if s.ID == 0 {
		c.clients.Reopen()
		return
	}
	c.delivery.Gained(now, s.ID)
	c.relay.Gained(now, s.ID)
	c.clients.CopySettings(s.ID)
}

// Lost stops delivery for a data group that this node no longer leads.
func (c above) Lost(s *consensus.Replica, fx *step.Effects) {
	if s.ID != 0 {
		c.relay.Lost(s.ID, fx)
		c.delivery.Lost(s.ID, fx)
	}
}

// Replaced rebuilds the node's local channel state after a snapshot has replaced a group's
// state. Consumers of channels that no longer exist are disconnected.
func (c above) Replaced(s *consensus.Replica, fx *step.Effects) {
	if s.ID == 0 {
		c.clients.WorkAnew(c.Now, fx)
		c.clients.CopySettings(step.AllGroups)
		c.delivery.MetadataReplaced()
		return
	}
	c.delivery.Replaced(s.ID, fx)
	c.clients.EndedAnew(fx)
	for _, p := range c.Group(s.ID).Partitions {
		c.delivery.OpenChannels(c.Now, p)
		c.relay.Opened(c.Now, p, p.Channels...)
	}
	// Resume waiting operations only after all channels are open. An operation uses the
	// newest partition with its topic's name, and the partition of a deleted topic with the
	// same name may come earlier in the list.
	for _, p := range c.Group(s.ID).Partitions {
		c.clients.DropStray(s.ID, p, p.Channels...)
		c.clients.WorkOnPartition(c.Now, p, 0, "", fx)
	}
}

// Repaired resumes the channels that were waiting for a repaired message body.
func (c above) Repaired(s *consensus.Replica) {
	c.delivery.Repaired(s.ID)
}

// Applied performs the local side effects of a committed entry, such as responding to
// clients and starting deliveries.
func (c above) Applied(now step.Time, s *consensus.Replica, o consensus.Outcome, fx *step.Effects) {
	c.countApplied(&o)
	passStep(&o, fx)
	if o.Group == 0 {
		c.clients.NoteMetadata(now, o.Kind, o.Topic, fx)
		switch {
		case o.Kind == state.KindMembers || o.Kind == state.KindMembership:
			c.clients.MembersChanged(s, o, fx)
			c.clients.WorkOnAll(now, fx) // A removed node has left its ephemeral channels.
			return
		case o.Kind == state.KindSetting:
			c.clients.SettingApplied(now, 0, state.SettingOf(o.Payload), fx)
		case o.Kind == state.KindGrow:
			c.clients.Grown(now, o.Topic)
		case o.Kind == state.KindLevel:
			fx.Info("cluster feature level raised", step.Int("level", c.Meta.Level))
			c.clients.LevelRaised(now, fx)
		case o.Kind == state.KindChannelLeave && s.Leads:
			c.clients.ChannelLeft(c.Meta.Changed)
		case o.Kind == state.KindDelete && s.Leads:
			c.clients.Deleted(o.Payload)
		}
		o.Answer(fx)
		c.clients.WorkOn(now, o.Topic, c.Meta.Changed.Channel, c.Meta.Changed.Name, fx)
		if s.Leads && (o.Kind == state.KindTopicCreate || o.Kind == state.KindChannelCreate) {
			c.clients.Created(o.Topic, c.Meta.Changed.Channel)
			c.clients.CheckCreationLater(o.Topic)
		}
		return
	}
	c.witnessApplied(s, &o)
	done := o.Done
	p := done.Partition
	if done.Unused != 0 {
		c.delivery.SkippedOffsets(done)
	}
	switch o.Kind {
	case state.KindPublish:
		proposal.Settle(o.Waiting, done)
		c.delivery.Published(now, done, o, fx)
		c.clients.ShowPublished(p, fx)
		if p != nil && p.Retention.DropOldest {
			c.delivery.EnforceLimits(now, o.Group, p)
		}
	case state.KindTrim:
		c.delivery.Trimmed(now, p, o.Ticket)
	case state.KindSeek:
		c.delivery.Sought(now, done)
		c.clients.Sought(o.Group, o.Waiting, done)
		o.Answer(fx)
	case state.KindRemoval:
		c.delivery.Removed(done)
		o.Answer(fx)
	case replica.KindConf:
		c.delivery.MembersChanged(now, o.Group)
	case state.KindLedger:
		fx.Point(step.PointLedgerWritten)
		c.delivery.LedgerCommitted(now, o)
	case state.KindSetting:
		e := state.SettingOf(o.Payload)
		if c.delivery.SettingApplied(e); done.Control.Verb != 0 {
			c.delivery.Controlled(now, done, consensus.Outcome{Payload: done.Control.Encode()}, fx)
		}
		o.Answer(fx)
		if e.Name == state.SettingWidth && p != nil {
			c.delivery.TopicGrew(p)
		}
		c.delivery.EnforceLimits(now, o.Group, p)
		c.clients.SettingApplied(now, o.Group, e, fx)
	case state.KindDeadLetter:
		c.delivery.DeadLettered(done, fx)
		o.Answer(fx)
	case state.KindRedrive:
		c.delivery.Redriven(o.Group, done)
		o.Answer(fx)
	case state.KindControl:
		c.delivery.Controlled(now, done, o, fx)
		c.clients.Ended(done.Ended, fx)
	case state.KindChannelOpen:
		if ch := done.Opened; ch != nil {
			c.delivery.OpenChannel(now, ch, p)
			c.relay.Opened(now, p, ch)
			c.clients.CopySettingsTo(o.Group, p, ch.ID)
			c.clients.DropStray(o.Group, p, ch)
			c.clients.WorkOnPartition(now, p, ch.ID, ch.Name, fx)
		}
	case state.KindChannelClose, state.KindMigrated:
		c.clients.Ended(done.Ended, fx)
		c.delivery.DropChannels(p, done.Closed, fx)
		if p != nil {
			c.clients.WorkOnPartition(now, p, done.Ended.Channel, "", fx)
		}
		for _, ch := range done.Closed {
			c.clients.WorkOnPartition(now, p, ch.ID, ch.Name, fx)
		}
	case state.KindPartitionOpen:
		if p != nil {
			c.clients.CopySettingsTo(o.Group, p, 0)
			c.clients.DropStray(o.Group, p)
			c.clients.WorkOnPartition(now, p, 0, "", fx)
		}
	}
}

// Refused fails all operations that wait for a topic or channel when an entry that would
// create one is refused. Their clients are expected to retry.
func (c above) Refused(kind uint8, why proposal.Refusal, fx *step.Effects) {
	switch kind {
	case state.KindPublish, state.KindMembers, state.KindMembership, state.KindDelete, state.KindControl, state.KindSetting, state.KindDeadLetter,
		state.KindRedrive, state.KindDeadLetterTopic, state.KindSeek, state.KindTrim, state.KindRemoval, state.KindGrow:
		return
	}
	c.clients.RefuseWaiting(why, fx)
}

// Relayed passes an item from another node to the relay.
func (c above) Relayed(now step.Time, from uint64, group uint32, body []byte, fx *step.Effects) error {
	return c.relay.Receive(now, from, group, body, fx)
}

// ReceiveAnswers passes forwarded answers, or their results, to the client layer.
func (c above) ReceiveAnswers(now step.Time, from uint64, kind byte, body []byte, fx *step.Effects) error {
	return c.clients.ReceiveAnswers(now, from, kind, body, fx)
}

// StoodDown fails all client requests that wait for a topic, because the node is now
// permanently excluded from Raft.
func (c above) StoodDown(fx *step.Effects) {
	c.clients.GiveUpWaiting(fx)
}
