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
// # The ledger
//
// A ledger entry holds:
//
//   - the watermark, the offset up to which the channel has delivered;
//   - the finished messages;
//   - attempt counts other than 1. From feature level 5 on, a message that waits for a disk read, or
//     that another node has given back unsent, has not had that attempt;
//   - the due times of requeued messages, and of deferred publishes that have been delivered once.
//
// The leader proposes a ledger entry 20 ms after the first change, or after 256 changes. Each
// channel has at most one uncommitted ledger entry.
//
// When a node loses leadership, it discards its delivery state, and the new leader continues from
// the ledger. At level 1 the node also closes the connections of that group's consumers, because
// it can no longer record their finishes. The new leader redelivers every unfinished message below
// the watermark that no node reports as held or finished, with the attempt count raised by one. A
// lost ledger entry causes duplicate deliveries, but never loses a message.
//
// An ephemeral channel exists as long as it has clients on any node. A node that has dropped its
// clients waits two minutes for them. A replaced node no longer counts.
//
// If the leader cannot read a message, the channel waits while the leader fetches the body from
// another node.
//
// # Delivery in a cluster
//
// The partition's leader chooses each message and its consumer. The next message is the one that
// became eligible first, and it goes to the consumer with credit that has waited longest.
//
// The ledger is the delivery state that the next leader needs: how far the channel has delivered,
// which messages are finished, and their attempts and due times. The leader replicates it 20 ms
// after a change, or after 256 changes. A lost ledger entry causes duplicate deliveries, but never
// loses a message.
//
// A consumer may be connected to any node, which is its home. The home owns the consumer's RDY
// count, and lends it to the partitions' leaders as credit. A leader sends one message for each
// unit of credit, so the messages in flight never exceed RDY, whatever the leaders believe. Package
// relay implements this.
//
// After a leader change, each home reports the messages that its consumers hold or have finished.
// The new leader adopts those, and redelivers the other unfinished ones. No consumer is
// disconnected.
//
//det:ring0
package delivery
