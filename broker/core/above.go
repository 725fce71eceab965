package core

import (
	"pestle/broker/consensus"
	"pestle/broker/state"
	"pestle/broker/step"
)

// above is what the core makes of the news of its consensus.
type above struct{ *Core }

// Gained begins what only the leader of a group does.
func (c above) Gained(now step.Time, s *consensus.Replica) {
	if s.ID == 0 {
		c.clients.Reopen()
		return
	}
	c.delivery.Gained(now, s.ID)
}

// Lost ends it.
func (c above) Lost(s *consensus.Replica, fx *step.Effects) {
	if s.ID != 0 {
		c.delivery.Lost(s.ID, fx)
	}
}

// Replaced gives the channels of a new state their node's part: the consumers of
// one that is there no more have to go.
func (c above) Replaced(s *consensus.Replica, fx *step.Effects) {
	if s.ID == 0 {
		c.clients.WorkAnew(c.Now, fx)
		return
	}
	c.delivery.Replaced(s.ID, fx)
	c.clients.Ended(fx)
	for _, p := range c.Group(s.ID).Partitions {
		c.delivery.OpenChannels(c.Now, p)
	}
	// Only now: who waits for a topic's name is served by its newest partition, and the
	// one of a deleted topic of that name may stand before it.
	for _, p := range c.Group(s.ID).Partitions {
		c.clients.DropStray(s.ID, p)
		c.clients.WorkOn(c.Now, p.Topic, fx)
	}
}

// Repaired lets the channels go on that waited for a body.
func (c above) Repaired(s *consensus.Replica) {
	c.delivery.Repaired(s.ID)
}

// Applied does this node's part of a committed entry.
func (c above) Applied(now step.Time, s *consensus.Replica, o consensus.Outcome, fx *step.Effects) {
	if o.Group == 0 {
		switch {
		case o.Kind == state.KindMembers:
			c.clients.MembersChanged(s, o, fx)
			return
		case o.Kind == state.KindChannelLeave && s.Leads:
			c.clients.ChannelLeft(o.Payload)
		case o.Kind == state.KindDelete && s.Leads:
			c.clients.Deleted(o.Payload)
		}
		o.Answer(fx)
		c.clients.WorkOn(now, o.Topic, fx)
		return
	}
	done := o.Done
	p := done.Partition
	switch o.Kind {
	case state.KindPublish:
		c.delivery.Published(now, done, o, fx)
	case state.KindLedger:
		fx.Point(step.PointLedgerWritten)
		c.delivery.LedgerCommitted(now, o)
	case state.KindControl:
		c.delivery.Controlled(now, done, o, fx)
		c.clients.Ended(fx)
	case state.KindChannelOpen:
		if p != nil {
			c.delivery.OpenChannels(now, p)
			c.clients.DropStray(o.Group, p)
			c.clients.WorkOn(now, p.Topic, fx)
		}
	case state.KindChannelClose:
		c.clients.Ended(fx)
		if p != nil {
			c.delivery.DropChannels(p, fx)
			c.clients.WorkOn(now, p.Topic, fx)
		}
	case state.KindPartitionOpen:
		if p != nil {
			c.clients.DropStray(o.Group, p)
			c.clients.WorkOn(now, p.Topic, fx)
		}
	}
}

// Refused refuses whoever waits for a topic when an entry that makes something is
// not to be had: they ask again.
func (c above) Refused(kind uint8, why string, fx *step.Effects) {
	switch kind {
	case state.KindPublish, state.KindMembers, state.KindDelete, state.KindControl:
		return
	}
	c.clients.RefuseWaiting(why, fx)
}

// StoodDown answers everybody who waits for a topic.
func (c above) StoodDown(fx *step.Effects) {
	c.clients.GiveUpWaiting(fx)
}
