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
// # Entries that must not fail
//
// Every node applies a committed entry, so an entry that cannot be applied would quarantine all of
// them. Three rules prevent that:
//
//   - A leader validates every entry, its own and forwarded ones, with the timestamp that the entry
//     will have. It refuses an invalid one ([CheckEntry]).
//   - Every delay and timeout is limited to 100 years when it is converted to nanoseconds
//     (step.Nanos). Flags and clients may ask for more, and get 100 years. A due time that would
//     still overflow is saturated.
//   - Applying a ledger entry skips whatever concerns a message that is no longer waiting. The
//     simulator reports that as valid-entries.
//
// FuzzClientInput in broker/core and FuzzCheckedEntriesApply in this package test these rules.
//
// # Encodings
//
// The first byte of a payload is its version: 3 at feature level 1, 5 at level 2, 6 at level 3,
// 7 at level 4 and 8 at level 5. Levels 1, 2 and 3 have exactly the formats of the releases 0.2.0, 0.3.0 and 0.4.0.
// The fields of level 1 are described at each type. "Raising the level" says how a cluster
// moves to a new level.
//
// # Level 2
//
// Numbers are uvarints unless a size is given. Strings and byte slices have a length prefix.
// Brackets mark a field that a flag announces.
//
//	publish (kind 8)      5 · log time, 8 bytes · partition · run…
//	  run                 flags · [delay] · [producer · epoch · first sequence number] · [channel] · count · message…
//	  message             length · checksum, 4 bytes · stored bytes
//	ledger (kind 9)       5 · the level 1 fields · epoch · failures · expired ranges
//	  failures            count · (gap to the offset · failures · time of the first)…
//	topic create (kind 2) 5 · name · count · the data group of each partition…
//	level (kind 13)       5 · level, 1 byte
//	setting (kind 14)     5 · partition · channel · name · value · revision
//	dead letter (kind 15) 5 · log time, 8 bytes · partition · channel · epoch · offset · the message's timestamp · target partition · message
//	seek (kind 16)        5 · partition · channel · epoch · offset
//	membership (kind 17)  5 · verb (add, remove or move), 1 byte · node · address
//	tombstone (kind 18)   5 · first partition · last partition · channel, or 0
//	dead topic (kind 20)  5 · partition · channel
//	redrive (kind 21)     5 · log time, 8 bytes · partition · offset · the dead letter's timestamp · target partition · channel · count · (removed header's name · value)… · message
//	trim (kind 25)        5 · partition · retention · retain from · timestamp of the last trimmed message · keep from
//	removal (kind 26)     5 · partition · offset
//	identity (kind 36)    5 · level, 1 byte · the level 1 fields
//	checkpoint            5 · (tag · length · records)… · 0 · the level 1 fields
//
// The sections of a checkpoint have these tags:
//
//   - 1, in all groups: the level, 1 byte.
//   - 2, in all groups: settings: partition · channel · name · value · revision.
//   - 3, in metadata: further partitions of topics: the topic's first partition · partition ·
//     group.
//   - 4, in data groups: channels: partition · channel · epoch · expired count · dead letter count
//     · redriven count · count of messages redriven for other channels · failures.
//   - 5, in data groups: producers: partition · producer · epoch · first sequence number · count ·
//     offset · log time.
//   - 6, in data groups: tombstones: first partition · last partition · channel.
//   - 8, in metadata: partitions that were added to a topic later: as for tag 3.
//   - 12, in data groups: history: partition · retention · retain from · timestamp of the last
//     trimmed message · count expired without a channel · ranges that are not kept · count ·
//     (channel · removed count)….
//
// sections.go has the rules for tags. A data group writes this form once it has applied a level 2
// entry.
//
// The metadata setting "owners" of an ordered channel has 16 bytes for each partition: the node
// and the connection. An idempotency key is a producer that sends only sequence number 0, and
// whose name is the first 16 bytes of the key's SHA-256.
//
// # Settings
//
// One metadata entry changes a setting of a topic or channel and gives it the next revision. The
// leader of each data group then copies it to its partitions: when it applies that entry, when a
// partition or channel opens, and when it becomes the leader. A data group ignores a copy that is
// not newer than its own. Delivery reads only the copies.
//
//	policy            flags (honor the requeue delay, ordered) · maximum attempts · backoff · multiplier · maximum backoff · jitter ·
//	                  maximum reported attempts · maximum retrying · pause threshold · pause window · dead-letter topic
//	retention         maximum age · maximum bytes · keep unfinished · time to live · maximum length · drop oldest
//	redrive           rate · dead-letter topic
//	redrive.progress  revision of the redrive · dead-letter partition · end offset · redriven count at the start · done
//
// Durations are in nanoseconds, and the multiplier and jitter in thousandths. redrive.progress
// exists only in data groups.
//
// A setting whose name is unknown or whose value does not decode is an error, never a default. A
// leader refuses such a proposal, and verify-backup and restore refuse such a backup. A node that
// finds one in its journal refuses to start. If it finds one in a committed entry or a peer's
// snapshot, it exits and names the setting, but is not quarantined.
//
// # Stored messages
//
// A message that has only a body is stored as that body, at all levels. Any other message is
// stored in an envelope:
//
//	0xF5 · flags · [key] · [count · (header name · value)…] · [producer's time, 8 bytes] · body
//
// The checksum of a plain body is its CRC-32C, and that of an envelope is the bitwise complement.
// No body that a client sends can therefore be mistaken for an envelope. Delivery, /log and the
// byte counts in /stats use only the body (state.Open).
//
// # Message IDs
//
// A message ID is the low 20 bits of the partition's ID and 44 bits of offset. Partition IDs are
// never reused. They have 20 bits at level 1, and 32 bits from level 2 on.
//
// # Level 3
//
//	publish (kind 8)   6 · as at level 2
//	ledger (kind 9)    6 · as at level 2 · counts of the expired offsets
//	redrive (kind 21)  6 · as at level 2
//	seek (kind 16)     6 · timestamp, 8 bytes · partition · channel · epoch · offset · backwards
//	counts             number · (cause, 1 byte · count)…
//	section 14         (partition · channel, or 0 · counts of removed messages)…
//	chosen redrive     rate · topic · ascending IDs, 8 bytes each; a setting's value that needs version 6
//	access (kind 29)   6 · remove · rule
//	access rule        certificate · name · SHA-256 of the token · expiry in seconds · grants
//	rules (tag 24)     revision · count · access rule…; only in the metadata's checkpoint
//	access (item 20)   0 · respond · revision of the sender's rules · whether it enforces them
//	section 15         (partition · 0 · offsets of messages for one channel
//	                    | partition · channel · offset reached · time of the seek · replayed offsets)…
//	setting (kind 14)  6 · as at level 2; used for a tagged policy, `width` and `deduplication`
//	topic create (2)   6 · name; a client has created the topic by using it
//	grow (kind 23)     6 · partition · partition count · count · (paused channel, or 0 · revision)…
//	publish run        as at level 2, with [partition count] before the count (flag 8)
//	section 20         metadata: first partition · created by use · partition count · count · earlier partition count…
//	tagged policy      0x80 0x00 · (tag · length · value)…
//	refusal (item 14)  group · term · sequence number · incarnation, 8 bytes · cause, 1 byte · text
//
// Data groups. A data group follows the rules of level 3 from the first entry with version 6 in
// its log on. The causes are numbered in broker/internal/tally.
//
// Partition IDs. Bits 16 to 19 of a partition ID are the cluster's number. After each metadata
// entry, if fewer than 4,096 IDs of the current block of 65,536 are left, the counter moves on to
// the next block with the same number.
//
// Policies. A policy that is set at level 3 is stored in the tagged form. One that was set earlier
// keeps its positional form, which stays readable.
//
// The table in broker/internal/policy/keys.go gives each key its tag, its range and the level that
// it needs. The other settings are still positional. One that gains a field must move to the
// tagged form (broker/internal/keyvalue/tagged.go). That file has the rules for tags.
//
// Replacements. A membership entry with version 6 is the verb (4 begin, 5 complete, 6 cancel), the
// new node, its address and the old node. In the metadata checkpoint, a member with the flag 8 is
// followed by the ID of the node that it replaces.
//
// Growth. One metadata entry adds the partitions and changes the setting width. Each node then
// holds back its publishes until all partitions are complete. An idempotent run carries the count
// with which it was routed, and a partition skips it if the key is new and its own width is
// higher. So a key's former partitions can no longer gain the key when a node looks for it there.
// If one has it, the node sends the publish there with the former count, and it is skipped as a
// duplicate.
//
// Deduplication. The setting deduplication is tagged: 1 is the window, 2 the number of keys, and 3
// the partition count that divides it. A publish entry first expires the keys of its partition by
// its own log time. On an idle partition, and before the setting changes, the leader proposes a
// publish for channel 2³² − 1, which stores nothing. The shared limit applies by topic after a run
// with a partition count.
//
// Refusals. A leader that refuses a forwarded proposal sends a cause, from which the follower
// chooses the client's error code: 1 is a full disk, and any other number gives REFUSED. The text
// is only for people. A node sends this form at every level.
//
// # Level 4
//
//	publish, ledger, redrive  7 · as at level 3
//	seek (kind 16)            7 · as at level 3 · spared ranges
//	trim (kind 25)            7 · as at level 2 · spared ranges · released ranges · expired ranges; only if there are any
//	section 16                (partition · spared ranges)…
//	channel create (kind 3)   7 · as at level 1 · start; only for a channel with a position
//	channel open (kind 6)     7 · timestamp, 8 bytes · as at level 1 · offset · backwards; likewise
//	start                     (partition · offset · backwards)…; a setting that only the metadata has
//	deduplication.former      keys · log time; a setting that only data groups have
//
// Start positions. The node finds the offsets first, and the entry that creates the channel stores
// them. Every open entry of that channel includes the seek, whichever node proposes it.
//
// Spared messages. The proposer lists the delayed messages that a seek must not skip, or that a
// trim must retain below "retain from". Later trims release them. A seek lists at most 4,096
// ranges, and skips nothing from the next one on.
//
// Expired ranges. In a partition without channels, "keep from" stops at a delayed message. A trim
// lists the later messages that exceed a limit, and they join the ranges that are not kept.
//
// Former shares. When a partition's share of keys falls but max_keys does not,
// deduplication.former keeps the old share in force for one window.
//
// # Level 5
//
//	publish, ledger, redrive, seek  8 · as at level 4
//	publish run                     as at level 3, with [since] before the count (flag 16)
//	section 17                      floor · log time · (partition · 0 · skipped ranges)…; only in a restored group
//	section 18                      (partition · 0 · log time of the newest forgotten key)…
//
// Keys. The shared limit counts only the keys that are at least 30 s old, and is enforced whenever an
// entry moves the log time into another second. A node limits the rate of new keys while a group has
// too many younger ones.
//
// Retries. "Since" is a log time before the first attempt of a retry. The run is skipped if its key
// is unknown and the partition has forgotten a key from that time or later.
//
// Attempts. A ledger entry may list the counts 0 and 1. A count of 0 marks a message below the
// watermark that has never left the broker, and 1 removes the record.
//
// Restores. A partition that ends below the floor skips ahead before it stores a message. Every
// channel counts the skipped offsets as finished (fresh.go).
//
// # Levels and versions
//
// A new entry kind, run flag, envelope flag, section tag, setting name or policy key always needs a
// new level. Version numbers are never reused. The journal's own format is the same at all levels.
//
// Only proposing and sending depend on the level. Applying an entry depends on the entry's own
// version, so raising the level rewrites nothing. Payloads that did not change keep their version
// at later levels.
//
// # Raising the level
//
// Every frame carries three levels of its sender: the highest that it supports, the one that it has
// prepared for, and the one that is active.
//
//  1. The node that receives POST /cluster/upgrade prepares: it writes its identity record with
//     version 5 and the level, which an older release refuses at startup. Every node that sees a
//     prepared peer prepares too.
//  2. When all members have durably prepared, the leader of group 0 commits a KindLevel entry with
//     the highest level that all have prepared for (broker/internal/consensus/level.go). Only then
//     does any node write the new formats.
//
// No node coordinates these steps, so they continue after any crash.
//
// A node ignores the frames of a peer that does not support the active level, and does not record
// its instance number. A node that meets a newer journal, frame or committed entry refuses to
// start, ignores the frame or exits. It never enters quarantine for that reason.
//
//det:ring0
package state
