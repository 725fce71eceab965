// Package backup takes, verifies and restores backups of a broker.
//
// # What a backup has
//
// A backup has every message that was acknowledged and unfinished when it began, whatever happens to
// that message while the backup runs. If a consumer publishes a result and then finishes its input,
// the backup has at least one of the two. It also keeps:
//
//   - the topics with their partitions and recent idempotency keys, the channels, and whether each
//     is paused;
//   - the messages' IDs, timestamps, keys, headers and attempt counts, and which channels have
//     finished them;
//   - the topics' retention limits, and the finished messages that they retain for a replay;
//   - the due times of deferred and requeued messages. The time until the restore counts toward
//     their delay, as downtime does;
//   - policies, failure counts and running redrives.
//
// It does not have:
//
//   - what was published or changed after its first byte was sent;
//   - ephemeral channels, the messages that only they need, and ephemeral topics whose channels
//     are all ephemeral;
//   - what an operator or a retention limit removed before its first byte was sent;
//   - the cluster's members, and the brokers' flags.
//
// A message that was in flight, or was finished while the backup ran, is delivered again after a
// restore.
//
// # When a backup fails
//
// A backup fails on a node that is quarantined, cannot confirm within 10 s that it has a majority's
// data, or has a damaged disk (MESSAGE_UNREADABLE). With --allow-unreadable, the damaged messages
// are counted in the output, and are never delivered. docs/broker/operate.md has the remedies.
//
// The node keeps its journal files until the backup has copied their messages, so its journal grows
// by what is published meanwhile. If the disk fills up, the node frees those files, and the backup
// fails with BACKUP_INTERRUPTED.
//
// # When a restore goes wrong
//
// The command does not read the broker's configuration file. The new cluster has as many data
// groups as the old one, and the same cluster number.
//
//   - If the directory is not empty, apart from lost+found, or the backup is unusable, the command
//     says so and changes nothing.
//   - If the restore is interrupted while it writes, or the disk is full, the file
//     restore-incomplete stays in the directory. No broker starts on it until a restore succeeds.
//   - A node with another backup, another --cluster or no backup cannot join the others, and logs
//     "peer has a different --cluster". Four of five nodes that agree start without the fifth.
//   - A node of the old cluster and a restored node ignore each other. If the restored node has
//     taken over the old node's ID and address, it may go into quarantine.
//   - A node of a running restored cluster that is restored again goes into quarantine.
//
// # Message IDs after a restore
//
// Restored messages keep their IDs. Before a partition stores its first new message, it skips the
// offsets that the old cluster, or an earlier restore of the same backup, may have used. That needs
// feature level 5, and clocks that are about right.
//
// The first restore of a fresh backup skips 4 billion offsets, and 1.5 million more for each second
// since the backup. That rate halves after 1, 3, 7, 15 days and so on. IDs can therefore repeat only
// if one partition has sustained a higher rate, or if the ranges of restores from different backups
// meet by chance (broker/state/fresh.go).
//
// # A backup from a survivor's directory
//
// The backup has the usual contents, as far as they had reached the survivor. The directory may be
// read-only.
//
//   - The end of the survivor's log is included, although the node may not have known that it was
//     committed. A request whose outcome was unknown may therefore have taken effect.
//   - What only the lost nodes had is gone. A survivor can be behind in one group and current in
//     the others, so the command prints each data group's topics and the time from which producers
//     must send again. Messages that were finished in that time are delivered again. A consumer's
//     result can be gone although its input is finished in another group.
//   - With several --data-path flags, the backup takes the most recent log of each group.
//   - If the journal is damaged, --allow-unreadable skips damaged message bodies.
//
// # Cost and limits
//
//   - The memory that a backup or restore needs does not depend on the number of waiting messages.
//     It does grow with the number of topics and channels, of requeued messages, and of gaps
//     between finished messages.
//   - Every backup is a full one, and a restore takes all of its topics.
//   - A restore reads the file twice. A backup that arrives through a pipe is first copied to
//     $TMPDIR.
//   - The node abandons a backup if the client reads nothing for 5 minutes. The command gives up
//     if the node sends nothing for 2 minutes.
//
// # How a backup is taken
//
// The node that is asked takes these steps:
//
//  1. It starts to keep every message, and to record which ones consumers finish.
//  2. For each data group, it commits a "barrier", an entry that has no effect, and waits until it
//     has applied that entry itself. It then has everything that the group had committed before. A
//     node that is cut off cannot complete this step.
//  3. After each barrier, it takes a checkpoint of the group, in which the finishes since step 1
//     are undone. Any finish that remains was committed before step 1, and so was the result that
//     its consumer had published. Every barrier comes later, so the backup has that result.
//  4. After a last barrier, it takes a checkpoint of the metadata. The restore completes the
//     creations and deletions that happened between the checkpoints.
//  5. It reads the messages that the checkpoints need from its journal, at most 256 KiB or 2,048
//     messages at a time, and only as fast as the client receives them. It lets go of each once it
//     is copied (broker/internal/storage/hold.go).
//
// If a snapshot replaces a group before step 3, the backup starts again. Releases before 0.11.0 left
// out the messages that were finished during step 5, and the restore marks those as finished.
//
// A backup from a directory replays the journal, and takes the same steps without the barriers. If
// the metadata is behind a data group, it adopts the topics, channels and settings that the group
// has.
//
// A leader change only delays a barrier. The restore writes a journal in which every founder has
// the same state. The new cluster's ID is a hash of the backup, the feature level and the
// --cluster list.
//
// # The backup file
//
// Numbers are little-endian. A file is a header followed by records.
//
//	header, 16 bytes
//	 0  8  magic "PSTLBKUP"
//	 8  4  format version, 1
//	12  4  CRC-32C of bytes 0..11
//
//	record
//	 0  4  kind
//	 4  4  data group, or 0
//	 8  4  length of the payload, at most 1 GiB
//	12  4  CRC-32C of the payload
//	16  4  CRC-32C of bytes 0..15 and the record's offset in the file (8 bytes)
//	20     payload
//
// The kinds of record are:
//
//   - 1, origin (one): An Origin as JSON. Readers ignore unknown keys.
//   - 2, group (one for each data group): The wall time and the group's log time, 8 bytes each in
//     ns, and its checkpoint (state.Group.Checkpoint).
//   - 3, messages (any): A version byte and the partition. Then, for each message: the gap from
//     the previous offset, the timestamp, the due time or 0, the size, the CRC-32C (4 bytes) and
//     the stored bytes. The other numbers are varints.
//   - 4, metadata (one): The checkpoint of the metadata (state.Metadata.Checkpoint).
//   - 5, trailer (one): The SHA-256 of all earlier bytes, which is also the backup's ID. Nothing
//     follows it.
//   - 6, failure (none in a valid backup): The reason why the node gave up, in place of the
//     remaining records.
//
// Checkpoints and stored bytes have the same encoding as in the journal, with their own version
// byte. Settings, message keys and headers therefore need no new backup format. A reader refuses a
// version, record kind or feature level that it does not know.
package backup
