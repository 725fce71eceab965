// Package tenant simulates other users of the brokers, who run beside the workload. A
// tenant has one topic at a time and does anything that the NSQ protocol and the HTTP API
// allow, in any order, on any broker and during faults. It publishes, subscribes on the
// same connection without waiting for responses, reconnects, pauses, empties and deletes,
// and then moves on to a new topic.
//
// The workload is checked exactly, so it must be well-behaved. Tenants need not be. The
// brokers' invariants catch most of the bugs that tenants trigger. A tenant itself only
// checks that:
//
//   - a broker follows the protocol and delivers only messages that were published to the
//     topic;
//   - an acknowledged message stays stored until it is finished or discarded;
//   - a broker ends a subscription only for a reason;
//   - an ephemeral channel is removed once its clients have left or their brokers have been
//     replaced.
//
// A tenant has no network or clock of its own:
//
//	t := tenant.New("tenant-1", draws, world)
//	t.Act()                           // one action; the next is due after t.Pause()
//	wrong := t.Received(conn, data)   // "" if there is no violation
//	wrong = t.Lacks(stored)
//
// Deprecated: The simulator no longer uses this package. Package pestle/run/generator runs its
// tenants.
//
//det:ring0
package tenant
