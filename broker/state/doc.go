// Package state holds the replicated state of a cluster. Metadata has the topics, channels
// and members, and each Group has partitions with their messages. The state changes only by
// applying log entries in order, and the same entries produce the same state on every node.
// The package knows nothing about consensus, connections or deliveries in progress, and an
// entry of one group never reads the state of another group.
//
//	m := state.NewMetadata() // group 0
//	topic, err := m.Apply(state.KindTopicCreate, state.TopicCreate{Name: "orders"}.Encode())
//
//	g := &state.Group{Keep: keeper} // groups from 1; a Keeper manages this node's storage for their messages
//	done, err := g.Apply(state.KindPublish, payload, where)
//	m, stored := done.Partition.Messages.At(done.From)
//
// A partition is one log of messages, with an index that locates each body in the journal.
// A channel is a cursor over that log plus the set of finished (acknowledged) offsets. A
// message is discarded once no channel needs it. Times are in "log time": each group's
// replicated clock, which never goes backwards.
//
// Checkpoint encodes a whole state except for its messages. LoadGroup and LoadMetadata
// decode it.
//
//det:ring0
package state
