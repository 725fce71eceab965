package peer

import (
	"cmp"
	"net"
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

// Protection is the state of one direction of the link between two nodes.
type Protection string

// The values of Protection.
const (
	Down        Protection = "down"      // there is no connection
	Unprotected Protection = "plaintext" // the connection is neither encrypted nor authenticated
	Protected   Protection = "tls"       // the connection uses mutual TLS
)

// protectionOf returns the state of a connection, which may be nil.
func protectionOf(sock net.Conn) Protection {
	switch sock.(type) {
	case nil:
		return Down
	case *secured:
		return Protected
	}
	return Unprotected
}

// protection returns the state of the links to and from a node. One plaintext connection
// makes the incoming link unprotected. The caller holds t.mu.
func (t *Transport) protection(node uint64) (outgoing, incoming Protection) {
	outgoing, incoming = Down, Down
	if l := t.links[node]; l != nil {
		outgoing = l.protection()
	}
	for _, in := range t.inputs[node] {
		if incoming != Unprotected {
			incoming = protectionOf(in.sock)
		}
	}
	return outgoing, incoming
}

// Stats counts the traffic to and from one peer since startup. Byte counts include frame
// headers.
type Stats struct {
	Node                          uint64
	SentFrames, SentBytes         uint64 // written to the socket
	DroppedFrames                 uint64 // outgoing frames that were discarded
	ReceivedFrames, ReceivedBytes uint64
	Connects                      uint64     // outgoing connections established to the peer
	Outgoing, Incoming            Protection // current state of the two directions
}

// Stats returns the traffic counters of every peer seen so far, sorted by node ID.
func (t *Transport) Stats() []Stats {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := make([]Stats, 0, len(t.counts))
	for node, c := range t.counts {
		outgoing, incoming := t.protection(node)
		out = append(out, Stats{
			Node: node, Outgoing: outgoing, Incoming: incoming,
			SentFrames: c.sentFrames.Load(), SentBytes: c.sentBytes.Load(),
			DroppedFrames:  c.droppedFrames.Load(),
			ReceivedFrames: c.receivedFrames.Load(), ReceivedBytes: c.receivedBytes.Load(),
			Connects: c.connects.Load(),
		})
	}
	slices.SortFunc(out, func(a, b Stats) int { return cmp.Compare(a.Node, b.Node) })
	return out
}
