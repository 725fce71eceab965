// Package cluster tracks a node's peers: which nodes are members, which instance of each
// node it has seen, and which nodes were recently active. It also encodes the frames that
// nodes exchange, but does not interpret the items in them.
//
//	p := cluster.New(loop, shared, writer)
//	p.Send(node, cluster.Raft, body)
//	p.Flush(begun, fx) // one frame for each node, at the end of a step
//	from, items := p.Receive(data, fx)
//
//det:ring0
package cluster
