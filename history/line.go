package history

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"fmt"
	"math"
	"strconv"
	"unicode/utf8"
)

// MaxLine is the maximum length of a line in bytes, including its newline. Readers reject a
// longer line without buffering all of it.
const MaxLine = 16 << 10

// maxText is the maximum number of bytes of Event.Text that a line keeps. Text is only
// informational, and it is the only field whose length other programs control.
const maxText = 1 << 10

// AppendLine appends the JSON line for e, including its newline, to dst. Keys follow the
// order of Event's fields. Zero values are omitted, except for seq, t, src and ev. Invalid
// UTF-8 becomes U+FFFD, and Text is truncated to 1 KiB.
func AppendLine(dst []byte, e Event) []byte {
	dst = strconv.AppendUint(append(dst, `{"seq":`...), e.Seq, 10)
	dst = strconv.AppendInt(append(dst, `,"t":`...), e.T, 10)
	dst = appendString(append(dst, `,"src":`...), e.Src)
	dst = appendString(append(dst, `,"ev":`...), string(e.Ev))
	dst = appendText(dst, `,"id":`, e.ID)
	dst = appendNumber(dst, `,"try":`, e.Try)
	dst = appendText(dst, `,"topic":`, e.Topic)
	dst = appendText(dst, `,"channel":`, e.Channel)
	dst = appendText(dst, `,"consumer":`, e.Consumer)
	dst = appendText(dst, `,"pos":`, e.Pos)
	dst = appendNumber(dst, `,"attempts":`, e.Attempts)
	dst = appendNumber(dst, `,"size":`, e.Size)
	dst = appendText(dst, `,"sum":`, e.Sum)
	dst = appendNumber(dst, `,"defer":`, e.Defer)
	dst = appendNumber(dst, `,"batch":`, e.Batch)
	dst = appendNumber(dst, `,"held":`, e.Held)
	dst = appendNumber(dst, `,"late":`, e.Late)
	dst = appendNumber(dst, `,"missed":`, e.Missed)
	dst = appendText(dst, `,"what":`, e.What)
	dst = appendText(dst, `,"target":`, e.Target)
	dst = appendText(dst, `,"peer":`, e.Peer)
	dst = appendText(dst, `,"edge":`, e.Edge)
	dst = appendNumber(dst, `,"ref":`, e.Ref)
	dst = appendText(dst, `,"text":`, cut(e.Text))
	return append(dst, "}\n"...)
}

func cut(s string) string {
	if len(s) <= maxText {
		return s
	}
	end := maxText
	for end > maxText-utf8.UTFMax && !utf8.RuneStart(s[end]) {
		end--
	}
	return s[:end]
}

func appendText(dst []byte, key, s string) []byte {
	if s == "" {
		return dst
	}
	return appendString(append(dst, key...), s)
}

func appendNumber[N int | int64](dst []byte, key string, n N) []byte {
	if n == 0 {
		return dst
	}
	return strconv.AppendInt(append(dst, key...), int64(n), 10)
}

func appendString(dst []byte, s string) []byte {
	dst, _ = jsontext.AppendQuote(dst, s) // the only error says that it has replaced invalid UTF-8
	return dst
}

// ParseLine reads one line, with or without its newline. It accepts any JSON
// spelling of an event: keys in any order, white space, escapes, null for an absent
// field, and whole numbers such as 1.0 or 1e9. Keys that start with "x-" are ignored.
// An unknown or repeated key, a value of another type, an unknown ev, a negative
// number and a missing seq, t, src or ev are errors that name the key. A fail or
// unknown line without a cause gets one from its text.
func ParseLine(line []byte) (Event, error) {
	o, err := read(line)
	o.event.completeOld()
	return o.event, err
}

// completeOld fills in the fields that the lines of earlier releases lack.
func (e *Event) completeOld() {
	e.CompleteCause()
	e.completeClass()
}

// object is the general parser for one line: a flat JSON object of strings and integers.
// encoding/json is not used because it accepts duplicate keys, ignores their case, and
// takes more time than the checker itself.
type object struct {
	line   []byte
	rest   []byte // Unread remainder of the line.
	event  Event
	seen   uint32 // Bit set of the keys that had a value.
	null   uint32 // Bit set of the keys that were null.
	values []span // Locations of the values that vary between lines, in order.
}

// span is the byte range of a value in the line, excluding quotes.
type span struct {
	key      uint32 // Bit of the value's key.
	from, to int
}

