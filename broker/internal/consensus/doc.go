// Package consensus runs a node's Raft groups. It keeps a replica of each group's log,
// tracks the leader, gets proposals into the log and applies committed entries to the
// state. The caller reacts to applied entries through the Above callbacks.
//
//	c := consensus.New(loop, shared, writer, peers, above)
//	c.Propose(proposal.Proposal{Group: 1, Kind: kind, Payload: payload})
//	c.Run(now, fx)       // applies committed entries
//	c.HandInAll(fx)      // submits proposals to the leaders
//	c.Write(now, fx)     // writes pending records to the journal
//
// A node that lags beyond the start of its leader's log gets a snapshot; see snapshot.go.
//
//det:ring0
package consensus
