// Package promise checks what a cluster has durably promised about its
// messages. It lives outside the brokers, so it outlives failovers, restarts, snapshots and
// compaction, and it shares none of their code for applying entries or writing checkpoints.
//
// The tracker learns of publishes, pauses and emptied channels from committed entries. It
// learns of deliveries, requeues and finishes from the leader at the moment they happen.
// Those bind the leader at once, and all later leaders as soon as a progress entry that the
// leader proposed afterwards is committed. The tracker never reads what that entry lists, so
// it also notices what a leader leaves out. No fault excuses a broken promise:
//
//	due-time     a message is not delivered before it is due, nor long after
//	attempts     the attempt count never goes back, and never exceeds the deliveries
//	stays-done   a finished or discarded message is not delivered again
//	stays-paused a paused channel or topic delivers nothing
//	fair-share   no client or channel with credit starves while others are served
//
// The caller passes on the facts that the brokers report:
//
//	m := promise.New()
//	breach := m.Observe(now, node, fact) // for every fact of every broker
//	breach = m.Audit(node, diskWorks)     // several times a second for every broker
//
//det:ring0
package promise
