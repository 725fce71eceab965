package delivery

import (
	"maps"
	"slices"

	"pestle/broker/internal/consensus"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Delivery delivers the messages of the channels whose groups this node leads.
type Delivery struct {
	*step.Loop
	*state.Shared
	writer    *storage.Writer
	consensus *consensus.Consensus

	Channels    map[Key]*Channel // node-local state of every channel on every partition
	reads       map[uint64]*item // deliveries whose body is being read from disk, by request ID
	sharedReads sharedReads
	unwritten   map[Key]*Channel         // channels with delivery progress that is not proposed yet
	sweepers    map[uint32]*sweeper      // enforce the retention limits of the partitions that this node leads, by partition ID
	redrivers   map[redriveKey]*redriver // the redrives that run in the groups that this node leads
	// OldestReads is the number of index pages that ReadOldest is reading.
	OldestReads int
	awake       []*Channel    // channels that Run must check for deliverable messages
	unparked    []*Channel    // channels whose deferred messages this new leader has yet to schedule
	parking     step.Deadline // fires when the next batch of deferred messages should be scheduled
	budget      int           // how many more messages may be handled in the event loop step that began at budgetAt
	pace        pace
	budgetAt    int64
	inFlight    int64 // sum of Channel.inFlight

	Nodes int // number of voters that this node is in contact with, including itself
}

// New returns a Delivery with no channels.
func New(loop *step.Loop, shared *state.Shared, writer *storage.Writer, consensus *consensus.Consensus) *Delivery {
	return &Delivery{
		Loop: loop, Shared: shared, writer: writer, consensus: consensus,
		Channels: map[Key]*Channel{}, reads: map[uint64]*item{}, sweepers: map[uint32]*sweeper{}, unwritten: map[Key]*Channel{},
		redrivers: map[redriveKey]*redriver{}, budget: stepBudget,
	}
}

// Gained starts delivery on a group's channels after this node became the group's leader.
func (c *Delivery) Gained(now step.Time, group uint32) {
	for _, p := range c.Group(group).Partitions {
		c.EnforceLimits(now, group, p)
		for _, shared := range p.Channels {
			c.startDelivery(c.Channel(p.ID, shared.ID))
		}
	}
	c.parkSome(now)
}

// Lost stops delivery on a group's channels after this node lost the group's leadership.
func (c *Delivery) Lost(group uint32, fx *step.Effects) {
	for _, p := range c.Group(group).Partitions {
		c.Work.Add(1 + len(p.Channels))
		for _, shared := range p.Channels {
			c.stopDelivery(c.Channel(p.ID, shared.ID), fx)
		}
	}
}

// Replaced points a group's channels at the new state after a snapshot replaced the old
// one. Channels that the new state lacks are dropped, and their consumers are disconnected.
func (c *Delivery) Replaced(group uint32, fx *step.Effects) {
	c.Work.Add(len(c.Channels))
	for _, id := range slices.Sorted(maps.Keys(c.Channels)) {
		ch := c.Channels[id]
		if ch.group != group {
			continue
		}
		p := c.Group(group).Partition(ch.part.ID)
		if p == nil || p.Channel(ch.State.ID) == nil {
			c.dropChannel(ch, fx)
			continue
		}
		ch.part, ch.State = p, p.Channel(ch.State.ID)
		ch.loadPolicy()
	}
}

// Repaired resumes delivery on the group's channels that were waiting for an unreadable
// body to be repaired.
func (c *Delivery) Repaired(group uint32) {
	c.Work.Add(len(c.Channels))
	for _, id := range slices.Sorted(maps.Keys(c.Channels)) {
		if ch := c.Channels[id]; ch.leads && ch.group == group {
			c.Deadlines.Cancel(&ch.retry)
			c.Wake(ch)
		}
	}
}

// Finished returns the number of finished messages, by channel ID, for the channels that
// this node delivers. done counts all that consumers have finished, and written counts
// those recorded in the replicated log.
func (c *Delivery) Finished() (done, written map[uint32]int64) {
	done, written = map[uint32]int64{}, map[uint32]int64{}
	//det:orderfree the loop only fills maps
	for id, ch := range c.Channels {
		if ch.leads {
			done[id.Channel()] += ch.done
			written[id.Channel()] += ch.State.Finished.Count()
		}
	}
	return done, written
}

// neglects reports whether a channel has a message that is overdue, or that a ready consumer
// could receive. The simulator asks after every step, so an empty channel is ruled out first.
func (c *Delivery) neglects(ch *Channel) bool {
	if len(ch.deferred) > 0 && ch.overdue(c.clock(ch).At(c.Now)) {
		return true
	}
	if ch.ready.Len() == 0 && ch.cursor >= ch.part.End() || ch.isHeldUp() || ch.awake && c.pace.later.IsSet() {
		return false
	}
	return slices.ContainsFunc(ch.consumers, (*Consumer).awaitsMessage) && ch.hasDeliverable()
}

// Idle detects lost wake-ups. It describes work that a channel has pending although no
// timer or outstanding request will trigger it, or returns "" if there is none.
func (c *Delivery) Idle() string {
	for _, g := range c.Groups {
		for _, p := range g.Partitions {
			for _, shared := range p.Channels {
				ch := c.Channel(p.ID, shared.ID)
				if ch.leads && !shared.Paused && ch.isParked() && c.neglects(ch) {
					return "a message of " + p.Topic + "/" + shared.Name + " that is overdue or could be delivered to a ready consumer"
				}
				if ch.locating && !c.writer.Reading() {
					return "a wait for an index page of " + p.Topic + "/" + shared.Name + " that is not being read"
				}
				if l := &ch.pending; ch.leads && l.changes > 0 && l.proposed == 0 && !l.timer.IsSet() {
					return "deliveries or finishes of " + p.Topic + "/" + shared.Name + " that are not scheduled for replication"
				}
			}
		}
	}
	return ""
}
