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
// events, the durable disk contents periodically and at every exit, and the statistics once
// a second. The first violation ends the run, except for a premature acknowledgement.
//
//det:ring0
package sim
