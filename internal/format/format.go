// Package format writes numbers, durations, untrusted text and shell arguments for people.
// The broker's commands and the harness's reports share it.
//
//	format.Counted(12_345, "message") // 12,345 messages
//	format.Span(24_300_000)           // 24.3 ms
//	format.Quoted("my runs")          // 'my runs'
package format

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// Time units, in nanoseconds.
const (
	microsecond = 1_000
	millisecond = 1_000_000
	second      = 1_000_000_000
	minute      = 60 * second
	hour        = 60 * minute
)

// Span formats a duration with three or four significant digits: 850 µs, 24.3 ms, 1.25 s, 3
// min 5 s, 33 h 20 min.
func Span(ns int64) string {
	switch a := max(ns, -ns); {
	case a < millisecond:
		return fmt.Sprintf("%d µs", ns/microsecond)
	case a < 100*millisecond:
		return fmt.Sprintf("%.1f ms", float64(ns)/millisecond)
	case a < second:
		return fmt.Sprintf("%d ms", ns/millisecond)
	case a < 10*second:
		return fmt.Sprintf("%.2f s", float64(ns)/second)
	case a < 2*minute:
		return fmt.Sprintf("%.1f s", float64(ns)/second)
	case a < 2*hour:
		return fmt.Sprintf("%d min %d s", ns/minute, ns%minute/second)
	}
	return fmt.Sprintf("%d h %d min", ns/hour, ns%hour/minute)
}

// Clock formats a time since the start of the run as seconds with three decimals, so that
// times are easy to compare.
func Clock(ns int64) string { return fmt.Sprintf("%.3f s", float64(ns)/second) }

// Number groups digits by three: 1,234,567.
func Number(n int64) string {
	s := strconv.FormatInt(n, 10)
	start := 0
	if n < 0 {
		start = 1
	}
	for i := len(s) - 3; i > start; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// Counted formats a number with its noun: 1 message, 2 messages.
func Counted(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	if stem, ok := strings.CutSuffix(noun, "y"); ok && strings.TrimRight(stem, "aeiou") == stem {
		return Number(n) + " " + stem + "ies"
	}
	return Number(n) + " " + noun + "s"
}

// Share formats parts per million as a percentage, with more decimals for smaller values:
// 15.0 %, 2.35 %, 0.030 %.
func Share(ppm int64) string {
	digits := 3
	switch {
	case ppm >= 100_000:
		digits = 1
	case ppm >= 10_000:
		digits = 2
	case ppm == 0:
		digits = 0
	}
	return strconv.FormatFloat(float64(ppm)/10_000, 'f', digits, 64) + " %"
}

// Signed formats a duration like Span, with a leading + or − sign.
func Signed(ns int64) string {
	if ns < 0 {
		return "−" + Span(-ns)
	}
	return "+" + Span(ns)
}

// Printable returns s as a single line without control characters.
func Printable(s string) string {
	return strings.Map(SanitizeRune, strings.NewReplacer("\n", " ", "\t", " ").Replace(s))
}

var colorCode = regexp.MustCompile(`\x1b\[[0-9;]*[A-Za-z]`)

// WithoutColors returns a program's output without the escape sequences that color it.
func WithoutColors(s string) string {
	if !strings.Contains(s, "\x1b") {
		return s
	}
	return colorCode.ReplaceAllString(s, "")
}

// SanitizeRune replaces control characters other than newline, including bidirectional
// ones. IDs and errors come from the system under test and must not be able to control a
// terminal or disguise a line.
func SanitizeRune(r rune) rune {
	if r != '\n' && (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)) {
		return unicode.ReplacementChar
	}
	return r
}

// UpperFirst returns s with its first letter in upper case.
func UpperFirst(s string) string {
	if s == "" {
		return s
	}
	return strings.ToUpper(s[:1]) + s[1:]
}
