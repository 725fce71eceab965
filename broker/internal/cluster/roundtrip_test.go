package cluster

import (
	"testing"

	"pestle/broker/step"
)

const (
	ms   = step.Millisecond
	hour = 3600_000 * ms
)

// clockRig makes round trips to a peer whose clock is ahead by an offset.
type clockRig struct {
	peerClock
	t           *testing.T
	now, offset int64
}

func newClockRig(t *testing.T, offset int64) *clockRig {
	c := &clockRig{t: t, now: hour, offset: offset}
	c.trip(ms, ms)
	return c
}

func (c *clockRig) trip(out, back int64) {
	sent := c.now
	c.now += out + back
	c.note(sent, sent+out+c.offset, c.now)
}

// wantDivided makes a round trip, and checks that the clock finds the time of the way back.
func (c *clockRig) wantDivided(out, back, tolerance int64) {
	c.t.Helper()
	c.trip(out, back)
	if max(c.wayBack-back, back-c.wayBack) > tolerance {
		c.t.Errorf("the way back counts as %d ms, but took %d of %d ms", c.wayBack/ms, back/ms, (out+back)/ms)
	}
}

func TestPeerClockDividesARoundTrip(t *testing.T) {
	for _, offset := range []int64{0, 30 * ms, -hour / 2, 100_000 * hour} {
		c := newClockRig(t, offset)
		c.wantDivided(200*ms, ms, ms)
		c.wantDivided(ms, 200*ms, ms)
		c.wantDivided(50*ms, 150*ms, ms)
	}
}

func TestShorterRoundTripCorrectsThePeerClock(t *testing.T) {
	c := &clockRig{t: t, now: hour, offset: hour}
	c.trip(300*ms, ms)
	c.trip(ms, ms)
	c.wantDivided(200*ms, ms, ms)
}

func TestPeerClockFollowsADrift(t *testing.T) {
	const pause, oneWay = 1000 * ms, 20 * ms
	for _, drift := range []int64{pause / driftShare / 2, -pause / driftShare / 2} {
		c := newClockRig(t, hour)
		for range 3600 {
			c.now += pause
			c.offset += drift
			c.wantDivided(oneWay, oneWay, oneWay*3/4)
		}
		c.wantDivided(10*oneWay, oneWay, oneWay)
	}
}

func TestPeerClockRecoversFromAJump(t *testing.T) {
	for name, jump := range map[string]int64{"forwards": hour, "backwards": -500 * ms, "to 0 by a restart": -2 * hour} {
		t.Run(name, func(t *testing.T) {
			c := newClockRig(t, hour)
			c.offset += jump
			c.wantDivided(20*ms, 20*ms, ms) // This trip is longer than the one that gave the offset.
			c.wantDivided(200*ms, 20*ms, ms)
			c.wantDivided(20*ms, 200*ms, ms)
		})
	}
}

func TestOnlyTheWayBackLengthensALinksTarget(t *testing.T) {
	targetAfter := func(out, back int64) int64 {
		c := newClockRig(t, hour)
		c.trip(out, back)
		return newLinkEnd(senderID, 1).limitsOf(&link{clock: c.peerClock}).Target
	}
	idle := targetAfter(ms, ms)
	if got := targetAfter(maxReturn/2, ms); got != idle {
		t.Errorf("a slow way out changes the target from %d to %d ns", idle, got)
	}
	if got, want := targetAfter(ms, ms+maxReturn/2), idle+maxReturn/2; got != want {
		t.Errorf("with a slow way back the target is %d ns, want %d", got, want)
	}
	if got := targetAfter(ms, 10*maxReturn); got > idle+maxReturn {
		t.Errorf("a very slow way back lengthens the target to %d ns", got)
	}
}

// The peer has started 100 ms later, so its clock suggests that the Mark has taken no time.
func TestFirstRoundTripIsDividedEvenly(t *testing.T) {
	const sent, oneWay = 5000 * step.Millisecond, 100 * step.Millisecond
	var c peerClock
	c.note(sent, sent, sent+2*oneWay)
	if c.wayBack != oneWay {
		t.Errorf("the way back takes %d ns, want %d", c.wayBack, oneWay)
	}
}

func TestDistanceIsMeasuredSoonAfterABurst(t *testing.T) {
	const roundTrip = 200 * step.Millisecond
	for ticks, want := range map[uint64]int64{quietTicks / 2: 0, quietTicks: roundTrip} {
		p := newLinkEnd(1, 1).Peers
		l := p.linkTo(2)
		p.noteFrame(l, Frame{Items: make([]byte, 4<<20)})
		p.Ticks += ticks
		p.Now.Mono += int64(ticks) * p.Config.Tick
		l.clock.wayBack = roundTrip / 2
		p.noteDistance(l, mark{alone: true, sent: p.Now.Mono - roundTrip})
		if l.distance != want {
			t.Errorf("%d ticks after the burst the distance is %d ns, want %d", ticks, l.distance, want)
		}
	}
}
