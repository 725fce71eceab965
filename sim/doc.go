// Package sim runs a plan in deterministic simulation. It uses the same broker, workload,
// faults and plan as the other worlds, but with a virtual clock, network and disk, on one
// goroutine. The same plan and scheduler seed (Options.Noise) give the same run, bit for
// bit, on any machine. A simulated minute takes well under a second.
//
// The package steps the pure (ring 0) state machines of the broker and the clients,
// executes their effects on sim/internal/network and sim/internal/disk, drives the run through its phases,
// and hashes every event and effect. It does not evaluate the history: as in the process
// world, the merged history goes to the caller's sink, which passes it to the checker.
//
//	check := checker.New(campaign.Config(plan, campaign.WorldSim))
//	result, err := sim.Run(sim.Options{Plan: plan, Noise: noise, Sink: check.Observe})
//	if err != nil {
//		return err // the harness failed, not the target
//	}
//	fmt.Printf("%016x after %d events: %s\n", result.TraceHash, result.Events, check.Verdict().Status)
//
// # Time and randomness
//
// Virtual time is in nanoseconds since the start of the run, and the history uses the same
// clock. Everything that the plan does not specify (latencies, the order of simultaneous
// events, read sizes) is drawn from PRNG streams keyed by seed, scheduler seed, purpose,
// process and incarnation. An extra draw from one stream therefore does not affect any
// other.
//
// # Kills
//
// A process can be killed between any two of its events: between writing a state line,
// writing its history line and sending the message; between the broker's decision to send
// and the kernel accepting the bytes; or during a disk operation. Files and bytes that the
// kernel has accepted survive a kill. After a power loss the disk keeps a random part of
// the unsynced data, and network peers are not notified.
//
// # Clusters
//
// If Target.Nodes is above one, the brokers form a cluster. Their messages to each other
// travel in ordered streams if the plan sets Simulation.PeerStreams. Otherwise they are
// datagrams, which some runs lose, duplicate or delay even without a fault. The Raft library
// draws its election timeouts from crypto/rand, which package sim/internal/chance redirects for one
// run at a time. Each incarnation of a broker draws from its own stream.
//
// Package sim/invariant checks the cluster from outside: each broker after each of its
// events, the durable disk contents periodically and at exits (watch_cost.go), and the statistics
// once a second. The first violation ends the run, except for a premature acknowledgement.
//
// # Links between brokers
//
// With the feature peer-streams, brokers send frames as broker/internal/peer does (frames.go).
// Each direction is one ordered stream with a queue of 96 MiB, so a heartbeat waits behind the
// data before it. Streams that share a bandwidth take turns.
//
//   - After a cut, a jam, or a power loss of the receiver, the stream stalls. After 4 s the connection
//     breaks, and its queue is dropped.
//   - After a reset, a refusal, or an exit of the receiver, the connection breaks at once.
//   - After a broken connection or a failed dial, new frames are dropped for 20 to 500 ms, or
//     until the peer connects.
//   - After a reconnect, new frames can overtake those that left on the old connection.
//   - Under the faults reorder and duplicate, frames are only delayed, and none arrives twice.
//   - Under loss and corrupt, single frames are lost or damaged.
//
// The real transport's write timeout and receive window are not simulated, and a paused broker
// still accepts connections.
//
// Without the feature, brokers exchange datagrams, which are dropped after 1 s in a queue. Some
// runs lose, duplicate and reorder them even without a fault. Plans of earlier releases run this
// way. So do a fifth of the seeds of hunt-dense and hunt-members, because the protocol must be
// safe on such a network too.
//
// With disk-throughput, a sync also takes time for the bytes that it stores. The size of a write
// or a read costs no time.
//
// # Thresholds
//
// tiny-thresholds and tiny-capacities cover two sets of step.Thresholds, and lower each threshold
// with a chance of 70 %. old-cluster moves each clock and counter with a chance of 80 %.
// scenarios/simulation.go has the names and ranges, and the drawn values are in plan.json under
// "simulation".
//
// Some thresholds are never lowered: the budgets of a step for applying entries, for deliveries
// and for timers, and the limits on a channel's pending changes, a redrive's scan and the relay's
// buffer for early segments.
//
// To add a threshold, add a field to step.Thresholds, its range to capacities in
// scenarios/simulation.go, its name to sim/tuning.go, and a guard. Sizes that are part of a data
// format, such as the 64 entries of an index chunk, stay fixed.
//
// Two features keep the disks slow for a whole run, so that other events fall between an operation
// and its completion. With slow-disks, a sync takes 20 ms or more. With slow-reads, a read takes 1
// to 8 ms, and reads take turns. Unlike the fault disk-slow, they excuse no wait.
//
// The brokers count how often each guard decides something. A guard is a threshold, or a check for
// a rare state. A threshold counts only in the runs that lower it. append_bytes, max_inflight and max_unanswered
// are not counted, because the Raft library applies them.
//
// To add a guard, give it a constant and a name in broker/internal/guard, and call
// Config.Guards.Add where it decides.
//
// # The epilogue
//
// The features limits, long-waits, wrong-starts, overload and full-disks need the cluster to
// themselves. After the workload has ended and the brokers have stopped, the epilogue
// (sim/epilogue*.go) restarts the members whose disks are intact, and acts as their only client.
// It is left out if those members are not a majority. Its violations are reported as invariants.
//
// long-waits skips idle time: the clocks of all brokers move to just before the next deadline, and
// then past it. A year costs as little as a second. Virtual time stands still during a skip, so
// the times in the history and in reports do not include it; the debug log has a line for each
// skip.
//
// # Full disks
//
// With the feature full-disks, the epilogue leaves each disk room for two to five journal files.
// Then 6 to 24 producers publish large messages to 4 to 12 groups at every broker, until nothing
// is stored any more. hunt-full-disks, a part of hunt, does only this. Some seeds add a
// dead-letter topic and a retention, and some restart all brokers once the disks are full. The
// shape is in plan.json under simulation.full_disks.
//
//   - frees-space: Consuming, emptying and deleting keep working: each request succeeds within 30
//     s of retries, and consumers get every acknowledged message. When no channel, retention or
//     dead-letter topic keeps a message any more, every broker takes publishes again within 30 s,
//     without larger disks.
//   - file-size: No journal file exceeds the configured size by more than half. Once a broker has
//     been down, a file may be larger by the configured size once more.
//
// In half of the seeds, one broker stops: 2 s before the load, as the load begins, or once the
// disks are full. The others must free their disks without it. It then returns, and must free its
// own.
//
// frees-space allows for the broker's documented exception. If the 30 s pass while a running
// broker lacks entries and has less than a quarter of a file left on its disk, the stopped broker
// returns early, and the 30 s begin again. No other fault occurs meanwhile.
//
// # What is simulated
//
//   - The event queue orders events by time, then by a hash of their identity that is keyed with
//     the scheduler seed, and then by sequence number.
//   - Each process has its own clock, which can have an offset, drift, jump or freeze.
//   - The network carries byte streams with latency, bandwidth and a bounded window in each
//     direction. Packet loss appears as a retransmission delay. A host that goes silent sends
//     neither FIN nor RST.
//   - The disk distinguishes written data from durable data. A kill keeps every written byte. A
//     power loss keeps a subset that respects the order of syncs, and can tear writes at sector
//     boundaries. faults/disk/powerloss chooses that subset, as it does for the disks of real
//     processes.
//
// The broker's data directory code and its HTTP handlers run too, as coroutines. Each system call
// takes virtual time, so a crash can come between any two calls. The sockets, the parsing of HTTP
// and the event loop are not simulated; the process world tests them.
//
// Every event and effect is added to a rolling 64-bit trace hash with checkpoints. If two runs
// diverge, that makes it cheap to find the first event that differs. The same events give the debug
// log, and the timeline of a failure.
//
// pestle replay with the same build must reproduce a run's trace hash. The hash covers what
// happened and when, including every byte sent or stored. It does not cover the wording of log
// lines, errors or violations. Error text that the broker sends over the wire is part of those
// bytes.
//
// # Reaching rare states
//
// A run publishes a few thousand messages in about a minute. Some features let it reach code that
// otherwise needs a large or old cluster:
//
//   - tiny-thresholds and tiny-capacities lower the broker's internal thresholds.
//   - old-cluster starts clocks and counters just below a boundary such as 2^32.
//   - slow-disks and slow-reads let other events fall between a disk operation and its completion.
//
// pestle shrink removes the drawn values that a failure does not need, so the rest point to its
// cause.
//
// A lowered threshold tests nothing unless a run crosses it. The brokers therefore count how often
// each threshold, and each check for a rare state, decides something. A campaign names those that
// never did, in not_exercised.guards.
//
//det:ring0
package sim
