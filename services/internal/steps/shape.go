package steps

import (
	"bytes"
	"slices"
)

// shape is what stays the same when a message is sent again with other counters, times and ids.
type shape struct {
	words []string // sorted and distinct
	size  int
	fixed int // the size without the tokens that contain a digit
}

func isLetter(r rune) bool { return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' }
func isDigit(r rune) bool  { return r >= '0' && r <= '9' }

// shapeOf returns the shape of a message of the given size that begins with data.
func shapeOf(data []byte, size int) shape {
	const shortestWord = 3 // binary data is full of shorter ones
	s := shape{size: size, fixed: size}
	separates := func(r rune) bool {
		return !isLetter(r) && !isDigit(r) && r != '-' && r != '+' && r != '/' && r != '='
	}
	for token := range bytes.FieldsFuncSeq(data, separates) {
		if bytes.ContainsFunc(token, isDigit) {
			s.fixed -= len(token)
		} else if len(token) >= shortestWord {
			s.words = append(s.words, string(token))
		}
	}
	slices.Sort(s.words)
	s.words = slices.Compact(s.words)
	return s
}

// overlap returns the percentage of all their words that both shapes have, or 0 without words.
func (s shape) overlap(other shape) int {
	shared := 0
	for _, word := range s.words {
		if _, found := slices.BinarySearch(other.words, word); found {
			shared++
		}
	}
	return 100 * shared / max(len(s.words)+len(other.words)-shared, 1)
}

// equals reports whether two shapes seem to be of the same message.
func (s shape) equals(other shape) bool {
	return (s.size == other.size || s.fixed == other.fixed) && (len(s.words)+len(other.words) == 0 || s.overlap(other) >= 75)
}

// resembles reports whether two shapes share most words, or have nearly the same size. The size
// does not count for short messages with words, of which too many are about equally long.
func (s shape) resembles(other shape) bool {
	const short = 48
	near := max(s.size-other.size, other.size-s.size) <= 2+s.size/32
	return s.equals(other) || s.overlap(other) >= 50 || near && (s.size > short || len(s.words)+len(other.words) == 0)
}
