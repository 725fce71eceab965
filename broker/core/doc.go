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
package core
