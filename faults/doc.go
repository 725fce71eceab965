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
//det:ring0
package faults
