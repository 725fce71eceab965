package peer

import (
	"cmp"
	"slices"
	"sync/atomic"
)

// counters holds the traffic counters for one peer.
type counters struct {
	sentFrames, sentBytes         atomic.Uint64
	droppedFrames                 atomic.Uint64
	receivedFrames, receivedBytes atomic.Uint64
	connects                      atomic.Uint64
}

// count returns the counters of a node. The caller holds t.mu.
func (t *Transport) count(node uint64) *counters {
	c := t.counts[node]
	if c == nil {
		c = &counters{}
		t.counts[node] = c
	}
	return c
}

// Stats counts the traffic to and from one peer since startup. Byte counts include frame
// headers.
type Stats struct {
	Node                          uint64
	SentFrames, SentBytes         uint64 // written to the socket
	DroppedFrames                 uint64 // outgoing frames that were discarded
	ReceivedFrames, ReceivedBytes uint64
	Connects                      uint64 // outgoing connections established to the peer
}

// Stats returns the traffic counters of every peer seen so far, sorted by node ID.
func (t *Transport) Stats() []Stats {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := make([]Stats, 0, len(t.counts))
	for node, c := range t.counts {
		out = append(out, Stats{
			Node:       node,
			SentFrames: c.sentFrames.Load(), SentBytes: c.sentBytes.Load(),
			DroppedFrames:  c.droppedFrames.Load(),
			ReceivedFrames: c.receivedFrames.Load(), ReceivedBytes: c.receivedBytes.Load(),
			Connects: c.connects.Load(),
		})
	}
	slices.SortFunc(out, func(a, b Stats) int { return cmp.Compare(a.Node, b.Node) })
	return out
}
