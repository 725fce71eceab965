// Package delivery delivers messages to consumers, for the channels whose groups this node
// leads. It chooses the next message and its consumer, times the consumer's lease on the
// message, and replicates its progress in ledger entries so that the next leader can
// continue.
//
// A channel is a cursor over its partition's log plus the set of finished offsets. The next
// message is always the one that became eligible first. A message becomes eligible when it
// is published, when its deferral or requeue delay ends, or when its lease expires. A
// message that returns because of a disconnect or a restart keeps its place, as if it had
// never been delivered.
//
//	d := delivery.New(loop, shared, writer, consensus)
//	d.Gained(now, group) // the node became the group's leader
//	d.SetReady(&consumer, 10)
//	d.Run(now, fx)       // delivers messages to ready consumers
//	d.Finish(now, &consumer, id)
//
//det:ring0
package delivery
