//det:ring0

package form

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Span is a value that may be a range, both ends included. A single value has
// equal ends.
type Span struct{ Lo, Hi int64 }

// ParseInt reads a decimal number without sign, underscores or leading zeros.
func ParseInt(s string) (int64, bool) {
	if s == "" || len(s) > 18 || len(s) > 1 && s[0] == '0' || strings.Trim(s, "0123456789") != "" {
		return 0, false
	}
	n, err := strconv.ParseInt(s, 10, 64)
	return n, err == nil
}

// unit is a suffix, such as ms or KiB, and its size in base units.
type unit struct {
	name string
	size int64
}

// durationUnits lists ms before m, so that the first prefix that matches is right.
// The micro sign and the Greek letter mu look alike, so both are accepted.
func durationUnits() []unit {
	return []unit{{"ms", Millisecond}, {"us", Microsecond}, {"µs", Microsecond}, {"\u03bcs", Microsecond}, {"s", Second}, {"m", Minute}, {"h", Hour}}
}

// parseDuration reads one or more numbers with units, such as 250us, 12.5s or 1m30s.
// Each must be a whole number of microseconds, which is the resolution of a plan.
func parseDuration(s string) (total int64, ok bool) {
	for {
		rest := strings.TrimLeft(s, "0123456789.")
		units := durationUnits()
		i := slices.IndexFunc(units, func(u unit) bool { return strings.HasPrefix(rest, u.name) })
		if i < 0 {
			return 0, false
		}
		part, ok := scale(s[:len(s)-len(rest)], units[i].size)
		if !ok || part%Microsecond != 0 || part > 1<<62-total {
			return 0, false
		}
		total += part
		if s = rest[len(units[i].name):]; s == "" {
			return total, true
		}
	}
}

// scale multiplies a decimal number such as 12.5 by size. It fails if the product is
// not whole, or is too large.
func scale(decimal string, size int64) (int64, bool) {
	whole, fraction, dot := strings.Cut(decimal, ".")
	n, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || n >= (1<<62)/size || dot && fraction == "" {
		return 0, false
	}
	n *= size
	for _, digit := range strings.TrimRight(fraction, "0") {
		if digit == '.' || size%10 != 0 {
			return 0, false
		}
		size /= 10
		n += int64(digit-'0') * size
	}
	return n, true
}

// ValidDuration reports whether a text is a duration above zero, such as 1m30s.
func ValidDuration(text string) bool {
	length, ok := parseDuration(text)
	return ok && length > 0
}

// FormatDuration formats nanoseconds in the largest unit that gives a whole number, in the
// syntax of parseDuration. It uses ns if no larger unit fits.
func FormatDuration(ns int64) string {
	for _, u := range []unit{{"h", Hour}, {"m", Minute}, {"s", Second}, {"ms", Millisecond}, {"us", 1000}} {
		if ns != 0 && ns%u.size == 0 {
			return strconv.FormatInt(ns/u.size, 10) + u.name
		}
	}
	if ns == 0 {
		return "0s"
	}
	return strconv.FormatInt(ns, 10) + "ns"
}

// parseRate reads messages per second: 80/s.
func parseRate(s string) (int64, bool) {
	n, ok := strings.CutSuffix(s, "/s")
	if !ok {
		return 0, false
	}
	return ParseInt(n)
}

// parsePPM reads parts per million, such as 500ppm.
func parsePPM(s string) (int64, bool) {
	n, ok := strings.CutSuffix(s, "ppm")
	if !ok {
		return 0, false
	}
	return ParseInt(n)
}

// signed wraps a parser so that it also accepts a minus sign.
func signed(parse func(string) (int64, bool)) func(string) (int64, bool) {
	return func(s string) (int64, bool) {
		positive, negative := strings.CutPrefix(s, "-")
		n, ok := parse(positive)
		if negative {
			n = -n
		}
		return n, ok
	}
}

func sizeUnits() []unit {
	return []unit{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}}
}

// parseSize reads a number of bytes, with or without its unit: 100, 64KiB.
func parseSize(s string) (int64, bool) {
	for _, u := range sizeUnits() {
		if n, ok := strings.CutSuffix(s, u.name); ok {
			v, ok := ParseInt(n)
			return v * u.size, ok && v <= (1<<62)/u.size
		}
	}
	return ParseInt(s)
}

// formatSize formats a byte count in the largest unit that gives a whole number.
func formatSize(n int64) string {
	for _, u := range sizeUnits() {
		if n != 0 && n%u.size == 0 {
			return FormatInt(n/u.size) + u.name
		}
	}
	return FormatInt(n)
}

// FormatInt formats n in decimal.
func FormatInt(n int64) string  { return strconv.FormatInt(n, 10) }
func formatRate(n int64) string { return FormatInt(n) + "/s" }
func formatPPM(n int64) string  { return FormatInt(n) + "ppm" }

// FormatPercent formats a value in permille as a percentage.
func FormatPercent(permille int64) string {
	if permille%10 == 0 {
		return FormatInt(permille/10) + "%"
	}
	return fmt.Sprintf("%d.%d%%", permille/10, permille%10)
}

// parsePercent reads a percentage with at most one decimal place and returns it in
// permille: 1% is 10, 0.5% is 5.
func parsePercent(s string) (int64, bool) {
	n, ok := strings.CutSuffix(s, "%")
	if !ok {
		return 0, false
	}
	whole, tenth, dot := strings.Cut(n, ".")
	w, ok := ParseInt(whole)
	if !ok || w > 100 {
		return 0, false
	}
	if !dot {
		return w * 10, true
	}
	t, ok := ParseInt(tenth)
	return w*10 + t, ok && t <= 9
}

// parseSpan reads a range lo..hi or a single value, using parse for each end.
func parseSpan(s string, parse func(string) (int64, bool)) (Span, bool) {
	lo, hi, isRange := strings.Cut(s, "..")
	a, ok := parse(lo)
	if !ok || !isRange {
		return Span{a, a}, ok
	}
	b, ok := parse(hi)
	return Span{a, b}, ok
}

// FormatSpan formats s as lo..hi, or as a single value if both ends are equal.
func FormatSpan(s Span, format func(int64) string) string {
	if s.Lo == s.Hi {
		return format(s.Lo)
	}
	return fmt.Sprintf("%s..%s", format(s.Lo), format(s.Hi))
}
