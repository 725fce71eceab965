// Package replica is one node's copy of one replicated log. It wraps go.etcd.io/raft as a
// state machine without storage, network or clock. The caller ticks it, passes it messages
// and proposals, and performs the work that Next returns: messages to send, records to
// write to the journal, and committed entries to apply.
//
//	g := replica.New(replica.Config{Node: 1, Group: 2, Log: log})
//	g.Propose(replica.EncodeEntry(kind, origin, payload))
//	for w, ok := g.Next(); ok; w, ok = g.Next() {
//		send(w.Messages)
//		// Write w.Append to the journal, in order, and call log.Put for each
//		// entry as soon as it has a position. Once all of it is durable:
//		for _, m := range w.Append.Responses {
//			g.Respond(m) // or send m, if it is for another node
//		}
//		for _, e := range w.Committed {
//			apply(e)
//		}
//		g.Applied(w)
//	}
//
// Nodes that apply the entries of one log reach the same state, because each entry is
// returned once, in index order.
//
//det:ring0
package replica
