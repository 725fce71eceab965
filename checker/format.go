package checker

import (
	"fmt"

	"pestle/internal/phrase"
)

// emptyHistory is the reason why a property is inconclusive for a history without events.
const emptyHistory = "the history is empty"

// at formats t as seconds since the first event. It keeps microseconds, because the events
// of one message are often less than a millisecond apart.
func (r *run) at(t int64) string {
	if t < r.origin {
		return "a time before the first event"
	}
	t -= r.origin
	return fmt.Sprintf("%d.%06d s", t/1e9, t%1e9/1e3)
}

func duration(ns int64) string { return phrase.Duration(ns) }

// byteSize formats a non-negative size, such as "812 bytes" or "1.1 MB".
func byteSize(n int64) string {
	unit, name := int64(1e3), "kB"
	switch {
	case n < 1e3:
		return count(n, "byte", "bytes")
	case n >= 1e9:
		unit, name = 1e9, "GB"
	case n >= 1e6:
		unit, name = 1e6, "MB"
	}
	tenths := (n + unit/20) / (unit / 10)
	return fmt.Sprintf("%d.%d %s", tenths/10, tenths%10, name)
}

func count[N int | int64 | uint64](n N, one, many string) string { return phrase.Count(n, one, many) }

// grouped formats a non-negative number with commas, such as "15,964".
func grouped(n int64) string {
	if n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%s,%03d", grouped(n/1000), n%1000)
}
