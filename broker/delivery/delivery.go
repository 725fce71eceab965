package delivery

import (
	"maps"
	"slices"

	"pestle/broker/consensus"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/broker/storage"
)

// Delivery is what a node delivers of the channels whose groups it leads.
type Delivery struct {
	*step.Loop
	*state.Shared
	writer    *storage.Writer
	consensus *consensus.Consensus

	Channels map[uint32]*Channel // by id
	reads    map[uint64]*item    // by token: deliveries that wait for their body
	awake    []*Channel          // may have something to deliver
	unparked []*Channel          // see parkSome …
	parking  step.Deadline       // … which goes on then
}

// New returns that of a node that has no channel yet.
func New(loop *step.Loop, shared *state.Shared, writer *storage.Writer, consensus *consensus.Consensus) *Delivery {
	return &Delivery{Loop: loop, Shared: shared, writer: writer, consensus: consensus, Channels: map[uint32]*Channel{}, reads: map[uint64]*item{}}
}

// Gained begins the delivery of a group's channels.
func (c *Delivery) Gained(now step.Time, group uint32) {
	for _, p := range c.Group(group).Partitions {
		for _, shared := range p.Channels {
			c.startDelivery(now, c.Channels[shared.ID])
		}
	}
	c.parkSome(now)
}

// Lost ends it.
func (c *Delivery) Lost(group uint32, fx *step.Effects) {
	for _, p := range c.Group(group).Partitions {
		for _, shared := range p.Channels {
			c.stopDelivery(c.Channels[shared.ID], fx)
		}
	}
}

// Replaced gives the channels of a group their place in its new state. The
// consumers of one that is there no more have to go.
func (c *Delivery) Replaced(group uint32, fx *step.Effects) {
	for _, id := range slices.Sorted(maps.Keys(c.Channels)) {
		ch := c.Channels[id]
		if ch.group != group {
			continue
		}
		p := c.Group(group).Partition(ch.part.ID)
		if p == nil || p.Channel(id) == nil {
			c.dropChannel(ch, fx)
			continue
		}
		ch.part, ch.State = p, p.Channel(id)
	}
}

// Repaired lets the channels of a group go on that waited for a body.
func (c *Delivery) Repaired(group uint32) {
	for _, id := range slices.Sorted(maps.Keys(c.Channels)) {
		if ch := c.Channels[id]; ch.leads && ch.group == group {
			c.Deadlines.Cancel(&ch.retry)
			c.Wake(ch)
		}
	}
}

// Finished counts the messages that are finished, by channel that the node delivers:
// those that its consumers have finished, and those of which the log says it.
func (c *Delivery) Finished() (done, written map[uint32]int64) {
	done, written = map[uint32]int64{}, map[uint32]int64{}
	//det:orderfree they are put into maps
	for id, ch := range c.Channels {
		if ch.leads {
			done[id], written[id] = ch.done, ch.State.Finished.Count()
		}
	}
	return done, written
}

// Idle says what a channel could do, and has no timer or answer to wake it for; empty:
// nothing.
func (c *Delivery) Idle() string {
	for _, g := range c.Groups {
		for _, p := range g.Partitions {
			for _, shared := range p.Channels {
				ch := c.Channels[shared.ID]
				if ch.leads && !shared.Paused && ch.isParked() && (ch.overdue(c.clock(ch).At(c.Now)) || !ch.isHeldUp() && slices.ContainsFunc(ch.consumers, (*Consumer).hasCredit) && ch.waits()) {
					return "a message for " + p.Topic + "/" + shared.Name + " that is due, or that a consumer is ready for"
				}
				if ch.locating && !c.writer.Reading() {
					return "a page of " + p.Topic + "/" + shared.Name + " to wait for that nobody reads"
				}
				if l := &ch.pending; ch.leads && l.changes > 0 && l.proposed == 0 && !l.timer.IsSet() {
					return "deliveries or finishes of " + p.Topic + "/" + shared.Name + " to write down"
				}
			}
		}
	}
	return ""
}
