package flow

import "pestle/broker/step"

const (
	ratePeriod  = 1000 * step.Millisecond // Time over which a Rate counts bytes.
	microsecond = step.Millisecond / 1000
)

// counter counts the bytes of about the last period. It falls to 0 within a period of its last change.
type counter struct{ bytes, at int64 }

func (c counter) read(now, period int64) int64 {
	left := min(max(c.at+period-now, 0), period)
	return scale(c.bytes, left, period)
}

func (c *counter) add(now, period, bytes int64) {
	*c = counter{bytes: c.read(now, period) + bytes, at: now}
}

// scale returns the bytes that take a span of time, if the given ones take a period.
func scale(bytes, span, period int64) int64 {
	return bytes * (span / microsecond) / max(period/microsecond, 1)
}

// Rate is the rate of some bytes in about the last second. Times are monotonic.
type Rate struct{ counter counter }

// In returns the bytes that the rate carries in a span of time.
func (r Rate) In(now, span int64) int64 {
	return scale(r.counter.read(now, ratePeriod), span, ratePeriod)
}

// IsZero reports whether there were no bytes in the last second.
func (r Rate) IsZero(now int64) bool { return r.counter.read(now, ratePeriod) == 0 }

// Add counts further bytes.
func (r *Rate) Add(now, bytes int64) { r.counter.add(now, ratePeriod, bytes) }

// Raise makes r at least as high as another Rate. A Rate that is raised after each change of some others
// thus follows the highest of them.
func (r *Rate) Raise(now int64, other Rate) {
	if other.counter.read(now, ratePeriod) > r.counter.read(now, ratePeriod) {
		*r = other
	}
}