func read(line []byte) (object, error) {
	if len(line) > MaxLine {
		return object{}, fmt.Errorf("the line has %d bytes; the limit is %d", len(line), MaxLine)
	}
	o := object{line: line, rest: line}
	if err := o.read(); err != nil {
		return object{}, err
	}
	return o, o.complete()
}

// keys are the line's keys in the order of Event's fields.
const keys = "seq t src ev id try topic channel consumer pos attempts size sum defer batch held late missed what target peer edge ref text"

// kinds lists the values of "ev" for error messages.
const kinds = "attempt, ack, fail, unknown, consume, finish, requeue, touch, phase, fault, note"

// One bit per JSON key of a history line. The order matters: first the numbers that vary
// between lines, then the strings that vary, then all other keys.
const (
	bitSeq = 1 << iota
	bitT
	bitTry
	bitAttempts
	bitSize
	bitDefer
	bitBatch
	bitHeld
	bitLate
	bitMissed
	bitID
	bitPos
	bitSum
	bitText
	bitSrc
	bitEv
	bitOther
)

func (o *object) read() error {
	if !o.take('{') {
		if len(o.rest) > 0 && o.rest[0] == '[' {
			return fmt.Errorf("not a JSON object: %s starts an array; write one object per line, without brackets or commas between them", excerpt(o.rest))
		}
		return fmt.Errorf("not a JSON object: %s; write one JSON object per line", excerpt(o.rest))
	}
	for first := true; !o.take('}'); first = false {
		if !first && !o.take(',') {
			return fmt.Errorf("expected , or } before %s", excerpt(o.rest))
		}
		if !first && o.take('}') {
			return fmt.Errorf("trailing comma before the closing }; remove it")
		}
		key, err := o.token()
		if err != nil {
			return fmt.Errorf("key: %w", err)
		}
		if !o.take(':') {
			return fmt.Errorf("key %.40q: expected : before %s", key, excerpt(o.rest))
		}
		if err := o.value(key); err != nil {
			return fmt.Errorf("key %.40q: %w", key, err)
		}
	}
	if o.space(); len(o.rest) > 0 {
		return fmt.Errorf("unexpected text after the object: %s; write one object per line, without a comma after it", excerpt(o.rest))
	}
	return nil
}

func (o *object) complete() error {
	e := &o.event
	switch {
	case o.seen&bitSeq == 0:
		return fmt.Errorf(`key "seq" is missing; number the lines of each src from 1`)
	case o.seen&bitT == 0:
		return fmt.Errorf(`key "t" is missing; write the time in nanoseconds`)
	case o.seen&bitSrc == 0:
		return fmt.Errorf(`key "src" is missing; write the name of the process that recorded the event`)
	case o.seen&bitEv == 0:
		return fmt.Errorf(`key "ev" is missing; write one of %s`, kinds)
	case e.Seq == 0:
		return fmt.Errorf(`key "seq": 0, but lines are counted from 1`)
	case e.Src == "":
		return fmt.Errorf(`key "src": empty; write the name of the process that recorded the event`)
	}
	switch e.Ev {
	case Attempt, Ack, Fail, Unknown, Consume, Finish, Requeue, Touch, Phase, Fault, Note:
		return nil
	}
	return fmt.Errorf(`key "ev": unknown event %.40q; write one of %s`, e.Ev, kinds)
}

func (o *object) value(key []byte) (err error) {
	bit, text, count := o.field(key)
	switch {
	case bit == 0 && bytes.HasPrefix(key, []byte("x-")):
		return o.skip()
	case bit == 0:
		return fmt.Errorf(`unknown; the valid keys are %s; start a custom key with "x-" to have it ignored`, keys)
	case (o.seen|o.null)&bit != 0:
		return fmt.Errorf("given twice")
	}
	if o.takeLiteral("null") {
		o.null |= bit
		return nil
	}
	o.seen |= bit
	from := len(o.line) - len(o.rest)
	e := &o.event
	var n uint64
	switch {
	case text != nil:
		var token []byte
		token, err = o.token()
		*text = string(token)
	case count != nil:
		n, err = o.number(math.MaxInt32)
		*count = int(n)
	case bit == bitSeq:
		e.Seq, err = o.number(math.MaxUint64)
	case bit == bitDefer:
		n, err = o.number(math.MaxInt64)
		e.Defer = int64(n)
	case bit == bitLate:
		n, err = o.number(math.MaxInt64)
		e.Late = int64(n)
	default:
		n, err = o.number(math.MaxInt64)
		e.T = int64(n)
	}
	if to := len(o.line) - len(o.rest); err == nil && bit < bitID {
		o.values = append(o.values, span{bit, from, to})
	} else if err == nil && bit < bitSrc {
		o.values = append(o.values, span{bit, from + 1, to - 1})
	}
	return err
}

