// Package tenant is the other users of simulated brokers. Each has one topic at a time, and
// does with it what the protocol and the HTTP calls allow, in any order, at any broker and
// in the midst of faults: it publishes, subscribes over the same connection without waiting
// for answers, reconnects, pauses, empties, deletes, and goes on under a new name.
//
// The workload is judged exactly, and so has to behave. Tenants do not have to. Most of
// what they break, the brokers' invariants show; of their own they know only what is sure:
//
//   - a broker keeps to the protocol, and delivers only what was published to the topic;
//   - an acknowledged message is stored until somebody finishes it or throws it away;
//   - a subscription ends only for a cause;
//   - an ephemeral channel goes when its clients have left, or their brokers for good.
//
// A tenant has no network and no clock of its own:
//
//	t := tenant.New("tenant-1", draws, world)
//	t.Act()                           // one deed; the next one after t.Pause()
//	wrong := t.Received(conn, data)   // "": all is well
//	wrong = t.Lacks(stored)
//
//det:ring0
package tenant
