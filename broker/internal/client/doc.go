// Package client serves a node's clients: NSQ connections and HTTP requests. A request that
// needs log entries becomes an operation. An operation waits until its topic and channel
// exist and its own entry is committed, and then responds.
//
// Clients has three parts: connections, operations (publishes and subscriptions) and admin.
//
//	c := client.New(loop, shared, writer, peers, consensus, delivery)
//	c.Opened(now, event)
//	c.Received(now, event, fx) // a PUB becomes a proposal, a SUB a consumer
//	c.FlushAll(now, fx)        // sends the connections' pending output
//
//det:ring0
package client
