package core

import (
	"cmp"

	"pestle/broker/step"
)

// Each layer has a file recount.go with the two checks below. TestEveryTotalIsRecounted
// fails if a layer gains a counter or a collection that its recount.go does not mention.

// Miscounted describes a running total that differs from a recount, or returns "". It must
// return "" after every step. It visits every stored message.
func (c *Core) Miscounted() string {
	return cmp.Or(
		c.Deadlines.Miscounted(), c.Shared.Miscounted(), c.writer.Miscounted(c.consensus.Indexes),
		c.peers.MiscountedLinks(), c.consensus.Miscounted(), c.delivery.Miscounted(), c.relay.Miscounted(), c.clients.Miscounted(),
	)
}

// Leftover describes a budget that is not back at zero or a queue that is not empty, or
// returns "". It must return "" soon after the cluster has no clients and no topics.
func (c *Core) Leftover() string {
	return cmp.Or(c.clients.Leftover(), c.relay.Leftover(), c.delivery.Leftover(), c.consensus.Leftover(), c.peers.Leftover(), c.writer.Leftover())
}

// OwnedFiles returns the number of journal files that should exist on the disk.
func (c *Core) OwnedFiles() int { return c.writer.OwnedFiles() }

// UnsentBytes returns the number of output bytes that the network has yet to accept from a
// connection, according to the node.
func (c *Core) UnsentBytes(id step.ConnID) int64 { return c.clients.UnsentBytes(id) }
