// Package faults defines the faults that Pestle injects: their kinds and parameters, the
// scheduler that decides when each is due, and the journal that records the outcomes.
//
// The scheduler keeps faults out of quiet windows and off targets that already have an
// active fault. The package does no I/O and reads no clock. A world injects the faults and
// reports back:
//
//	s := faults.New(plan.Faults, plan.Phases.Quiet, plan.Phases.Chaos)
//	for now := range ticks { // time in ns since the start of the chaos phase
//		if s.Seeks(now) { // a fault on a selector is due
//			s.Lead(world.Cluster()) // supply the current leaders
//		}
//		for _, f := range s.Due(now) { // selectors are resolved to processes
//			// The world later calls s.Effective when f takes effect
//			// and s.Ended when f is healed.
//			world.Begin(f)
//		}
//	}
//	for _, e := range s.Entries() {
//		line = faults.AppendEntry(line[:0], e)
//	}
//
// The journal, faults.ndjson, has one JSON object per line. See Entry for the format.
//
// # Adding a fault
//
// Add a file named after the kind, and a line to the list in catalog.go. A new parameter is a
// field in fault.go. Fill in the file's Spec, from whose traits the planner, the checker and the
// reports learn what the fault does. Then implement the fault in each world that supports it:
//
//   - For sim: sim/inject*.go.
//   - For process: an inject.Injector, chosen in run/process/injector.go.
//   - For docker: an inject.Injector, chosen in compose/inject.go.
//   - For signals, in both process and docker: run/driver/effects.go.
//   - For the network, disk and clock of real processes: faults/agent, faults/disk, faults/clock.
//   - For an existing cluster: run/process/external.go, faults/proxy.
//   - For operator procedures of several steps, such as upgrade, in all worlds: run/operation.go,
//     systems.Reconfigurable.
//   - For administrative calls, such as reassign: run/admin.go, run/driver/admin.go, the
//     interfaces in systems/admin.go.
//   - For the user's own programs: run/command.go, run/driver/command.go.
//
// Add a row to systems/catalog/capabilities_test.go that says what each system does with the
// fault. An action that only one system has needs no new fault: add it to target.Kind.Actions, and
// a case to the adapter's RequestAction.
//
// A new way to cut the power must pass the cases of internal/durability, and declare its limits
// there.
//
// An injector reports when the fault took effect; the request is no evidence.
//
// # Faults at a file operation
//
// These kinds make the call itself fail:
//
//   - file-error fails any operation once, with EMFILE for an open and otherwise with EIO.
//   - disk-read-error does the same for open and read.
//   - fsync-error does the same for sync and sync-dir. The data stays unsynced, and a later sync
//     can save it.
//   - disk-write-short lets a write store half of its data, and fails the next write to the file
//     with ENOSPC.
//   - disk-full fails create, write or allocate with ENOSPC, and then all three until the fault
//     ends. That includes overwrites.
//
// A line that waits for a file operation cannot have after.delay or aim, or be an operation such as
// upgrade. The broker runs under ptrace, which slows it and denies it io_uring. Reads and writes
// through mapped memory are not seen. Other worlds, images and existing clusters refuse such a
// line, unless it has a chance.
//
// Calls count from the start of the chaos phase until the first group. For a line with a group,
// only the calls of brokers that have started during that group count, which aims the fault at a
// recovery. If the fault cannot start at the chosen call, Pestle tries the next one.
//
// The value {messages} stands for the files that hold messages. It works in the parameter "files"
// of a disk fault, and as the pattern of any file operation but sync-dir. A full disk then still
// reports free space.
//
// Pestle finds these files by their content: a message as it is, in hex or in base64, or data that
// looks compressed or encrypted. It searches a file's first 256 MiB. A file with other random data,
// such as a large key, is taken for one with messages.
//
// # Network faults
//
// The kind corrupt affects only the traffic between brokers, because NSQ's protocol has no
// checksums. TCP shows duplicated and reordered packets only as delay, but in sim they reach the
// broker's code.
//
// After a partition, cut, silence or jam of 30 s or more, Pestle waits up to two minutes for TCP's
// next retransmission before it checks progress. Its own broker gets no such allowance.
//
// # Rules of operations
//
//   - Operations run one at a time. A broker is stopped only when all brokers are ready and have
//     caught up.
//   - A cluster may refuse a change while its majority is at risk. A healthy cluster must complete
//     it within a minute without faults.
//   - A removal, or a fault that destroys data, is skipped if it would leave more than a minority
//     of the voters without their data.
//   - Clusters have one to five voters, and a run starts at most 16 new brokers. Only an operation
//     can name a new broker, as in {kind: remove, target: broker-4}.
//
// After an administrative fault, every broker must list the right topics, and every replica must
// catch up. The property admin-calls gives each call and each check 60 seconds without a fault. A
// refusal that the system documents is no violation.
//
// A call that may move leaders excuses redeliveries, refused sends and a lack of progress, but
// never a lost message. While set-replicas has reduced the replicas, faults that can destroy data
// are skipped. Kills are not, although they destroy a single replica that is kept in memory.
//
//det:ring0
package faults
