package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

// Delays between the attempts of one publish.
const (
	firstRetryDelay = 25 * time.Millisecond
	maxRetryDelay   = time.Second
)

var errBufferFull = errors.New("the buffer of pending publishes is full; see MaxPending and MaxPendingBytes")

// publisher moves each publish through its stages, and decides to which cluster it is sent.
type publisher struct {
	cfg      *Config
	counters *counters
	roles    *roles
	stop     context.CancelFunc
	running  sync.WaitGroup

	mu        sync.Mutex // after any change, release it with unlock
	buffer    buffer
	routes    []*route
	turn      int                     // index of the route that took the latest message without a key
	sequences map[sequence][]*publish // only the first of each is ever sent, so retries keep the order
	offline   []*publish
	refusing  bool // no more publishes are accepted
	closed    bool // no more attempts are made
	outcomes
}

// startPublisher connects to all clusters, and reports the first success or failure of each.
func startPublisher(c *Client, attempts chan<- error) *publisher {
	ctx, stop := context.WithCancel(context.Background())
	pub := &publisher{
		cfg: &c.cfg, counters: &c.counters, roles: &c.roles, stop: stop, sequences: map[sequence][]*publish{},
		buffer: buffer{maxCount: c.cfg.MaxPending, maxBytes: c.cfg.MaxPendingBytes, shares: map[destination]*share{}},
	}
	for _, name := range slices.Sorted(maps.Keys(c.cfg.Clusters)) {
		pub.routes = append(pub.routes, &route{publisher: pub, cluster: name, firstAttempt: attempts})
	}
	for _, r := range pub.routes {
		pub.running.Go(func() { r.run(ctx, c) })
	}
	return pub
}

// unlock accepts the publishes for which there is room now, and releases the lock.
func (pub *publisher) unlock() {
	for p := pub.buffer.next(); p != nil; p = pub.buffer.next() {
		pub.accept(p)
	}
	pub.mu.Unlock()
}

func (pub *publisher) change(apply func()) {
	pub.mu.Lock()
	defer pub.unlock()
	apply()
}

func (pub *publisher) submit(p *publish) {
	p.pinned, p.lastFailure = pub.routeOf(cmp.Or(p.key, p.extension.IdempotencyKey)), errBufferFull
	pub.mu.Lock()
	defer pub.unlock()
	switch pub.buffer.enqueue(p); {
	case pub.refusing:
		pub.end(p, ErrClosed)
	case p.ctx.Err() != nil:
		pub.end(p, p.ctx.Err())
	case p.async && p.ctx.Done() != nil: // otherwise the caller watches the context, which costs less
		p.stopWatching = context.AfterFunc(p.ctx, func() { pub.cancel(p) })
	}
}

// cancel ends a publish whose context has ended.
func (pub *publisher) cancel(p *publish) { pub.change(func() { pub.abandon(p, p.ctx.Err()) }) }

func (pub *publisher) accept(p *publish) {
	pub.accepted++
	pub.unreported++
	p.body = bytes.Clone(p.body) // even the caller of Publish may leave before the connection writes it
	if p.stage, p.number, p.lastFailure = queued, pub.accepted, nil; p.async {
		p.returned <- nil
	}
	if p.key != "" {
		earlier := pub.sequences[p.sequence]
		if pub.sequences[p.sequence] = append(earlier, p); len(earlier) > 0 {
			return
		}
	}
	pub.dispatch(p)
}

// routeOf chooses a key's cluster by rendezvous hashing, as the Python client does. It returns
// nil if any cluster will do.
func (pub *publisher) routeOf(key string) (best *route) {
	if len(pub.routes) == 1 {
		return pub.routes[0]
	} else if key == "" {
		return nil
	}
	var highest [sha256.Size]byte
	for _, r := range pub.routes {
		if sum := sha256.Sum256([]byte(r.cluster + "\x00" + key)); bytes.Compare(sum[:], highest[:]) >= 0 {
			best, highest = r, sum
		}
	}
	return best
}

