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
// the design of MortarMQ, another replicated broker. Pestle's tests cover them, except for these.
//
//   - Each partition has one owner: That holds for ordered channels. The consumers of other
//     channels share a partition.
//   - A consumer's credit returns in batches: Each answer returns its own credit.
//   - A silent client is disconnected after 1.5 heartbeat intervals: It takes two, as in NSQ.
//   - A snapshot after 8,192 records or 64 MiB bounds the replay at a restart: Each journal file
//     starts with a checkpoint instead.
//   - Scheduling uses only the monotonic clock: The wall clock measures a restart's downtime.
//
// # Fixed limits
//
// Each item here and in the next section has a limit, and what happens at it:
//
//   - Command line: 16 KiB; the connection is closed.
//   - Attempt count: 65,535; the count stays at the limit, and delivery continues.
//   - Messages in one response of /log: 64, or 1 MiB; the response is shorter than requested.
//   - Messages in one response of /channel/peek: 1,000, or about 8 MiB; the response says where to
//     continue.
//   - Topics file of pestle topic apply: 1 MiB; the file is refused.
//   - Requeued messages of a channel without a policy: none; each adds about 12 bytes to every
//     checkpoint.
//   - JSON body of a policy or redrive: 16 KiB; HTTP 413 BODY_TOO_BIG.
//   - Dead letters of one channel and partition that are being moved: 128, or 1 MiB; the others
//     wait in the channel.
//
// A dead letter is about 300 bytes larger than its original, and may exceed --max-msg-size by that
// much.
//
// A policy's max_retrying is at most 1,000,000. Each failed message adds about 22 bytes to the
// start of every journal file, and a slow node can lose its leadership while it writes many MB of
// them.
//
// The links between the nodes must carry one copy of the message for each follower within the
// shortest timeout: for 64 MiB and three nodes, that takes 1 Gbit/s. A node needs about 15 times
// the message's size in memory while it handles it. A message above 9 MiB gets a journal file that
// is 16 MiB larger than the message, and is refused like any publish on a full disk if that file
// cannot be created.
//
// # Limits on memory
//
//   - Partly received commands and HTTP bodies over 16 KiB: 64 MiB, or four times the larger size
//     flag if that is more; further large inputs wait in their sockets. While any waits, a client
//     that sends less than 64 KiB a second gets an error (HTTP 503 TOO_SLOW), and its message is
//     not stored.
//   - Publishes that are not answered yet: 64 MiB; the node stops reading from clients.
//   - Uncommitted entries of one Raft group: 64 MiB, plus the entry that crosses the limit; further
//     proposals wait, for at most the 5 seconds of their request.
//   - Entries that a node has submitted to one Raft group and not yet applied: What the group
//     commits in 0.4 s, or in a longer time if links or syncs are slow. In a cluster, it is at most
//     4 MiB, plus the entry that crosses the limit; the node's further publishes wait, and may be
//     refused as busy.
//   - Deliveries, finishes and requeues of one channel that wait for an uncommitted entry: 20,000;
//     the channel delivers nothing until that entry is committed.
//   - Entries that a leader keeps for a follower: 8 MiB for each group, and 32 MiB more while the
//     follower responds, and always those of the last 0.1 s. If that is not enough for a snapshot,
//     the size of the group's state is added; the follower gets a snapshot, and answers its pending
//     publishes with QUORUM_LOST.
//   - Received frames of one peer that are not processed yet: 16 MiB, or one frame; the node stops
//     reading from that peer.
//   - Commands that wait for a SUB or for unread output: the larger size flag, plus 64 KiB; the
//     connection is closed.
//   - Data that waits for a sync: 64 MiB; the node stops reading from clients.
//   - Output that a client has not read: 64 KiB plus one message; 832 KiB plus one message if other
//     nodes or several partitions deliver to it, whatever their number; the client gets no more
//     messages. At 1 MiB its commands wait too. A node keeps one copy of a message of 16 KiB or
//     more for all its connections.
//   - Further output of consumers that read and finish messages quickly, including what is read
//     ahead for them: 960 KiB for each, and 16 MiB for all together; the others keep the limit
//     above. A consumer's share returns once it has slowed down and has read its output, or is
//     disconnected.
//   - Messages that a follower reads from its own journal for its consumers: 16 MiB; the leader
//     sends the others.
//   - Journal files that are read ahead: 16 MiB, for up to a second after their last use; the
//     others are read through the kernel's cache. Up to 12 MiB of buffers stay for later reads.
//   - Idempotency keys of a topic with a window: max_keys times about 100 bytes, and 35 bytes at
//     the start of each journal file; the topic forgets its oldest keys.
//   - Idempotency keys from the last 30 s, of the topics without a window: 1,048,576 for each data
//     group, and twice that after a burst; the group takes 35,000 new keys a second. The others get
//     REFUSED, with busy in the text, unless their partition has less than an equal share. Add
//     partitions, or set a window.
//   - Large buffers that wait for reuse: 12 MiB, for up to a second; the oldest are freed.
//   - Garbage, unless GOGC is set: 24 MiB, or what a small heap lacks to 80 MiB, plus 8 KiB for
//     each TCP connection. An idle connection itself takes about 4 KiB; the garbage collector runs.
//   - Cached message bodies (--cache-bytes). Until its delivery, one of 1 KiB or more counts with
//     its whole entry: 16 MiB; bodies are read from disk.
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
