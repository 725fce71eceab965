package state

import (
	"slices"
	"strings"

	"pestle/broker/nsq"
)

// IsEphemeral reports whether name is that of an ephemeral channel or topic. An ephemeral
// channel is deleted when its last client leaves, and an ephemeral topic when its last
// channel is deleted.
func IsEphemeral(name string) bool { return strings.HasSuffix(name, nsq.EphemeralSuffix) }

// Join records that a node has clients on an ephemeral channel. Life identifies the node's
// incarnation (one run of its process), and Number is unique in the cluster.
type Join struct {
	node, Life uint64
	Number     uint32
}

// JoinOf returns the record that the given node has clients on this ephemeral channel. Its
// Number is 0 if there is no such record.
func (ch ChannelInfo) JoinOf(node uint64) Join {
	for _, j := range ch.joins {
		if j.node == node {
			return j
		}
	}
	return Join{}
}

// leave removes the topic's Join records for which ends returns true, and deletes the
// ephemeral channels that no node uses any more.
func (m *Metadata) leave(t *Topic, ends func(Join) bool) {
	for i := range t.Channels {
		t.Channels[i].joins = slices.DeleteFunc(t.Channels[i].joins, ends)
	}
	m.removeChannels(t, func(ch ChannelInfo) bool { return IsEphemeral(ch.Name) && len(ch.joins) == 0 })
}

// removeChannels removes the topic's channels for which remove returns true. An ephemeral
// topic is removed together with its last channel.
func (m *Metadata) removeChannels(t *Topic, remove func(ChannelInfo) bool) {
	had := len(t.Channels)
	if t.Channels = slices.DeleteFunc(t.Channels, remove); had > 0 && len(t.Channels) == 0 && IsEphemeral(t.Name) {
		m.removeTopic(t)
	}
}

func (m *Metadata) removeTopic(t *Topic) {
	m.Topics = slices.DeleteFunc(m.Topics, func(other *Topic) bool { return other == t })
	delete(m.ByName, t.Name)
}
