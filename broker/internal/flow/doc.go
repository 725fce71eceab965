// Package flow holds the two parts of the broker's flow control. A Window bounds the bytes that are
// under way by how fast they arrive. A Queue decides fairly whose bytes go next.
//
// Package cluster uses them for the link to each peer, and package consensus for the log of each group
// and for snapshots. The page docs/internals/flow-control.md describes the whole.
//
//det:ring0
package flow
