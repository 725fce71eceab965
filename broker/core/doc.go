// Package core is the broker without I/O: one deterministic state machine per node. It
// connects the decision-making layers, chiefly the packages client, delivery and consensus,
// and touches no socket, file or clock. Step takes an event and returns the effects to
// perform. The same events always produce byte-identical effects.
//
//	r := core.NewRecovery(step.Config{})
//	err := r.Load(files, read) // on an error, the node must not start
//	c, err := r.Finish(now, &fx)
//	for {
//		carryOut(&fx) // send, close, write, sync, read …
//		event := wait(c.NextDeadline())
//		c.Step(now, event, &fx)
//	}
//
// # How a change is made
//
// Every change is a log entry. It is proposed to its Raft group, committed, and then
// applied to the group's state. Group 0 holds the metadata: the list of topics and
// channels. The other groups hold partitions and their messages. Applying an entry never
// reads another group. With a single voter, an entry is committed when its journal batch is
// durable, and entries that arrive during a sync form the next batch. No layer above
// package consensus knows the number of voters.
//
// Creating a topic takes several entries: topic-create (group 0), partition-open (the
// partition's group), and for each channel channel-create (group 0) and channel-open (the
// partition's group). An operation that needs the topic waits, and advances with each
// commit. If the node crashes in between, it completes the sequence at the next start.
//
// # Entries in the journal
//
// Package state documents the format of each entry kind. Every journal file except the
// first starts with a checkpoint of each group's state, without message bodies, so the
// oldest file can be removed once no channel needs a message in it. A partition without
// channels needs all of its messages.
//
// # The cost of a step
//
// The cost of an entry does not depend on unrelated load. Topics and channels are found without a
// scan, an applied entry retries only the operations that wait for it, and a channel visits only
// the consumers that may have credit. /ping, /healthz and /cluster collect no statistics of topics
// and clients.
//
// Large jobs are spread over steps. When a new leader schedules deferred and requeued messages, or
// many become due together, a step handles 10,000 (stepBudget in
// broker/internal/delivery/channel.go). The channel delivers nothing until the job is done, which
// preserves the order. Applying entries, deliveries, timers, statistics and the indexing of
// idempotency keys have budgets too (pace.go in broker/internal/consensus and
// broker/internal/delivery, and broker/core/spread.go).
//
// The checksum of a checkpoint, and loading one, visit all idempotency keys in one step. These
// jobs also take one step, in time proportional to their size:
//
//   - Encoding the state for the head of a journal file or a snapshot grows with the topics,
//     channels and requeued messages.
//   - Gaining the leadership of a group grows with the group's channels.
//   - Losing it grows with the group's consumers and messages in flight.
//   - The statistics of one topic grow with the topic's channels.
//
// The simulator checks these rules, and so does TestScale, which also compares allocated memory.
//
// go test -v -run TestCostOfAPublish ./broker/core counts the work for a publish in a three-node
// cluster without faults, and fails if a count changes. The counts are the same for one publish
// and for 64 that arrive together. A publish at the leader takes 4 messages between nodes, 3 syncs
// and 1 round trip. At a follower it takes 7 messages, 3 syncs and 2 round trips.
//
// # Departures from the requirements
//
// Pestle's requirements come from four published descriptions of message queues: Antithesis's
// catalog of reliability properties, a CSP model of NSQ, a formal model of publish/subscribe, and
// the design of MortarMQ, another replicated broker. Pestle's tests cover them, except where the
// broker differs:
//
//   - Only an ordered channel gives each partition one owner. The consumers of other channels share
//     a partition.
//   - Each answer returns its own credit to the consumer. Credit does not return in batches.
//   - A silent client is disconnected after two heartbeat intervals, as in NSQ, and not after 1.5.
//   - Each journal file starts with a checkpoint, which bounds the replay at a restart. No snapshot
//     is taken after 8,192 records or 64 MiB.
//   - Scheduling does not use only the monotonic clock: the wall clock measures a restart's
//     downtime.
//
// # Fixed limits
//
// docs/broker/limits.md has the limits that operators and clients usually meet. These are the
// others:
//
//   - A command line has at most 16 KiB. A longer one closes the connection.
//   - The attempt count stays at 65,535, and delivery continues.
//   - A response of /log has at most 64 messages or 1 MiB. One of /channel/peek has at most 1,000
//     or about 8 MiB, and says where to continue.
//   - pestle topic apply refuses a file above 1 MiB.
//   - A channel without a policy can have any number of requeued messages. Each adds about 12 bytes
//     to every checkpoint.
//   - The JSON body of a policy or a redrive has at most 16 KiB, or it gets HTTP 413 BODY_TOO_BIG.
//   - A channel moves at most 128 dead letters or 1 MiB of one partition at a time. The others wait
//     in the channel.
//
// A dead letter is about 300 bytes larger than its original, and may exceed --max-msg-size by that
// much.
//
// A policy's max_retrying is at most 1,000,000. Each failed message adds about 22 bytes to the
// start of every journal file, and a slow node can lose its leadership while it writes many MB of
// them.
//
// The links between the nodes must carry one copy of the largest message for each follower within
// the shortest timeout: for 64 MiB and three nodes, that takes 1 Gbit/s. A node needs about 15
// times the message's size in memory while it handles it. A message above 9 MiB gets a journal file
// that is 16 MiB larger than the message, and is refused like any publish on a full disk if that
// file cannot be created.
//
// # Limits on memory
//
//   - Partly received commands and HTTP bodies over 16 KiB take at most 64 MiB, or four times the
//     larger of --max-msg-size and --max-body-size if that is more. Further large inputs wait in
//     their sockets. While any waits, a client that sends less than 64 KiB a second gets an error
//     (HTTP 503 TOO_SLOW), and its message is not stored.
//   - The node stops reading from clients while 64 MiB of publishes are unanswered, or while 64 MiB
//     wait for a sync.
//   - A Raft group has at most 64 MiB of uncommitted entries, plus the entry that crosses the
//     limit. Further proposals wait, for at most the 5 seconds of their request.
//   - The entries that a node has submitted to a group and not yet applied are limited to what the
//     group commits in 0.4 s, or in a longer time if links or syncs are slow. In a cluster, that is
//     at most 4 MiB, plus the entry that crosses the limit. The node's further publishes wait, and
//     may be refused as busy.
//   - When 20,000 deliveries, finishes and requeues of a channel wait for an uncommitted entry, the
//     channel delivers nothing until that entry is committed.
//   - For its followers, a leader keeps 8 MiB of each group's entries, 32 MiB more while the
//     follower responds, and always those of the last 0.1 s. If that is not enough for a snapshot,
//     the size of the group's state is added. A follower that needs older entries gets a snapshot,
//     and answers its pending publishes with QUORUM_LOST.
//   - The node stops reading from a peer while 16 MiB of its frames, or one larger frame, are not
//     processed yet.
//   - A connection is closed if its commands that wait for a SUB or for unread output exceed the
//     larger size flag by 64 KiB.
//   - A client gets no more messages while its unread output has 64 KiB plus one message. The limit
//     is 832 KiB plus one message if other nodes or several partitions deliver to it, whatever
//     their number. At 1 MiB its commands wait too. A node keeps one copy of a message of 16 KiB or
//     more for all its connections.
//   - Consumers that read and finish messages quickly get 960 KiB more each, and 16 MiB together,
//     including what is read ahead for them. A consumer's share returns once it has slowed down and
//     has read its output, or is disconnected.
//   - A topic with a deduplication window keeps max_keys idempotency keys, and then forgets the
//     oldest. Each takes about 100 bytes, and 35 bytes at the start of each journal file.
//   - For the topics without a window, each data group keeps 1,048,576 keys from the last 30 s, and
//     twice that after a burst. The group then takes 35,000 new keys a second. The others get
//     REFUSED, with "busy" in the text, unless their partition has less than an equal share.
//   - Up to 12 MiB of large buffers wait for reuse, for up to a second. The oldest are freed first.
//   - Unless GOGC is set, the garbage collector runs after 24 MiB of garbage, or after what a small
//     heap lacks to 80 MiB, plus 8 KiB for each TCP connection. An idle connection itself takes
//     about 4 KiB.
//   - The cache of message bodies has 16 MiB, or --cache-bytes, and other bodies are read from
//     disk. Until its delivery, a body of 1 KiB or more counts with its whole entry.
//
// # The layers
//
//	server              sockets, files, HTTP
//	  core                the loop, recovery, statistics           Take(event) ─▶ operation ─▶ proposal ─▶ Settle ─▶ effects
//	    client              connections, operations                  committed entry ─▶ state ─▶ delivery, response
//	      relay               credit, sessions with leaders
//	      delivery            channels, leases, ledger
//	        consensus           replicas, leaders, snapshots
//	          proposal, quorum    pending proposals, quorum states
//	          cluster             members, identity, frames
//	            storage             journal files, bodies
//	              replica             Raft for one log
//	              state               entries, topics, partitions
//	                index               slots, segments, pages
//	                  flow                  windows, fair queues
//	                  journal, nsq, codec   formats                step: the interface between all layers and the driver
//
// Each package imports only packages below it. Calls go upward through the interfaces
// consensus.Above and delivery.Client.
package core
