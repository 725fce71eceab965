// Package scene runs a small script on a cluster of real broker cores, and lets its caller decide
// the outcome of each event. It uses no randomness.
//
// Events take no time. By default the oldest pending event runs, and the clock advances when none
// can. Before each event that an idle cluster would not have, there is a choice point at which the
// caller may deviate. The package checks the simulator's invariants on the way, and passes what
// the clients saw to the checker at the end.
//
//	w := scene.New(s, shared, nil) // crypto/rand must read from shared
//	for w.Next() {
//		w.Proceed() // or w.Deviate with one of w.Deviations()
//	}
//	w.Finish()
//	violation := w.Violation()
//
// All state of an execution is reachable from its World, so package rewind can save and restore
// it; see World.Restorable.
//
// # What is checked
//
//   - After every step of a node: The invariants one-leader, order, no-way-back, same-entries,
//     agreement, complete-leader, voter-count, acknowledged, log-time, valid-entries, no-idling,
//     quarantine, and all promise checks. No node panics or exits (keeps-running), or sends a
//     malformed or second response (keeps-protocol).
//   - When a node fails or restarts: vote-kept and restart.
//   - At every commit until the second deviation, and when the script is over: durable-majority
//     and same-state, on a recovery of each disk; statistics, readable, let-go, and the recount of
//     no-leaks.
//   - When the script is over: Within 30 s, every request has its outcome, all nodes have applied
//     the same log, consumers have emptied their channels, and the cluster is idle
//     (comes-to-rest). Then every node accepts a publish (serves-again).
//   - After all channels are drained: The checker's reference model checks what the clients saw,
//     with its usual excuses for faults.
//
// # What the scenes cover
//
// Every scene checks that no message is lost, altered or invented, that the nodes agree, and that
// the cluster recovers and becomes idle. Other requirements need a certain scene:
//
//   - A failing message waits, or becomes a dead letter. Scenes: requeue, dead-letter, checkpoint.
//     Left to campaigns and Go tests: growing backoff.
//   - A new node joins and takes a publish. Scenes: membership. Left to campaigns and Go tests:
//     directories.
//   - A channel gets what is published after its creation. Scenes: subscribe. Left to campaigns
//     and Go tests: a batch that races with the creation.
//   - A change of the subscribers loses or doubles no copy. Scenes: subscribe, handover, delete.
//     Left to campaigns and Go tests: deleted topics.
//   - The messages of a closed connection return. Scenes: publish, handover. Left to campaigns and
//     Go tests: that they return at once, and that the connection gets nothing.
//   - An ordered channel keeps its order, and has one owner. Scenes: handover. Left to campaigns
//     and Go tests: several partitions.
//
// No scene covers limits on memory, changes of RDY, credit in bytes, stuck clients, pauses,
// retention, seeks, keys, headers, PULL, PING or metrics. Nor does any check a read-only broker,
// progress while a node stays down, or that a new connection owns nothing.
//
// # Limits
//
//   - A pass holds only for the scene and the bound. The scenes have a few messages, one partition
//     for each topic, one data group, and the newest feature level.
//   - Faults have fixed lengths, and each node has a fixed election timeout. Nothing deviates at a
//     heartbeat or a timer, or during the setup and the final drain. Frames on one link keep their
//     order, except for a duplicate.
//   - Batches of events, clock faults, disk errors, damaged data, and all of broker/server are
//     left to campaigns.
//   - Two states count as equal if a 64-bit hash agrees. That hash omits most of what the
//     invariants remember about a node's earlier processes.
//   - The search returns to a choice point by restoring the cluster's memory. To detect state that
//     this misses, every 200th execution is repeated on a new cluster, and a difference is a
//     harness error.
//
// # Larger searches
//
// The search does not resume.
//
// A bound is complete when all of its shards pass with the same build. Shards divide the longest
// schedules by their first deviation, so they differ in size. Each shard runs all shorter
// schedules. Shard 0/n is the same as n/n.
//
// In the output of --json, schedules counts the schedules that are covered, and is the same on
// every machine for a complete search. executions counts those that ran to their end; each other
// one reached a state that had been searched before. Each of the scenes has levels, with both
// counts, deviations and complete. status is pass, fail or inconclusive, and left_out says what is
// not covered. failure has the content of schedule.json, and dir its directory. cpu and elapsed
// are in nanoseconds.
//
// "pestle selftest --explore" searches all scenes with all kinds of deviation, for at most --cpu
// divided by --parallel, and saves the failing schedule with its page. To replay that schedule,
// use the binary from "pestle selftest build BUG".
//
// # Adding a scene
//
// Add a function with a setup and a script to sim/internal/scene/scenes.go. Read its default
// schedule with pestle explore --replay NAME --verbose, and list the steps that matter in
// TestScenesReachWhatTheyAreAbout. Keep the script short: the cost of bound 2 grows with at least
// the square of its events.
//
// # Schedules
//
// In the default schedule, events take no time and the oldest one runs first. There is a choice
// point before each event that an idle cluster would not have. There, a deviation may delay or drop
// the event, or crash its node. pestle explore --list describes the scenes.
//
// A schedule is written as its scene, followed by /CHOICE-KIND-NODE for each deviation. In
// publish/2-drop-2, the frame for node 2 at the second choice point is lost.
//
//det:ring0
package scene
