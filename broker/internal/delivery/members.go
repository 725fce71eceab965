package delivery

import "pestle/broker/step"

// MembersChanged makes the leader of a group record the group's current time, in a ledger
// entry without changes.
//
// A restarted node derives the group's time from its last timestamped entry and from when it
// stored that entry. A new node may store it hours after it was stamped, and would then
// deliver deferred messages that much too late.
func (c *Delivery) MembersChanged(now step.Time, group uint32) {
	for _, p := range c.Group(group).Partitions {
		for _, shared := range p.Channels {
			if ch := c.Channel(p.ID, shared.ID); ch != nil && ch.leads && shared.Floor() < p.Next {
				c.noteChange(now, ch)
				return
			}
		}
	}
}
