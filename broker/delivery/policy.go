package delivery

import (
	"pestle/broker/internal/policy"
	"pestle/broker/state"
)

// SettingApplied updates the node-local state after a setting of a partition, or of one of
// its channels, has changed.
func (c *Delivery) SettingApplied(e state.Setting) {
	if ch := c.Channel(e.Partition, e.Channel); ch != nil && e.Name == policy.Name {
		ch.loadPolicy()
		c.Wake(ch)
	}
}

// loadPolicy decodes the channel's policy from the replicated state.
func (ch *Channel) loadPolicy() {
	ch.Policy = policy.Decode(ch.core.Group(ch.group).Settings.Get(ch.part.ID, ch.State.ID, policy.Name))
}
