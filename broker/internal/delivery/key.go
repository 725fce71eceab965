package delivery

import "pestle/broker/state"

// Key identifies a channel on one partition. A channel has the same ID on all partitions of
// its topic. Keys sort by channel, and then by partition.
type Key uint64

// KeyOf returns the key of a channel on a partition, given their IDs.
func KeyOf(partition, channel uint32) Key { return Key(channel)<<32 | Key(partition) }

// Partition returns the ID of the partition.
func (k Key) Partition() uint32 { return uint32(k) }

// Channel returns the ID of the channel.
func (k Key) Channel() uint32 { return uint32(k >> 32) }

// Key returns the channel's key in Delivery.Channels.
func (ch *Channel) Key() Key { return KeyOf(ch.part.ID, ch.State.ID) }

// Partition returns the partition whose messages the channel delivers.
func (ch *Channel) Partition() *state.Partition { return ch.part }

// Channel returns the node-local state of a channel on a partition, given their IDs. It
// returns nil if the channel is not open there.
func (c *Delivery) Channel(partition, channel uint32) *Channel {
	return c.Channels[KeyOf(partition, channel)]
}
