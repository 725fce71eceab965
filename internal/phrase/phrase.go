// Package phrase formats the durations and numbers in the sentences of a verdict.
package phrase

import (
	"fmt"
	"strings"
)

// Duration formats a non-negative duration, such as "285 ms" or "1.5 s".
func Duration(ns int64) string {
	if ns < 1e9 {
		return thousandths(ns/1e3) + " ms"
	}
	return thousandths(ns/1e6) + " s"
}

// thousandths formats n/1000 without trailing zeros.
func thousandths(n int64) string {
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%03d", n/1000, n%1000), "0"), ".")
}

// Count formats n followed by the singular or plural noun.
func Count[N int | int64 | uint64](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// RoughDuration formats a long time in whole seconds or minutes.
func RoughDuration(ns int64) string {
	const second, minute = 1e9, 60e9
	if ns < 2*minute {
		return Count(ns/second, "second", "seconds")
	}
	return Count(ns/minute, "minute", "minutes")
}
