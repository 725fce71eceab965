package flow

import (
	"fmt"
	"math"
	"testing"

	"pestle/broker/step"
)

const (
	ms     = step.Millisecond
	second = 1000 * ms
)

var testLimits = Limits{Target: 200 * ms, Spare: 16 << 10, Bonus: 100 * ms, Gain: 1}

// path is a sender that keeps its Window full, and a link with a token bucket.
type path struct {
	window Window
	limits Limits
	now    int64

	rate   int64 // In bytes a second.
	delay  int64 // Round trip of the empty link.
	tokens int64 // Bytes that pass without taking time.
	bunch  int64 // If not 0, the sender hears of arrivals only at multiples of this time.
	rival  int64 // Rate of another sender, in bytes a second.

	rivalRate Rate
	freeAt    int64
	underWay  []packet
	largest   int64 // Largest size of the window so far.
}

type packet struct {
	trip    Trip
	arrival int64
}

func newPath(rate, delay int64) *path {
	return &path{limits: testLimits, now: 10 * second, rate: rate, delay: delay}
}

func (p *path) size() int64 { return p.window.Size(p.now, p.limits) }

// carries returns the bytes that the link carries in a span of time.
func (p *path) carries(span int64) int64 { return p.rate / 1000 * (span / ms) }

// run lets a time pass in steps of a millisecond, and returns the bytes that have arrived.
func (p *path) run(length int64) (arrived int64) {
	for range length / ms {
		packetBytes := p.carries(ms)
		for int64(len(p.underWay))*packetBytes < p.size() {
			p.send(packetBytes)
		}
		p.now += ms
		p.rivalRate.Add(p.now, p.rival/1000)
		for len(p.underWay) > 0 && p.underWay[0].arrival <= p.now {
			p.window.End(p.now, p.underWay[0].trip, packetBytes, p.rivalRate, p.limits)
			p.underWay = p.underWay[1:]
			arrived += packetBytes
		}
		p.largest = max(p.largest, p.size())
	}
	return arrived
}

func (p *path) send(bytes int64) {
	p.freeAt = max(p.freeAt, p.now)
	if p.tokens >= bytes {
		p.tokens -= bytes
	} else {
		p.freeAt += ms
	}
	arrival := p.freeAt + p.delay
	if p.bunch != 0 {
		arrival += p.bunch - arrival%p.bunch
	}
	p.underWay = append(p.underWay, packet{p.window.Begin(p.now), arrival})
}

// wantSizeFor checks that the window holds what the link carries in a span of time, within a tenth.
func (p *path) wantSizeFor(t *testing.T, span int64) {
	t.Helper()
	got, want := p.size()-p.limits.Spare, p.carries(span)
	if got < want*9/10 || got > want*11/10 {
		t.Errorf("the window has earned %d bytes, but the link carries %d in %d ms", got, want, span/ms)
	}
}

func TestWindowSettlesAtItsTarget(t *testing.T) {
	for _, rate := range []int64{100e3, 10e6, 1e9} {
		for _, delay := range []int64{ms, 100 * ms} {
			t.Run(fmt.Sprintf("%d bytes a second and %d ms", rate, delay/ms), func(t *testing.T) {
				p := newPath(rate, delay)
				p.run(5 * second)
				p.wantSizeFor(t, p.limits.Target)
			})
		}
	}
}

func TestWindowGrowsToFillALongLink(t *testing.T) {
	p := newPath(10e6, 50*ms)
	p.run(40 * p.delay)
	if got, most := p.run(second), p.carries(second); got < most*95/100 {
		t.Errorf("%d bytes arrive in a second, but the link carries %d", got, most)
	}
}

func TestWindowFollowsALinkThatSlowsDown(t *testing.T) {
	p := newPath(10e6, 10*ms)
	p.run(3 * second)
	p.rate /= 10
	p.run(15 * second)
	p.wantSizeFor(t, p.limits.Target)
}

func TestWindowIsForgottenAfterAPause(t *testing.T) {
	p := newPath(10e6, 10*ms)
	if p.size() != p.limits.Spare {
		t.Errorf("a new window has %d bytes", p.size())
	}
	p.run(3 * second)
	p.now += p.limits.Target
	p.wantSizeFor(t, p.limits.Target)
	p.now += 60 * second
	if p.size() != p.limits.Spare {
		t.Errorf("after a minute the window has %d bytes", p.size())
	}
	p.window.End(p.now+ms, p.window.Begin(p.now), 100, Rate{}, p.limits)
	if p.size() > 2*p.limits.Spare {
		t.Errorf("one small trip restores a window of %d bytes", p.size())
	}
}

func TestSmallTripDoesNotCloseABusyWindow(t *testing.T) {
	p := newPath(10e6, 10*ms)
	p.run(5 * second)
	before := p.size()
	p.window.End(p.now+ms, p.window.Begin(p.now), 100, Rate{}, p.limits)
	if p.size() < before/4 {
		t.Errorf("the window falls from %d to %d bytes", before, p.size())
	}
}

// The bytes of a burst arrive at once, but say nothing about those that follow.
func TestBurstOfATokenBucketDoesNotInflateTheWindow(t *testing.T) {
	const burst = 256 << 10
	p := newPath(1e6, ms)
	p.tokens = burst
	p.run(3 * second)
	if most := p.limits.Spare + burst + p.carries(p.limits.Target); p.largest > most {
		t.Errorf("the window reaches %d bytes, want at most %d", p.largest, most)
	}
}

