// Package relay lets a consumer receive messages at any node. The node that holds the
// connection, the consumer's home, owns its RDY count and lends it as credit to the leaders
// of the topic's partitions. The leaders send messages back, and the home times their leases and
// responds to FIN, REQ and TOUCH. The home reads a backlog from its own journal (local.go).
//
// A home has one session with the leader of each data group. A session is a reliable byte
// stream in both directions, and lasts for at most one term. When it ends, the home regains
// all credit that it lent, and the leader requeues what it sent. The next session starts
// with the messages that the home's consumers still hold or have finished, so a leader
// change repeats few deliveries and closes no connection.
//
// A subscription to a single partition that its own node leads bypasses all of this, and is
// served by package delivery directly, unless it pulls or limits its bytes. So is every
// subscription below feature level 2.
//
//	r := relay.New(loop, shared, writer, peers, consensus, delivery)
//	r.Subscribe(&sub, conn, &consumer, topic, channel)
//	r.SetReady(&sub, 10)
//	r.Receive(now, from, group, body, fx) // an item from another node
//	r.Run(now, fx)                        // lends credit and sends what is pending
//	r.Finish(now, &sub, id)
//
// # What a consumer sees of a leader change
//
// If the leader has failed, deliveries pause until the others have elected a new one, which starts
// after 0.4 to 0.8 s. If a consumer's home fails without notice, the other consumers get its
// messages after a second. A home that is in quarantine or was removed closes the connection and
// refuses SUB.
//
// FIN, REQ and TOUCH work during and after a leader change. Three cases still repeat a delivery:
//
//   - The node that took a FIN fails before the finish is replicated.
//   - The new leader has already sent the message to another consumer.
//   - The leader changes within about 20 ms of a REQ, or is already down. The REQ then loses its
//     delay, unless the delivery was not replicated either (unrecorded.go).
//
// # Order over several connections
//
// One connection receives each partition's messages in publish order, apart from redeliveries and
// deferred messages.
//
// A client with connections to several nodes merges them as they arrive, so the broker uses one of
// them at a time for each partition. It recognises a client by the client_id, hostname and
// user_agent in IDENTIFY.
//
//   - With a connection at every node, the one at the partition's leader delivers, as long as it
//     has credit. Only that connection's share of the client's max_in_flight is then in use for
//     the partition.
//   - With connections at some of the nodes, they take turns of at most 100 ms.
//   - Several connections at one node deliver in parallel, because they belong to several
//     processes. With two at one node this starts after 2.5 s, since one may be a dead connection
//     that the client has replaced.
//
// The broker changes connections only after the client has answered its latest message, so nothing
// is overtaken. The exception is a connection that has used up its credit and answers nothing for
// a second: the next message then goes to another one. A slow handler causes no disorder by that,
// but a network delay of over a second can. For a guarantee, and for order among several
// consumers, make the channel ordered.
//
// # Owners of an ordered channel
//
// With more consumers than partitions, the rest stand by.
//
// When a consumer comes or goes, the partitions are rebalanced within a few tens of milliseconds.
// The clients' shares differ by at most one partition, and as few partitions move as that allows.
// A client with connections to several nodes counts once, so give each process its own client_id.
// A client's share is spread over its connections. A new owner receives nothing until the former
// one has answered its message, has disconnected, or has timed out. A leader change moves no
// partition.
//
// A timeout moves the partition to another client, if there is one. The client that let the
// message time out gets the partition back when it sends a FIN for it, or after four times the
// timeout. That wait doubles with each further timeout, up to 64 times the timeout.
//
// A consumer whose RDY is 0 for a second gives up its partitions, so that a client's idle
// connections do not block them. If a partition's leader cannot reach the assigned consumer for a
// second, it chooses another.
//
// # Sessions
//
// A stream has at most 256 KiB unacknowledged, and all groups together 1 MiB, which bounds their
// memory. A stream may have up to four times its share while it delivers that much in a tick. A
// larger message is sent in pieces, and lost segments are resent (stream.go).
//
// An idle home with consumers sends a ping every 8 ticks. The leader closes a session that is
// silent or acknowledges nothing for 1 s. A home that reaches no leader for 3 s disconnects the
// group's consumers.
//
// When a session ends, the home regains its credit, and drops whatever still arrives. The leader
// requeues the messages in flight in their original order. That does not count as a failure under
// a channel policy.
//
// # A leader change
//
//  1. The new leader suspends delivery in the group.
//  2. Each home opens a session. It reports the finishes that it has not seen in the log yet (at
//     most 32,768 for each channel and partition), its subscriptions, and the messages that they
//     hold. It also passes on the requeues and timeouts that happened while it had no session.
//  3. The leader adopts each reported message that is unfinished and has not been delivered again.
//     It skips the others, so a finish is never counted twice. It also skips a deferred message
//     that it has not scheduled yet, which it then delivers again. The home keeps the lease of
//     such a message anyway, so that it still counts against RDY.
//  4. The leader resumes delivery when all active nodes have reported, or after 8 ticks.
//
// # Credit
//
// The home lends a subscription's RDY count to the leaders, which send one message for each unit
// of this credit. In-flight therefore never exceeds RDY, whatever the leaders believe.
//
// The home revokes credit without waiting for a response. It tells the leader how many messages it
// has received and starts a new round. It drops the later messages of the old round, and the
// leader takes them back without counting an attempt. This is how a lower RDY count and CLS take
// effect at once.
//
// A leader also gets an allowance of 256 KiB for each consumer, divided among the partitions. The
// home renews it only while the connection accepts output, and adds half of what the connection's
// window has grown by.
//
// With several partitions, credit moves to where messages wait
// (broker/internal/delivery/hunger.go):
//
//   - New credit is spread over the partitions, and freed credit returns to the partition that
//     used it.
//   - A leader that has messages and no consumer with credit tells a growing number of consumers
//     that it is hungry.
//   - The home serves hungry partitions in turn. If it has no free credit, it revokes half of the
//     largest loan that is not needed.
//   - Credit at a hungry partition is never moved to another.
//
// The home lends less than the RDY count in two cases, both under a policy: after timeouts
// (broker/internal/delivery/window.go), and after a leader has announced a message that must be
// held alone (broker/internal/relay/alone.go).
//
// broker/internal/relay/unused.go has the rule for drop_oldest.
//
// # Pulls and credit in bytes
//
// Both exist only at the home, so a subscription that uses either is never served directly.
// broker/internal/relay/pull.go and bytecredit.go say how much credit the home lends for them.
//
// A node serves a channel's HTTP pulls from one subscription. A receipt names that node, its
// incarnation, the delivery and the message. Another node forwards an answer in item 17 of a
// frame, and gets the result in item 18 (broker/internal/client/answers.go).
//
// Leaders recognise this pool by its connection ID (broker/internal/delivery/pool.go). It has no
// window. The home marks a timeout that other messages of the pull may have caused, and passes on
// a late finish only with the receipt of the pool's latest delivery
// (broker/internal/relay/late.go).
//
// A rejection is replicated only by the entry that moves the message, so a new leader delivers it
// again if the move had not happened. A postponement is replicated as a due time and a failure
// record with an unchanged count.
//
// broker/internal/delivery/siblings.go keeps the order over several connections.
//
// # Formats
//
// wire.go has the formats of a session's segments and records. A message record carries the stored
// bytes and their checksum, so keys and headers pass through unchanged.
//
// # What the checker assumes
//
// A leader change closes no connection, so the harness writes a leads note to the history for each
// election in the groups of the workload's topic. The simulator writes it at once, and a run with
// real processes polls each node twice a second. With these notes, a redelivery may be explained
// by an election or by a fault on the leader, on the consumer's node, on the consumer or on its
// link. A fault on any other node explains no redelivery.
//
//det:ring0
package relay
