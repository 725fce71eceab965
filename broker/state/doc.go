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
// decode it. docs/internals/formats.md has the encodings.
//
// # How entries are applied from feature level 2 on
//
//   - A run of an idempotent publish is skipped if its sequence numbers were stored before,
//     leave a gap, or belong to an older epoch. Above 32,768 producers in a group, the
//     partition with the most forgets its older half; from level 3 on, the topic with the most
//     does.
//   - A run that names a channel is finished at once for all other channels. It is skipped if
//     the channel is gone or the partition is paused.
//   - A topic lists each partition with its group, and its first partition identifies it. With
//     several partitions, pausing and emptying are the settings "paused" and "emptied", and a
//     partition acts once on each revision. A deletion starts with one tombstone for the range
//     of IDs, so that it takes only one of the 256 that a group remembers.
//   - A setting is a value of up to 64 KiB, such as a retry policy. It belongs to a group,
//     partition or channel, and is deleted with it. Partitions get no copy of the setting
//     "owners".
//   - Ledger entries record failure counts and expiry. Unlike attempts, failures do not include
//     the redeliveries that a failover causes.
//   - One dead letter entry finishes a message and appends its copy to another partition of the
//     same group, or does neither. A redrive is the reverse, and finishes the new message for
//     all channels but one. The entry of kind 20 creates the dead-letter topic of a channel's
//     policy, or adds the partitions that it lacks; setting the policy does the same.
//   - With retention, a partition also needs every message from its RetainFrom offset on. The
//     leader reads timestamps and sizes once a second, and proposes a Trim. A run that would
//     exceed the maximum length is skipped. A message that was not needed at one point of the
//     log is never needed later, which recovery, snapshots and backups rely on.
//   - A seek repositions a channel and raises its epoch. Entries of an older epoch have no
//     effect.
//
//det:ring0
package state
