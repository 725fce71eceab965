// Package state is what the nodes of a cluster agree on: the topics, channels and
// members in the Metadata, and the partitions with their messages in the Groups.
// It changes by entries only, one after another, and equal entries make equal
// states on every node. It knows neither who ordered them, nor connections, nor
// what is being delivered, and an entry of one group never looks at another.
//
//	m := state.NewMetadata() // group 0
//	topic, err := m.Apply(state.KindTopicCreate, state.TopicCreate{Name: "orders"}.Encode())
//
//	g := &state.Group{Keep: keeper} // groups from 1; a Keeper holds what messages need on this node
//	done, err := g.Apply(state.KindPublish, payload, where)
//	m, stored := done.Partition.Messages.At(done.From)
//
// A partition is one log of messages. Its index says where in the journal each
// body is. A channel is a cursor over the log and the set of what is finished;
// a message that no channel needs is forgotten.
// Checkpoint writes a whole state down, without its messages, and LoadGroup and
// LoadMetadata read it.
//
//det:ring0
package state
