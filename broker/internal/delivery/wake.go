package delivery

import "fmt"

// This file lets the simulator wake channels that have no reason to wake up. If that changes
// anything, an earlier wake-up was lost.

// decisions holds what Run has decided for a channel. It leaves out what Run merely tidies up: the
// cursor, and the consumers without credit in the round-robin queue.
type decisions struct {
	InFlight, Done             int64
	Changes, Asked             int
	Isolating, Ordered, HeldUp bool
	Owner                      Member
}

func (ch *Channel) decisions() decisions {
	d := decisions{
		InFlight: ch.inFlight, Done: ch.done, Changes: ch.pending.changes, Asked: ch.hunger.asked.Len(),
		Isolating: ch.isolating, Ordered: ch.order.active, HeldUp: ch.isHeldUp(),
	}
	if ch.order.owner != nil {
		d.Owner = ch.order.owner.Member
	}
	return d
}

// WakeAll wakes the channels that this node delivers, and calls settle, which must call Run. It
// describes a channel that has changed as a result, or returns "".
func (c *Delivery) WakeAll(settle func()) string {
	type woken struct {
		*Channel
		before decisions
	}
	all := make([]woken, 0, 16)
	for _, g := range c.Groups {
		for _, p := range g.Partitions {
			for _, shared := range p.Channels {
				if ch := c.Channel(p.ID, shared.ID); ch.leads && c.isInMetadata(ch) && !ch.mayReviewHunger() {
					all = append(all, woken{ch, ch.decisions()})
					c.Wake(ch)
				}
			}
		}
	}
	settle()
	for _, ch := range all {
		if after := ch.decisions(); after != ch.before {
			return fmt.Sprintf("changed %s/%s on partition %d from %+v to %+v", ch.part.Topic, ch.State.Name, ch.part.ID, ch.before, after)
		}
	}
	return ""
}

// isInMetadata reports whether this node's metadata has the channel. If not, the channel is about to be
// closed.
func (c *Delivery) isInMetadata(ch *Channel) bool {
	t := c.Meta.TopicOf(ch.part.ID)
	return t != nil && t.Has(ch.State.ID)
}

// mayReviewHunger reports whether Run may ask for credit or withdraw a request, although no message
// needs either. It only estimates whether messages wait, and a request that is too many does no harm.
func (ch *Channel) mayReviewHunger() bool {
	mayAsk := ch.relayed > 0 && (ch.ready.Len() > 0 || ch.cursor < ch.part.End())
	return (mayAsk || ch.hunger.asked.Len() > 0) && !ch.hasDeliverable()
}
