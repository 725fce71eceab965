// Package datadir manages a broker's data directory. FS abstracts the file system, so that
// tests and fault injection can replace it. Disk executes the core's effects on journal
// files. Check and Migrate prepare a directory that another release wrote. Salvage reads what it can from a journal that is too damaged to start a broker
// from.
//
// # Files
//
// The directory holds the journal files and pestle.lock, whose lock keeps a second broker out.
// That empty file remains after a stop. Only the broker's user can read the files (mode 0600). At
// its start, the broker corrects journal files that every user can read.
//
// # Directories of other releases
//
// The broker exits with code 2 and changes nothing if a newer release wrote the directory at a
// higher feature level, or if it is nsqd's (nsqd.dat, nsqd.N.dat or *.diskqueue.*). If the
// directory has files of both Pestle and nsqd, the broker opens its own and logs a warning.
//
// A directory of 0.1.0 is migrated. The node logs its progress every two seconds, and its HTTP
// port answers that it is not ready. The migrated cluster is at feature level 1, and keeps:
//
//   - Topics, channels and every unfinished message, with its ID, timestamp and order. New
//     messages continue the sequence of IDs.
//   - Which messages each channel has finished, their attempts, and the due times of deferred and
//     requeued messages. The downtime counts towards a delay, as in any restart. Messages that
//     were in flight are delivered again.
//   - The cluster's members, drained nodes and a replacement that was in progress.
//
// Ephemeral channels are deleted, as 0.1.0 did at every restart. If one was opened or closed in the
// last journal file of a node, 0.2.0 cannot apply that entry, so do not roll such a cluster back to it.
//
// If a migration goes wrong:
//
//   - A crash, a power loss or a signal: The directory has either the old journal, unchanged, or
//     the complete new one. Start the broker again. Do not remove files that end in .migrating
//     unless 0.1.0 still starts on the directory.
//   - The disk is full: The broker removes what it wrote, says how many MiB it needs, and exits
//     with code 2. Free that much space, or keep running 0.1.0.
//   - The old journal is damaged: The broker names the file and the offset, changes nothing, and
//     exits with code 2. For a single broker, run pestle broker salvage, which reads the old
//     format too. In a cluster, upgrade the other nodes and replace this one.
//   - Another node still runs 0.1.0: The upgraded node ignores it, and logs an error. Stop the old
//     node and start it with the new binary. Nothing is lost.
//
// # Salvage
//
// If some unfinished messages were not recovered, pestle broker salvage exits with 2, and its last
// line gives the reason:
//
//   - "the topics lack N unfinished messages": Their bodies are damaged, or are in a missing file.
//   - "the topic of N intact messages is unknown": The damage has destroyed the start of their
//     record. --unknown-topic NAME publishes them to the topic NAME.
//   - "the damaged parts may have held messages that cannot be counted": Whole records are
//     unreadable, and no later journal file says what they held. A write that a power loss
//     interrupted looks the same.
//   - "N topics could not be recovered in full": The new broker refused a request or did not
//     respond. Give it the old broker's --max-msg-size.
//
// The loss of the journal's very end can leave no trace, for example if the newest file was deleted
// and no later one had been prepared. salvage then exits with 0.
//
// The new broker receives the topics and channels with their paused state, retention limits and
// policies, and every message that at least one channel had not finished. Finished messages that a
// topic retained for replay, failure counts and idempotency keys are not recovered. Unlike a
// restore, a salvage publishes the messages again:
//
//   - Each goes only to the channels that had not finished it. It goes to all channels if the
//     damage hides its offset or if it is still deferred; the output reports the second case.
//   - They get new IDs and timestamps. Running the command twice publishes them twice, so count
//     first without --to.
//   - They keep their partitions, keys and headers. If the topic already exists with another
//     number of partitions, they are spread by their keys.
//   - Dead letters are published again too, so the new broker's --max-msg-size must leave room for
//     their headers. One that exceeds the limits on headers loses its dead-letter headers.
//   - Messages that were finished after the damaged part was written may be delivered again.
//   - A deferred publish keeps the delay that remained when the broker last wrote to its group. A
//     requeue delay is not kept, and neither is the delay of a message of unknown topic or in a
//     badly damaged record that compaction wrote.
package datadir
