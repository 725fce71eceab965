package evidence

import (
	"sort"
	"time"
)

// Jump is an interval during which a clock fault moved the wall clock of a process.
type Jump struct {
	Process  string
	From, To int64 // on the history's clock
	Offset   int64 // ns that the wall clock was ahead
}

const (
	// zoneStep divides the offset of every time zone.
	zoneStep = 15 * time.Minute
	// stampSlack is the error that is tolerated in the conversion of a time stamp.
	stampSlack = int64(2 * time.Second)
)

// clock finds the times, on the history's clock, of the successive entries of one log.
type clock struct {
	run     *Run
	process string
	samples []sample
	epoch   int64 // wall time minus history time, in ns

	zone      int64 // offset of the log's local time from UTC, in ns
	zoneKnown bool
	start     int   // number of restarts before the start that uptime stamps count from
	uptime    int64 // latest uptime stamp
	last      int64 // time of the previous entry
}

// timeOf returns when an entry was written. The recorded growth of the log decides; the
// entry's time stamp adds precision if it agrees.
func (c *clock) timeOf(e *entry) int64 {
	i := sort.Search(len(c.samples), func(i int) bool { return c.samples[i].Size > e.offset })
	if i == len(c.samples) {
		t, ok := c.convert(e, c.last)
		if !ok || t < c.run.Origin-stampSlack || t > c.run.End+stampSlack {
			t = c.last
		}
		c.last = min(max(t, c.run.Origin), c.run.End)
		return c.last
	}
	seen := c.samples[i].T
	t, ok := c.convert(e, seen)
	if !ok || e.kind == stampUptime || t > seen || t < seen-stampSlack || i > 0 && t < c.samples[i-1].T-int64(sampleEvery) {
		t = seen
	}
	c.last = min(max(t, c.run.Origin), c.run.End)
	return c.last
}

// convert returns the time that an entry's stamp means. The first stamp without a time zone
// reveals the zone, because it must be close to the time near.
func (c *clock) convert(e *entry, near int64) (t int64, ok bool) {
	switch e.kind {
	case stampNone:
		return 0, false
	case stampVirtual:
		return e.stamp, true
	case stampUptime:
		return c.sinceStart(e.stamp), true
	}
	t = e.stamp - c.epoch
	if e.kind == stampLocal {
		if !c.zoneKnown {
			c.zone, c.zoneKnown = int64(time.Duration(t-near).Round(zoneStep)), true
		}
		t -= c.zone
	}
	for _, j := range c.run.Jumps {
		// After a small jump both readings are possible; the log's order decides.
		actual := t - j.Offset
		during := actual >= j.From-stampSlack/2 && actual <= j.To+stampSlack/2 && actual >= c.last-stampSlack/2
		before := t >= c.last-stampSlack/2 && t < j.From
		if j.Process == c.process && during && !before {
			return actual, true
		}
	}
	return t, true
}

// sinceStart converts the uptime of a process. The process must have been restarted if its
// uptime went back, or if the result would be later than its next start.
func (c *clock) sinceStart(uptime int64) int64 {
	starts := append([]int64{c.run.Origin}, c.run.Restarts[c.process]...)
	if uptime < c.uptime-stampSlack/2 && c.start+1 < len(starts) {
		c.start++
	}
	for c.start+1 < len(starts) && starts[c.start]+uptime > starts[c.start+1] {
		c.start++
	}
	c.uptime = uptime
	return starts[c.start] + uptime
}
