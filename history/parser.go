package history

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strings"
	"unicode/utf8"
)

// Parser is a fast parser for the lines of one stream. Most lines differ from an earlier
// line in only a few values, so it caches line templates (shapes) and parses only those
// values. The zero value is ready to use.
type Parser struct {
	shapes    []shape // Ring buffer of the most recent templates.
	known     int     // Number of templates ever added.
	lastMatch int     // Index of the template that matched last.

	id, pos string          // Last parsed message ID and position, cached because a finish event repeats those of the consume event.
	block   strings.Builder // Shared backing memory of recently parsed strings.
}

const (
	maxShapes = 32
	// blockSize is the number of bytes allocated at once for parsed strings. Retaining one
	// string keeps its whole block alive.
	blockSize = 1 << 10
)

// shape is a template for history lines that differ in only a few values. It describes the
// rest of the line after the leading "seq" and "t" keys.
type shape struct {
	start  string // Fixed text before the first variable value.
	values []value
	event  Event // Event with the fixed fields filled in.
	next   int   // Index of the template that last followed this one; it is tried first.
}

// value is a variable value in a line template.
type value struct {
	key   uint32 // Bit of the value's key.
	after string // Fixed text up to the next variable value or the end of the line.
}

// The fixed text before the values of seq and t.
const startSeq, startT = `{"seq":`, `,"t":`

// Parse is like ParseLine but stores the event in e. After an error, the contents of e are
// unspecified.
func (p *Parser) Parse(line []byte, e *Event) error {
	if p.known > 0 && len(line) <= MaxLine && p.parse(line, e) {
		e.completeOld()
		return nil
	}
	o, err := read(line)
	if err != nil {
		return err
	}
	*e = o.event
	e.completeOld()
	if s, ok := o.shape(); ok {
		if p.known < maxShapes {
			p.shapes = append(p.shapes, s)
		} else {
			p.shapes[p.known%maxShapes] = s
		}
		p.known++
	}
	return nil
}

// shape returns the template of a parsed line. ok is false unless the line starts with the
// keys "seq" and "t", spelled as AppendLine writes them.
func (o *object) shape() (s shape, ok bool) {
	if v := o.values; v[0].key != bitSeq || v[0].from != len(startSeq) || v[1].key != bitT || v[1].from-v[0].to != len(startT) {
		return shape{}, false
	}
	s.event = o.event
	told := o.values[1].to
	after := &s.start
	for _, v := range o.values[2:] {
		*after, told = string(o.line[told:v.from]), v.to
		s.values = append(s.values, value{key: v.key})
		after = &s.values[len(s.values)-1].after
	}
	*after = string(o.line[told:])
	return s, true
}

// parse is the fast path for a line that matches a cached template. It returns false if the
// line needs the general parser.
func (p *Parser) parse(line []byte, e *Event) bool {
	line, begins := cutPrefix(line, startSeq)
	seq, n := digits(line)
	line, goesOn := cutPrefix(line[n:], startT)
	t, m := digits(line)
	if !begins || !goesOn || seq == 0 || m == 0 {
		return false
	}
	last := &p.shapes[p.lastMatch]
	for i := range p.shapes {
		if i += last.next; i >= len(p.shapes) {
			i -= len(p.shapes)
		}
		if p.fits(&p.shapes[i], line[m:], e) {
			e.Seq, e.T = seq, int64(t)
			last.next, p.lastMatch = i, i
			return true
		}
	}
	return false
}

func (p *Parser) fits(s *shape, line []byte, e *Event) bool {
	line, ok := cutPrefix(line, s.start)
	if !ok {
		return false
	}
	*e = s.event
	for i := range s.values {
		v := &s.values[i]
		var n uint64
		var end int
		if v.key < bitID {
			if n, end = digits(line); end == 0 || n > math.MaxInt32 && v.key&(bitDefer|bitLate) == 0 {
				return false
			}
		} else {
			end = plainPrefixLen(line)
		}
		text := line[:end]
		if line, ok = cutPrefix(line[end:], v.after); !ok {
			return false
		}
		switch v.key {
		case bitTry:
			e.Try = int(n)
		case bitAttempts:
			e.Attempts = int(n)
		case bitSize:
			e.Size = int(n)
		case bitDefer:
			e.Defer = int64(n)
		case bitBatch:
			e.Batch = int(n)
		case bitHeld:
			e.Held = int(n)
		case bitLate:
			e.Late = int64(n)
		case bitMissed:
			e.Missed = int(n)
		case bitID:
			e.ID = p.reuseString(text, &p.id)
		case bitPos:
			e.Pos = p.reuseString(text, &p.pos)
		case bitSum:
			e.Sum = p.copyString(text)
		case bitText:
			e.Text = p.copyString(text)
		}
	}
	return len(line) == 0
}

// cutPrefix returns b without the prefix text, and reports whether b had that prefix.
func cutPrefix(b []byte, text string) (rest []byte, ok bool) {
	if len(b) < len(text) || string(b[:len(text)]) != text {
		return b, false
	}
	return b[len(text):], true
}

// digits parses the leading decimal number of b and returns it with its digit count. The
// count is 0 if the number starts with 0 or has over 18 digits; those need the general
// parser.
func digits(b []byte) (number uint64, count int) {
	for count < len(b) && b[count]-'0' <= 9 {
		number = 10*number + uint64(b[count]-'0')
		count++
	}
	if count == 0 || count > 18 || b[0] == '0' {
		return 0, 0
	}
	return number, count
}

// reuseString returns text as a string, reusing *last if it is equal and updating *last
// otherwise.
func (p *Parser) reuseString(text []byte, last *string) string {
	if string(text) != *last {
		*last = p.copyString(text)
	}
	return *last
}

// copyString copies text into the shared block and returns it as a string.
func (p *Parser) copyString(text []byte) string {
	if p.block.Cap()-p.block.Len() < len(text) {
		p.block.Reset()
		p.block.Grow(max(blockSize, len(text)))
	}
	from := p.block.Len()
	p.block.Write(text)
	return p.block.String()[from:]
}

// plainPrefixLen returns the number of bytes in b before the first quote, backslash, control
// character or non-ASCII byte. It tests eight bytes at a time, using the high bit of each
// byte as the match flag.
func plainPrefixLen(b []byte) int {
	const ones, highest = 0x0101010101010101, 0x8080808080808080
	n := 0
	for ; n+8 <= len(b); n += 8 {
		w := binary.LittleEndian.Uint64(b[n:])
		if ends := (w | (w - ones*' ') | (w ^ ones*'"' - ones) | (w ^ ones*'\\' - ones)) & highest; ends != 0 {
			return n + bits.TrailingZeros64(ends)/8
		}
	}
	for n < len(b) && b[n] >= ' ' && b[n] < utf8.RuneSelf && b[n] != '"' && b[n] != '\\' {
		n++
	}
	return n
}
