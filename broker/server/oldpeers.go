package server

import (
	"bytes"
	"log/slog"
	"sync"
	"time"

	"pestle/broker/server/peer"
)

// oldFramePrefix is the magic byte and the version with which release 65b9c6a starts every
// frame. That release has the same handshake as today's, so only its frames reveal it.
const oldFramePrefix = "P\x01"

// oldPeerInterval is the minimum time between two log lines about peers of release 65b9c6a.
const oldPeerInterval = time.Minute

// oldPeers filters out the frames of release 65b9c6a, which cannot share a cluster with
// later releases. It is safe for concurrent use.
type oldPeers struct {
	mu      sync.Mutex
	nextLog map[uint64]int64 // monotonic time from which each peer may be reported again
}

// maxOldPeers limits the number of peers that oldPeers reports.
const maxOldPeers = 16

// refuses reports whether f comes from release 65b9c6a, and logs that from time to time.
func (o *oldPeers) refuses(f *peer.Frame, clock Clock, log *slog.Logger) bool {
	if !bytes.HasPrefix(f.Data, []byte(oldFramePrefix)) {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	now := clock.Now().Mono
	if next, known := o.nextLog[f.From]; known && now < next || !known && len(o.nextLog) == maxOldPeers {
		return true
	}
	if o.nextLog == nil {
		o.nextLog = map[uint64]int64{}
	}
	o.nextLog[f.From] = now + int64(oldPeerInterval)
	log.Error("a peer runs release 65b9c6a, which cannot share a cluster with this release; ignoring it", "peer", f.From,
		"advice", "stop all nodes of release 65b9c6a, then start each with this release, which migrates its data directory")
	return true
}
