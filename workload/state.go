package workload

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// MaxStateLine is the maximum length in bytes of a line in a client's state file, including
// the newline.
const MaxStateLine = 256

const (
	stateSeparator = ", "
	wordAttempt    = "attempt"
	wordAck        = "ack"
)

// ProducerLine is one line of a producer's state file: an attempt or an ack.
type ProducerLine struct {
	ID  ID
	Ack bool
}

// AppendTo appends the line, including its newline, to dst.
func (l ProducerLine) AppendTo(dst []byte) []byte {
	word := wordAttempt
	if l.Ack {
		word = wordAck
	}
	return appendStateLine(dst, l.ID, word)
}

// ConsumerLine is one line of a consumer's state file. It records that the consumer
// received message ID at Position, which is 1–128 characters of [0-9A-Za-z/._:-].
type ConsumerLine struct {
	ID       ID
	Position string
}

// AppendTo appends the line, including its newline, to dst.
func (l ConsumerLine) AppendTo(dst []byte) []byte { return appendStateLine(dst, l.ID, l.Position) }

func appendStateLine(dst []byte, id ID, rest string) []byte {
	dst = id.appendTo(slices.Grow(dst, usualIDSize+len(rest)))
	dst = append(dst, stateSeparator...)
	dst = append(dst, rest...)
	return append(dst, '\n')
}

// ParseProducerLines parses a producer's state file. It ignores a torn last line. For any
// other damage it returns an error with the line number.
func ParseProducerLines(file []byte) ([]ProducerLine, error) {
	var lines []ProducerLine
	err := eachStateLine(file, func(id ID, rest string) error {
		if rest != wordAttempt && rest != wordAck {
			return fmt.Errorf("expected %s or %s after %s%s, not %.40q", wordAttempt, wordAck, id, stateSeparator, rest)
		}
		lines = append(lines, ProducerLine{ID: id, Ack: rest == wordAck})
		return nil
	})
	return lines, err
}

// ParseConsumerLines reads a consumer's state file, like ParseProducerLines.
func ParseConsumerLines(file []byte) ([]ConsumerLine, error) {
	var lines []ConsumerLine
	err := eachStateLine(file, func(id ID, rest string) error {
		if !validPosition(rest) {
			return fmt.Errorf("expected an offset after %s%s, not %.40q", id, stateSeparator, rest)
		}
		lines = append(lines, ConsumerLine{ID: id, Position: rest})
		return nil
	})
	return lines, err
}

// WholeLines returns the length in bytes of the complete lines in a state file. Any
// remaining bytes are a torn last line.
func WholeLines(file []byte) int { return bytes.LastIndexByte(file, '\n') + 1 }

func eachStateLine(file []byte, take func(id ID, rest string) error) error {
	rest := file[:WholeLines(file)]
	for number := 1; len(rest) > 0; number++ {
		end := bytes.IndexByte(rest, '\n')
		if end >= MaxStateLine {
			return fmt.Errorf("line %d has %d bytes; the limit is %d", number, end+1, MaxStateLine)
		}
		text, second, found := strings.Cut(string(rest[:end]), stateSeparator)
		if !found {
			return fmt.Errorf("line %d: expected <id>%s…, not %.80q", number, stateSeparator, text)
		}
		id, err := ParseID(text)
		if err == nil {
			err = take(id, second)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", number, err)
		}
		rest = rest[end+1:]
	}
	return nil
}

func validPosition(s string) bool {
	for i := 0; i < len(s); i++ {
		c := s[i]
		if (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && strings.IndexByte("/._:-", c) < 0 {
			return false
		}
	}
	return len(s) >= 1 && len(s) <= 128
}

// ProducerState summarises a producer's state file.
type ProducerState struct {
	Highest uint64 // highest counter attempted; 0 if none
	Acked   Ranges // counters of the acked messages
	Open    []ID   // messages attempted but not acked, in ascending order
}

// ReplayProducer summarises the state file of producer n. The second argument lists the
// message numbers that the producer may send; nil means all. If such a producer cannot have
// written a line, the error has the line number.
func ReplayProducer(n int, only Ranges, lines []ProducerLine) (ProducerState, error) {
	var s ProducerState
	for i, l := range lines {
		if err := s.add(n, only, l); err != nil {
			return ProducerState{}, fmt.Errorf("line %d: %w", i+1, err)
		}
	}
	return s, nil
}

func (s *ProducerState) add(n int, only Ranges, l ProducerLine) error {
	c := l.ID.Counter
	next, some := only.following(s.Highest)
	if !some {
		next = s.Highest + 1 // all listed messages were sent, so the next one must be the end-of-run marker
	}
	at, open := slices.BinarySearchFunc(s.Open, l.ID, ID.Compare)
	switch {
	case l.ID.Producer != n:
		return fmt.Errorf("%s does not belong in the state file of producer-%d", l.ID, n)
	case c > s.Highest && c <= next && !l.Ack:
		s.Highest = c
		s.Open = append(s.Open, l.ID)
	case open && l.Ack:
		s.Open = slices.Delete(s.Open, at, at+1)
		s.Acked.Add(c)
	case open: // a retry
	case c > s.Highest && l.Ack:
		return fmt.Errorf("message %s is recorded as acknowledged, but was never attempted", l.ID)
	case c > s.Highest:
		return fmt.Errorf("send attempt of %s is out of sequence: the previous message number was %d", l.ID, s.Highest)
	case l.Ack:
		return fmt.Errorf("second ack of %s", l.ID)
	default:
		return fmt.Errorf("a send of %s is recorded after the message was already acknowledged", l.ID)
	}
	return nil
}

// Ranges is a set of counters, stored as inclusive [first, last] ranges. The ranges are in
// ascending order and are neither overlapping nor adjacent.
type Ranges [][2]uint64

// Add adds c to the set, and reports whether c was new.
func (r *Ranges) Add(c uint64) bool {
	i, found := r.find(c)
	if found {
		return false
	}
	joinsLeft := i > 0 && (*r)[i-1][1] == c-1
	joinsRight := i < len(*r) && (*r)[i][0] == c+1
	switch {
	case joinsLeft && joinsRight:
		(*r)[i-1][1] = (*r)[i][1]
		*r = slices.Delete(*r, i, i+1)
	case joinsLeft:
		(*r)[i-1][1] = c
	case joinsRight:
		(*r)[i][0] = c
	default:
		*r = slices.Insert(*r, i, [2]uint64{c, c})
	}
	return true
}

// Has reports whether c is in the set.
func (r Ranges) Has(c uint64) bool {
	_, found := r.find(c)
	return found
}

// find returns the index of the range that contains c, and true. If there is none, it
// returns the index of the first range above c, and false.
func (r Ranges) find(c uint64) (int, bool) {
	return slices.BinarySearchFunc(r, c, func(x [2]uint64, c uint64) int {
		switch {
		case x[1] < c:
			return -1
		case x[0] > c:
			return 1
		}
		return 0
	})
}
