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
//det:ring0
package relay
