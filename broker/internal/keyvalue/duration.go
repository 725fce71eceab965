package keyvalue

import (
	"math"
	"strconv"
	"strings"
)

// Units of time, in nanoseconds.
const (
	Millisecond int64 = 1_000_000
	Second            = 1000 * Millisecond
	Minute            = 60 * Second
	Hour              = 60 * Minute
	Day               = 24 * Hour
)

// ParseDuration converts a duration such as "1.5s" or "1h30m" to nanoseconds. It accepts
// Go's syntax without a sign, and also "d" for 24 hours. Deterministic code cannot import
// package time.
func ParseDuration(text string) (total int64, ok bool) {
	if text == "0" || text == "" {
		return 0, text == "0"
	}
	const digits = "0123456789."
	for text != "" {
		rest := strings.TrimLeft(text, digits)
		end := strings.IndexAny(rest, digits)
		if end < 0 {
			end = len(rest)
		}
		n, ok := scaled(text[:len(text)-len(rest)], unitOf(rest[:end]))
		if !ok || n > math.MaxInt64-total {
			return 0, false
		}
		total, text = total+n, rest[end:]
	}
	return total, true
}

// unitOf returns the length of a unit in nanoseconds, or 0 if there is no such unit.
func unitOf(name string) int64 {
	switch name {
	case "ns":
		return 1
	case "us", "µs":
		return 1000
	case "ms":
		return Millisecond
	case "s":
		return Second
	case "m":
		return Minute
	case "h":
		return Hour
	case "d":
		return Day
	}
	return 0
}

// scaled returns an unsigned decimal number times unit, rounded down.
func scaled(number string, unit int64) (n int64, ok bool) {
	whole, fraction, _ := strings.Cut(number, ".")
	if digits := whole + fraction; unit == 0 || digits == "" || strings.Trim(digits, "0123456789") != "" {
		return 0, false
	}
	n, err := strconv.ParseInt("0"+whole, 10, 64)
	if err != nil || n >= math.MaxInt64/unit {
		return 0, false
	}
	part := int64(0)
	for i := len(fraction) - 1; i >= 0; i-- {
		part = (part + int64(fraction[i]-'0')*unit) / 10
	}
	return n*unit + part, true
}

// FormatDuration formats nanoseconds so that both ParseDuration and Go's time.ParseDuration
// read them back, for example as "100ms" or "1h30m".
func FormatDuration(d int64) string {
	if d > 0 && d < Second {
		return decimal(d, Millisecond) + "ms"
	}
	text := ""
	if d >= Hour {
		text = strconv.FormatInt(d/Hour, 10) + "h"
	}
	if d%Hour >= Minute {
		text += strconv.FormatInt(d%Hour/Minute, 10) + "m"
	}
	if d%Minute > 0 || text == "" {
		text += decimal(d%Minute, Second) + "s"
	}
	return text
}

// decimal formats n / unit, where unit is a power of ten.
func decimal(n, unit int64) string {
	fraction := strconv.FormatInt(unit+n%unit, 10)[1:]
	return strings.TrimSuffix(strconv.FormatInt(n/unit, 10)+"."+strings.TrimRight(fraction, "0"), ".")
}