// choose returns the route for the next attempt. It prefers one that is usable, then one at which
// the previous attempt did not fail, and avoids one that denies access.
func (pub *publisher) choose(p *publish) (best *route) {
	if p.pinned != nil {
		return p.pinned
	}
	for range pub.routes {
		pub.turn = (pub.turn + 1) % len(pub.routes)
		switch r := pub.routes[pub.turn]; {
		case r.usable() && r != p.last:
			return r
		case r.usable(), best == nil, best.denied:
			best = r
		}
	}
	return best
}

// dispatch starts an attempt, or makes the publish wait for a connection.
func (pub *publisher) dispatch(p *publish) {
	switch r := pub.choose(p); {
	case p.stage == over:
	case p.ctx.Err() != nil:
		pub.abandon(p, p.ctx.Err())
	case pub.closed:
		pub.abandon(p, ErrClosed)
	case r.usable() && p.isTooLateToRetry():
		pub.abandon(p, errTooLateToRetry)
	case r.usable():
		r.send(p)
	case r.denied:
		pub.end(p, r.problem)
	default:
		p.lastFailure = cmp.Or(r.problem, p.lastFailure, r.whyOffline())
		if p.stage, pub.offline = offline, append(pub.offline, p); len(pub.routes) > 1 {
			pub.buffer.holdUp(p)
		}
	}
}

func (pub *publisher) dispatchOffline() {
	list := pub.offline
	pub.offline = nil
	for _, p := range list {
		pub.dispatch(p)
	}
}

// failAttempt repeats a publish if that is useful and cannot store it twice.
func (pub *publisher) failAttempt(p *publish, err error, unknown, temporary bool) {
	if unknown && !p.maybeStored {
		p.unknownSince = p.sentAt
	}
	p.stage, p.maybeStored, p.lastFailure = backingOff, p.maybeStored || unknown, err
	switch {
	case pub.closed:
		pub.abandon(p, ErrClosed)
	case p.decided, !temporary, unknown && p.extension.IdempotencyKey == "":
		pub.end(p, err)
	default:
		time.AfterFunc(backoff(firstRetryDelay, p.failures, maxRetryDelay), func() { pub.change(func() { pub.dispatch(p) }) })
		pub.counters.retries.Add(1)
		p.failures++
	}
}

// abandon ends a publish that could still succeed.
func (pub *publisher) abandon(p *publish, reason error) {
	if p.lastFailure != nil {
		reason = fmt.Errorf("%w; the last failure was: %w", reason, p.lastFailure)
	}
	pub.end(p, reason)
}

// end gives a publish its outcome, unless it has one. An attempt that was sent keeps its room and
// holds up its sequence until its response, because the connection may still hold its bytes.
func (pub *publisher) end(p *publish, reason error) {
	switch pub.decide(p, reason); p.stage {
	case sent, over:
	case wantsRoom:
		p.stage = over
		pub.buffer.dequeue(p)
	case offline:
		pub.offline = without(pub.offline, p)
		pub.retire(p)
	default:
		pub.retire(p)
	}
}

// retire ends the last stage of an accepted publish, and starts the next one of its sequence.
func (pub *publisher) retire(p *publish) {
	if p.stage = over; p.reported {
		pub.buffer.release(p)
	}
	if p.key == "" {
		return
	}
	line := pub.sequences[p.sequence]
	wasFirst := len(line) > 0 && line[0] == p
	if line = without(line, p); len(line) == 0 {
		delete(pub.sequences, p.sequence)
	} else if pub.sequences[p.sequence] = line; wasFirst {
		pub.dispatch(line[0])
	}
}

// ping sends PING on any connection. Unless it returns an error, pong receives the result.
func (pub *publisher) ping(pong chan<- error) error {
	pub.mu.Lock()
	defer pub.mu.Unlock()
	if pub.closed {
		return ErrClosed
	}
	for _, r := range pub.routes {
		if r.conn != nil {
			return r.ping(pong)
		}
	}
	return cmp.Or(pub.routes[0].problem, ErrUnavailable)
}
