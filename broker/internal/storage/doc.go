// Package storage manages a node's journal files. A Writer groups records into batches,
// tracks when they are durable, preallocates and recycles files, and compacts the journal
// by copying live messages out of the oldest file. The Writer is also the state.Keeper of
// the replicated state, so it knows which messages are live in each file.
//
//	w := storage.New(loop, shared)
//	where, ok := w.Put(record) // if ok, the record is in batch number w.Batch
//	w.Write(now, false, true, fx)
//	w.IsDurable(batch) // true once the batch's sync has completed
//
// Package journal defines the file format. This package does no I/O itself: it emits
// effects, which the driver performs.
//
// # Files
//
// After 50 ms without writes, the node appends a "mark", an empty batch that declares the
// last batch durable. It syncs the mark a second later.
//
// The head of a file repeats the node's state, so older files are needed only for message bodies.
// It also has a listing of the messages in the previous file. Recovery compares each head after
// the first one that it reads with the result of the preceding records. The comparison includes
// the "chain", a running hash of all applied entries.
//
// The size of a file is 16 MiB plus twice the state in the previous head. So that the repeated
// entries fit, a node stops appending large entries while the groups that it leads have more
// uncommitted bytes than its share of three quarters of a file, which is 4 MiB with three nodes.
// The proposers then take turns (broker/internal/consensus/uncommitted.go).
//
// The oldest file is retired when it holds the body of no stored message, and the journal can be
// recovered without it (Writer.Retire in broker/internal/storage/files.go). A running backup keeps
// it too, unless the disk is full (hold.go).
//
// The retired file becomes the next file, so a broker whose consumers keep up writes no zeros. It
// gets a temporary name, then a new header, and then its new name, with a sync after each step.
//
// The old batches remain, but are invalid. At a restart, the node erases data after the journal's
// end only where a readable batch header proves that it was written since the file was recycled.
//
// Compaction works in rounds that keep pace with the traffic (compaction.go). An unreadable
// message keeps its file for 15 minutes, and is then moved in its damaged state.
//
// # Preallocation and a full disk
//
// If no file is available for recycling, the node creates the next file in the background when the
// current one is half full. It fills the file with zeros, which saves a file system metadata write
// in every later sync. It does so slowly, so that the journal's syncs do not queue behind the
// zeros (broker/server/datadir/pace.go). When syncs carry more than 32 KiB each, it only reserves
// the space with fallocate, because the zeros would double the bytes written. On a thinly
// provisioned volume, fallocate reserves nothing. If the pool is full, a write fails and the
// process exits.
//
// Messages are admitted only into room that exists, in the current file or in a next file that is
// already created (broker/internal/storage/room.go). That holds for a leader's proposals, a
// follower's appends and the pieces of a snapshot, and they always leave the reserve free.
// Whatever does not fit waits outside Raft for the next file, so it holds up no vote and no
// snapshot.
//
// While the next file cannot be created:
//
//   - The node refuses publishes once only a quarter of a file (4 MiB) is left. Of that, a reserve
//     of 256 KiB is for entries that free messages, and the rest is for compaction. A journal of
//     one file keeps only the reserve.
//   - Compaction runs if less than half of the journal is live and all live messages of the oldest
//     file fit in the remaining room.
//   - A leader's publishes wait if the majority needs a follower that lacks its next file.
//   - A follower declines publishes that the other nodes can commit without it. It keeps room for
//     a snapshot, from which it learns which messages are finished
//     (broker/internal/consensus/snapshotroom.go). Other groups overtake a record that does not
//     fit.
//   - A follower that has no room to reach the first entry of a new leader still forwards the
//     requests that free space. It reports the outcome of its earlier requests as unknown.
//   - A follower refuses its own clients' publishes, because it might not learn their outcome.
//   - The leader writes few enough ledger entries to fit in the remaining room, however slow the
//     consumers are.
//   - A leader resigns if it has had messages in its log for 1.25 s that no majority has room for,
//     and starts no election for up to 8.5 s (broker/internal/consensus/resign.go). A node with a
//     shorter log wins, and replaces those uncommitted entries. Entries that free space then no
//     longer wait behind them.
//   - If the reserve is nearly spent anyway, the node lengthens the current file by 128 KiB at a
//     time, up to a quarter of a file, as far as the disk has room.
//   - If a voter is unreachable and the majority needs a full follower, that follower lengthens
//     its current file by what it lacks, up to twice the usual size
//     (broker/internal/consensus/standin.go). Resigning does not help then, because the messages
//     may be committed with the absent voter. If the disk has too little left, the group waits for
//     that voter.
//
// # The index of a backlog
//
// The slots of a segment form its page, which is stored in the listing at the start of the next
// file. The node reads a page when it has to deliver, move or send one of the page's messages, and
// caches the last 4 MiB of pages. Finishing or discarding messages only trims their segments and
// reads nothing. Applying an entry therefore never waits for the disk, and emptying a channel
// takes one step for each segment.
//
// A listing consists of three records: the directory, which is the only part of an old file that
// recovery reads, and two copies of the pages, which share no disk block. The encodings are in
// storage/listing.go, index/listing.go and index/chunk.go.
//
//   - A listing covers the messages that a file holds when the node switches to the next file,
//     including those fetched for a snapshot. A message that is finished later stays listed, and
//     the state records that it is finished. A moved message is listed twice, and the later
//     position is used.
//   - If both copies of a page are damaged, a leader fetches the messages from another node. A
//     single broker suspends the channel and keeps the file for pestle broker salvage, which needs
//     no listing.
//   - A file holds at most about one message for every 48 bytes of its size, so that the listing
//     of tiny messages fits in the next file. A listing can still exceed three quarters of a file,
//     for example after one MPUB of a million one-byte bodies. It is then omitted. Those messages
//     keep their slots in memory, and every restart reads the whole journal while they are queued.
//
// Deferred and requeued messages are not ordered on disk. Their bodies are on disk, but each
// deferred message keeps its slot and an element in its channel's heap, together about 40 bytes of
// resident memory, and 24 more once it is due. Each requeued message keeps 16 bytes in the ledger,
// and about 10 bytes in the head of every journal file. If a file has fewer than 8 messages of a
// partition, they also keep their slots.
//
// Segments are not separate files. Copying queued messages into files for each partition would write
// every byte of a backlog twice, just when consumers are behind. It would also add a second kind of
// file with its own crash states. Leaving segments in the journal avoids both, at the cost of disk
// space.
//
// # Recovery
//
// A membership change in the log proves that the previous one is committed, so a node never starts
// with a long-outdated membership. Recovery handles damage as follows:
//
//   - A listing's directory is missing, unreadable or not about the previous file, or the listings
//     lack a message that the state needs. The node logs this and recovers from a full read of
//     every file. All messages keep their slots in memory for that incarnation. The simulator
//     compares both ways of recovering at every restart.
//   - A durable record is invalid, the file numbers have a gap, or a needed file is missing. The
//     node refuses to start, and names the file and offset.
//   - The oldest files are damaged, but hold no needed message. The node starts from the first
//     file after them, and logs this.
//   - A body is damaged in a file that recovery did not read. Its checksum reveals the damage when
//     the message is delivered.
//
// A crash or a power loss can interrupt any operation:
//
//   - Writing or syncing a batch leaves the whole batch, none of it, or any of its blocks. The
//     next start accepts and rewrites a whole batch, and truncates a torn one, of which nothing was
//     acknowledged.
//   - A publish that has not reached a majority leaves its entry, on some nodes. The next start
//     keeps the entry without applying it. The next leader either commits or replaces it. The
//     client got no response and sends the message again.
//   - Creating the next file leaves a file with the suffix .new. The next start removes the file.
//   - Switching to the next file leaves a header, and a first batch that may be torn. The next
//     start continues in the new file. The previous file was durable to its end.
//   - Writing a listing leaves the file's first batch, whole or torn. If it is torn, the next
//     start reads the previous file in full and lists it again. No slot leaves memory before its
//     page is durable.
//   - Removing the oldest file leaves the file, or no file. The next start does not need the file,
//     because the groups' commit indexes were made durable first.
//   - Moving a message leaves one copy or two. The next start uses the later copy.
//   - Fetching a snapshot leaves messages that the node's state does not refer to. The next start
//     discards them and fetches them again.
//   - Installing a snapshot leaves the whole snapshot record, or none of it. The next start
//     continues from the snapshot, or from the previous state.
//   - A finish that is not in the ledger yet leaves nothing. The next start delivers the message
//     again.
//
// # Limits of the disk
//
// The journal has no size limit of its own. It consists of files of about 16 MiB, plus twice the
// size of the node's state. A file is larger only if it must hold more entries that are not
// committed yet, as with messages of several MiB, or if the disk is full while a node is down.
//
// A full disk recovers by itself once its backlog is consumed or emptied, provided that the
// messages still waiting in the oldest file take less than about 3.5 MiB. Otherwise those messages
// must be consumed or emptied too, or the disk must grow. It must also grow if a follower's
// idempotency keys outgrow the room that it has kept. A node that lacks the last messages frees its
// own disk only once those are finished too, or the rest of them fit into its 4 MiB.
// docs/broker/runbooks.md says what an operator does.
//
// A node acknowledges and delivers a message once a majority has synced it, and does not wait for
// its own disk. That disk still delays the node's clients in these cases:
//
//   - The node waits for about two syncs when it switches to the next journal file, and for one
//     when a topic or channel is created or changed.
//   - A follower gets no more entries of a group while 4 MiB, or 1,024 batches, wait for its sync.
//   - A consumer that lags reads from its own node's disk, or from the leader's after a read has
//     taken 0.2 s (0.05 s for a pull).
//
// A node whose disk filled up first lacks the messages that the others have stored since. If the
// majority needs that node because another one is down, it must store those messages before it can
// record that any are finished or deleted. After about 4 s it therefore adds what is left of its
// disk to its current journal file, which can reach twice the usual size.
//
// If the messages that the node lacks fit in the rest of its disk, plus up to 4 MiB of its current
// file, then consuming, emptying and deleting still work, and free the disks. Otherwise they stop
// in the affected groups, with QUORUM_LOST or READ_ONLY_DEGRADED, until the node that is down
// returns or the full disk grows. No acknowledged message is lost.
//
// # The layout at a glance
//
//	journal-0000000000000007.log, 16 MiB, either created full of zeros or recycled from an older file
//
//	file header │ batch: head of the file          │ batch          │ batch     │ mark │ … zeros, or old batches
//	            │  identity: instance, known peers │  the records   │           │ (no records)
//	            │  listing: the messages in the    │  of one sync:  │           │
//	            │   previous file                  │  entries, terms│           │
//	            │  for every group:                │  and votes,    │           │
//	            │   checkpoint: members, chain,    │  bodies, snap- │           │
//	            │    state without bodies          │  shots, of any │           │
//	            │   term, vote, commit             │  group         │           │
//	            │   entries not applied yet        │                │           │
//
// When there are more than four files and less than a quarter of their bytes are live, compaction
// copies the live messages of the oldest file to the end of the journal. A slow channel therefore
// takes about four times its size on disk, and each byte is written about 1.3 times in the long
// run.
//
// As a message ages, the node keeps less of it in memory:
//
//   - In the newest 16 MiB (--cache-bytes), it keeps the body, and 96 bytes for its slot: the
//     position, size, checksum, log time and due time.
//   - In the last two or three files, it keeps the packed slot, which has 6 to 10 bytes.
//   - In an older file, it keeps one segment of about 100 bytes for up to 4,096 consecutive
//     messages of a partition.
//
// The slots of a segment are stored at the start of the next file, and are read when one of its
// messages is needed. Finishing or discarding messages reads nothing, so applying an entry never
// waits for the disk.
//
// Delayed messages are not ordered on disk. Each deferred message therefore keeps about 40 bytes in
// memory, and each requeued one 16.
//
//det:ring0
package storage
