package delivery

import "pestle/broker/state"

// TopicGrew handles the copy of a new partition count on a partition. The channels' limits and
// their partitions are shared out again.
func (c *Delivery) TopicGrew(p *state.Partition) {
	c.Work.Add(len(p.Channels))
	for _, shared := range p.Channels {
		ch := c.Channel(p.ID, shared.ID)
		if ch.loadPolicy(); ch.order.active {
			c.planRebalance(ch, c.Now.Mono+rebalanceDelay)
		}
	}
}
