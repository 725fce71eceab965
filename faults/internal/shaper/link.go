package shaper

import (
	"math"
	"math/rand/v2"
	"time"
)

// maxHeld is the maximum number of held packets per peer. Further packets are dropped.
const maxHeld = 8192

// never is the release time of a packet that is held until its fault is healed.
const never = math.MaxInt64

// slack is how much idle time a rate-limited link can make up for with a burst. Senders and
// the OS scheduler stall for milliseconds, so without it a fast link would stay below its
// configured rate.
const slack = int64(5 * time.Millisecond)

// link is the shaping state for the traffic from one peer.
type link struct {
	streams map[int]*rand.PCG // each fault's PRNG for this peer, by fault number
	held    int               // number of packets held

	free int64 // when the rate-limited link finishes transmitting its last packet
	last int64 // release time of the last packet that was not reordered
}

// linkLimits combines the non-random settings of all faults on a link.
type linkLimits struct {
	jammed         bool
	bytesPerSecond int64 // 0 means no limit
	delay          time.Duration
}

func (l *linkLimits) add(p *part) {
	l.jammed = l.jammed || p.shaping.Jam
	l.delay += p.shaping.Delay
	if rate := p.shaping.BytesPerSecond; rate > 0 && (l.bytesPerSecond == 0 || rate < l.bytesPerSecond) {
		l.bytesPerSecond = rate
	}
}

// transmit applies the bandwidth limit to a packet that arrives now. It returns when the
// packet has been transmitted, after all earlier packets.
func (l *link) transmit(now int64, bytes int, bytesPerSecond int64) int64 {
	if bytesPerSecond == 0 {
		return now
	}
	takes := (int64(bytes)*int64(time.Second) + bytesPerSecond - 1) / bytesPerSecond
	l.free = max(l.free, now-slack) + takes
	return max(l.free, now)
}

// releaseTime returns when to release a packet that is ready at the given time. Packets
// keep their order unless this one was chosen to be reordered.
func (l *link) releaseTime(at int64, f treatment) int64 {
	at = max(at, l.last)
	if f.late {
		return at + int64(f.reorderBy)
	}
	l.last = at
	return at
}
