package client

import (
	"maps"
	"slices"
)

// holder is a consumer, which holds no messages once it has left.
type holder interface{ held() int64 }

// BeginGrace stops all deliveries to this node's consumers, and returns how many of them hold
// messages.
func (c *connections) BeginGrace() (holders int) {
	*c.finishing = true
	c.Work.Add(len(c.Conns))
	for _, id := range slices.Sorted(maps.Keys(c.Conns)) {
		cn := c.Conns[id]
		if c.relay.StartClose(&cn.sub); cn.held() > 0 {
			c.holders = append(c.holders, cn)
		}
	}
	c.holders = append(c.holders, c.web.stopPulls()...)
	return len(c.holders)
}

// Holding reports whether a consumer still holds a message that it had at BeginGrace.
func (c *connections) Holding() bool {
	for len(c.holders) > 0 && c.holders[0].held() == 0 {
		c.holders = c.holders[1:]
	}
	return len(c.holders) > 0
}