// field returns the key's bit and, for a string or int field, a pointer to that field of
// the event. The bit is 0 for an unknown key.
func (o *object) field(key []byte) (bit uint32, text *string, count *int) {
	e := &o.event
	switch string(key) {
	case "seq":
		return bitSeq, nil, nil
	case "t":
		return bitT, nil, nil
	case "src":
		return bitSrc, &e.Src, nil
	case "ev":
		return bitEv, (*string)(&e.Ev), nil
	case "id":
		return bitID, &e.ID, nil
	case "try":
		return bitTry, nil, &e.Try
	case "topic":
		return bitOther, &e.Topic, nil
	case "channel":
		return bitOther << 1, &e.Channel, nil
	case "consumer":
		return bitOther << 2, &e.Consumer, nil
	case "pos":
		return bitPos, &e.Pos, nil
	case "attempts":
		return bitAttempts, nil, &e.Attempts
	case "size":
		return bitSize, nil, &e.Size
	case "sum":
		return bitSum, &e.Sum, nil
	case "defer":
		return bitDefer, nil, nil
	case "batch":
		return bitBatch, nil, &e.Batch
	case "held":
		return bitHeld, nil, &e.Held
	case "late":
		return bitLate, nil, nil
	case "missed":
		return bitMissed, nil, &e.Missed
	case "what":
		return bitOther << 3, &e.What, nil
	case "target":
		return bitOther << 4, &e.Target, nil
	case "peer":
		return bitOther << 5, &e.Peer, nil
	case "edge":
		return bitOther << 6, &e.Edge, nil
	case "ref":
		return bitOther << 7, nil, &e.Ref
	case "text":
		return bitText, &e.Text, nil
	}
	return 0, nil, nil
}

// token reads a JSON string. The result may alias the line's memory.
func (o *object) token() ([]byte, error) {
	o.space()
	if len(o.rest) == 0 || o.rest[0] != '"' {
		return nil, fmt.Errorf("must be a string, not %s; strings need double quotes", excerpt(o.rest))
	}
	plain := true
	for i := 1; i < len(o.rest); i++ {
		switch c := o.rest[i]; {
		case c == '"':
			token := o.rest[:i+1]
			o.rest = o.rest[i+1:]
			if plain {
				return token[1:i], nil
			}
			if !utf8.Valid(token) {
				return nil, fmt.Errorf("string %s is not UTF-8; save the file as UTF-8", excerpt(token))
			}
			if at := bytes.IndexFunc(token, func(r rune) bool { return r < ' ' }); at >= 0 {
				return nil, fmt.Errorf(`string %s contains a control character; write it as \u%04x`, excerpt(token), token[at])
			}
			var s string
			if err := json.Unmarshal(token, &s); err != nil {
				return nil, fmt.Errorf("string %s: %w", excerpt(token), err)
			}
			return []byte(s), nil
		case c == '\\':
			plain = false
			i++ // Skip the escaped character, which may be a quote.
		case c < 0x20 || c >= utf8.RuneSelf:
			plain = false
		}
	}
	return nil, fmt.Errorf("the string %s has no closing quote", excerpt(o.rest))
}

func (o *object) take(c byte) bool {
	o.space()
	if len(o.rest) == 0 || o.rest[0] != c {
		return false
	}
	o.rest = o.rest[1:]
	return true
}

func (o *object) space() {
	for len(o.rest) > 0 && (o.rest[0] == ' ' || o.rest[0] == '\t' || o.rest[0] == '\r' || o.rest[0] == '\n') {
		o.rest = o.rest[1:]
	}
}

// excerpt quotes the first 24 bytes of b for an error message.
func excerpt(b []byte) string {
	if len(b) == 0 {
		return "the end of the line"
	}
	if len(b) > 24 {
		return strconv.Quote(string(b[:24])) + "…"
	}
	return strconv.Quote(string(b))
}
