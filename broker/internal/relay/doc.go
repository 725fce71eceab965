// Package relay lets a consumer receive messages at any node. The node that holds the
// connection, the consumer's home, owns its RDY count and lends it as credit to the leaders
// of the topic's partitions. The leaders send whole stored messages back, and the home times
// their leases and responds to FIN, REQ and TOUCH.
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
//	r := relay.New(loop, shared, peers, consensus, delivery)
//	r.Subscribe(&sub, conn, &consumer, topic, channel)
//	r.SetReady(&sub, 10)
//	r.Receive(now, from, group, body, fx) // an item from another node
//	r.Run(now, fx)                        // lends credit and sends what is pending
//	r.Finish(now, &sub, id)
//
// docs/internals/delivery.md describes the protocol and its formats.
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
//     delay.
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
//det:ring0
package relay
