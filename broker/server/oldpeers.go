package server

import (
	"bytes"
	"log/slog"
	"sync"
	"time"

	"pestle/broker/internal/peer"
)

// oldFramePrefix is the magic byte and the version with which release 0.1.0 starts every
// frame. That release has the same handshake as today's, so only its frames reveal it.
const oldFramePrefix = "P\x01"

const (
	// oldPeerInterval is the time between two log lines about a peer of release 0.1.0. It
	// is also the longest time for which nothing is sent to a peer that has gone silent.
	oldPeerInterval = time.Minute

	// maxOldPeers limits the number of peers that oldPeers remembers.
	maxOldPeers = 16
)

// oldPeers cuts off the peers of release 0.1.0, which cannot share a cluster with later
// releases. Each side would otherwise log a warning for every frame of the other. It is
// safe for concurrent use.
type oldPeers struct {
	mu    sync.Mutex
	until map[uint64]int64 // by node ID: monotonic time until which the peer counts as outdated and is not logged again
}

// refuses reports whether f comes from release 0.1.0, and logs that from time to time.
func (o *oldPeers) refuses(f *peer.Frame, clock Clock, log *slog.Logger) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !bytes.HasPrefix(f.Data, []byte(oldFramePrefix)) {
		delete(o.until, f.From) // the peer may just have been upgraded
		return false
	}
	now := clock.Now().Mono
	if until, known := o.until[f.From]; known && now < until || !known && len(o.until) == maxOldPeers {
		return true
	}
	if o.until == nil {
		o.until = map[uint64]int64{}
	}
	o.until[f.From] = now + int64(oldPeerInterval)
	log.Error("a peer runs release 0.1.0, which cannot share a cluster with this release; ignoring it", "peer", f.From,
		"advice", "stop all nodes of release 0.1.0, then start each with this release, which migrates its data directory; "+
			"releases up to 0.4.0 all print 0.1.0-dev, and docs/upgrading.md says how they differ")
	return true
}

// has reports whether a node was recently found to run release 0.1.0, so that no frames
// should be sent to it. A nil oldPeers has no nodes.
func (o *oldPeers) has(node uint64, now int64) bool {
	if o == nil {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	until, known := o.until[node]
	return known && now < until
}