func TestBunchedArrivalsDoNotInflateTheWindow(t *testing.T) {
	for _, bunch := range []int64{20 * ms, 100 * ms, 500 * ms} {
		p := newPath(1e6, ms)
		p.limits.Gain = 100 // The gain would hide an error.
		p.bunch = bunch
		p.run(10 * second)
		if most := p.limits.Spare + 2*p.carries(p.limits.Target); p.largest > most {
			t.Errorf("with arrivals every %d ms the window reaches %d bytes, want at most %d", bunch/ms, p.largest, most)
		}
	}
}

func TestShortTripGetsNoCreditForTheArrivalsOfALongOne(t *testing.T) {
	const bytes, took = 1 << 20, 150 * ms
	limits := testLimits
	limits.Gain = 100
	for _, earlier := range []int64{ms, took} {
		var w Window
		w.End(took, w.Begin(took-earlier), 100, Rate{}, limits)
		long, short := w.Begin(took), w.Begin(2*took-ms)
		w.End(2*took, long, bytes, Rate{}, limits)
		w.End(2*took, short, 100, Rate{}, limits)
		if got, most := w.Size(2*took, limits), 3*bytes*limits.Target/took; got > most {
			t.Errorf("after an earlier trip of %d ms the window has %d bytes, want at most %d", earlier/ms, got, most)
		}
	}
}

func TestOnlyASlowerSenderGetsABonus(t *testing.T) {
	const rate = 10e6
	for _, x := range []struct {
		name         string
		rival, bonus int64
	}{
		{"a slower rival", rate / 2, 0},
		{"an equal rival", rate, 0},
		{"a much faster rival", 10 * rate, testLimits.Bonus},
		{"a vastly faster rival", 10_000 * rate, testLimits.Bonus},
	} {
		t.Run(x.name, func(t *testing.T) {
			p := newPath(rate, 10*ms)
			p.rival = x.rival
			p.run(8 * second)
			p.wantSizeFor(t, p.limits.Target+x.bonus)
		})
	}
}

func TestBonusGrowsWithTheRivalsLead(t *testing.T) {
	limits := Limits{Target: 200 * ms, Bonus: 10 * second}
	if twice, thrice := withBonus(limits, 1000, 2000), withBonus(limits, 1000, 3000); twice >= thrice {
		t.Errorf("the target is %d ns for twice the rate, and %d ns for three times", twice, thrice)
	}
}

func TestHugeTimesAndRatesDoNotOverflow(t *testing.T) {
	const year = 365 * 24 * 3600 * second
	limits := Limits{Target: 2 * second, Spare: 16 << 10, Bonus: second / 2, Gain: 4}
	for _, start := range []int64{0, 200 * year} {
		for _, took := range []int64{0, 1, ms, second, year} {
			for _, bytes := range []int64{0, 1, 100e9} {
				var w Window
				var rival Rate
				now := start + took
				rival.Add(now, 1e12)
				w.End(now, w.Begin(start), bytes, rival, limits)
				earned := w.Size(now, limits) - limits.Spare
				if earned < bytes/2 || earned > 100*bytes {
					t.Errorf("%d bytes that leave at %d and take %d ns earn %d", bytes, start, took, earned)
				}
				if size := w.Size(math.MaxInt64, limits); size != limits.Spare {
					t.Errorf("%d bytes that leave at %d and take %d ns leave a window of %d for good", bytes, start, took, size)
				}
			}
		}
	}
}

func TestOneStallDoesNotChangeTheLatency(t *testing.T) {
	var w Window
	now := int64(0)
	for i, x := range []struct{ took, want int64 }{{ms, 0}, {ms, ms}, {second, ms}, {ms, ms}, {second, ms}, {second, second}} {
		trip := w.Begin(now)
		now += x.took
		w.End(now, trip, 100, Rate{}, testLimits)
		if w.Latency() != x.want {
			t.Errorf("after trip %d the latency is %d ns, want %d", i, w.Latency(), x.want)
		}
	}
}

func TestRaisedRateFollowsTheHighestAndFades(t *testing.T) {
	var low, high, highest Rate
	low.Add(second, 1000)
	high.Add(second, 9000)
	highest.Raise(second, high)
	highest.Raise(second, low)
	if got, want := highest.In(second, second), high.In(second, second); got != want {
		t.Errorf("the rate is %d bytes a second, want %d", got, want)
	}
	if !highest.IsZero(second + ratePeriod) {
		t.Error("the rate outlives its period")
	}
}

// A lucky trip lets the window of a distant path triple, but a full path has just shown its capacity.
func TestLuckyTripDoesNotInflateTheWindowOfAFullDistantPath(t *testing.T) {
	const bytes = 300 << 10
	limits := Limits{Target: 400 * ms, Distance: minDistance, Spare: 16 << 10, Gain: 4}
	var w Window
	late, lucky := w.Begin(0), w.Begin(second-100*ms)
	w.End(second, late, bytes, Rate{}, limits)
	w.End(second, lucky, 100, Rate{}, limits)
	if got := w.Size(second, limits); got > bytes {
		t.Errorf("the window has %d bytes, but only %d have arrived in a second", got, bytes)
	}
}
