package cluster

import (
	"pestle/broker/internal/flow"
	"pestle/broker/step"
)

// A Receipt waits behind the peer's own data. If that delay shrank the window, a full link would starve the
// opposite direction. A Receipt therefore carries the peer's time, which divides the round trip in two.

const (
	// outboundTarget is the time in which a link's data should reach the peer.
	outboundTarget = 150 * step.Millisecond
	// maxReturn is the longest way back that a window allows for. It also limits the harm of a wrong clock.
	maxReturn = 350 * step.Millisecond
	// driftShare says that two clocks drift apart by at most 1/driftShare of the time.
	driftShare = 2000

	linkBonus = 100 * step.Millisecond // See flow.Limits.Bonus.
	// A group commits at the pace of its faster followers, so one that has fallen behind on a shared link would
	// never catch up. Its link gets a longer target than the others, by 1/lateShare of the time that its entries
	// have waited, up to maxLateBonus. That lasts for lateTicks.
	lateShare    = 12
	maxLateBonus = 120 * step.Millisecond
	lateTicks    = 16
)

// peerClock relates a peer's monotonic clock to this node's. All times are in ns.
type peerClock struct {
	offset     int64 // The peer's time less this node's.
	doubt      int64 // Most error of offset when it was measured: half of that round trip.
	measuredAt int64
	wayBack    int64 // Time that the last Receipt took.
}

// note records a round trip from sent to now, during which the peer's clock showed peerTime. The shortest
// round trip gives the offset, until the drift outweighs it or it proves wrong.
func (c *peerClock) note(sent, peerTime, now int64) {
	took := now - sent
	doubt := c.doubt + (now-c.measuredAt)/driftShare
	turned := peerTime - c.offset
	isWrong := turned < sent-doubt || turned > now+doubt
	isUnknown := c.measuredAt == 0 // An offset of 0 can look right for nodes that have started together.
	if isUnknown || isWrong || took/2 <= doubt {
		turned = sent + took/2
		*c = peerClock{offset: peerTime - turned, doubt: took / 2, measuredAt: now}
	}
	c.wayBack = min(max(now-turned, 0), took)
}

func (p *Peers) limitsOf(l *link) flow.Limits {
	limits := flow.Limits{Target: outboundTarget + l.distance/2 + min(l.clock.wayBack, maxReturn), Distance: l.distance, Spare: linkSpare, Gain: 1, Gentle: true, Bonus: linkBonus}
	if p.Ticks < l.lateUntil {
		limits.Target += min(l.lateBy/lateShare, maxLateBonus)
	}
	return limits
}

const (
	// A Mark measures the distance if at most probeBytes are before it on its link.
	probeBytes  = 1 << 10
	probeTicks  = 40 // Shortest time between two Marks that are sent only for that.
	maxDistance = 400 * step.Millisecond
)

// noteDistance records the round trip of a Mark. A longer one than before counts only if no queue can explain
// it.
func (p *Peers) noteDistance(l *link, m mark) {
	wayThere := p.Now.Mono - m.sent - l.clock.wayBack
	took := min(2*min(wayThere, l.clock.wayBack), maxDistance) // The longer way may have had a queue.
	if took < l.distance {
		l.distance = took
	}
	mayHaveQueue := p.busiest.In(p.Now.Mono, took) > linkSpare && p.Ticks < p.traffic.loudUntil
	if m.alone && !mayHaveQueue {
		l.distance = took
	}
}

// A Rate takes seconds to forget a burst. The links therefore also count as idle after quietTicks
// without a tick in which more than quietBytes have arrived.
const (
	quietBytes = 2 << 10
	quietTicks = 24
)

// traffic follows the bytes that arrive at either end of all links.
type traffic struct {
	tick      uint64
	bytes     int64  // Bytes that have arrived during tick.
	loudUntil uint64 // Tick from which the links count as idle.
}

func (t *traffic) add(tick uint64, bytes int64) {
	if tick != t.tick {
		t.tick = tick
		t.bytes = 0
	}
	t.bytes += bytes
	if t.bytes > quietBytes {
		t.loudUntil = tick + quietTicks
	}
}

// Distance returns the round trip without a queue to the most distant active peer, in ns.
func (p *Peers) Distance() (longest int64) {
	for _, l := range p.links {
		if l.distance > longest && p.Active(l.node) {
			longest = l.distance
		}
	}
	return longest
}

// RoundTrip returns the longest recent round trip of any link, as far as a window allows for it, in ns.
func (p *Peers) RoundTrip() (longest int64) {
	for _, l := range p.links {
		if !l.window.Rate.IsZero(p.Now.Mono) {
			longest = max(longest, l.window.Latency())
		}
	}
	return min(longest, outboundTarget+maxReturn)
}
