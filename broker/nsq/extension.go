package nsq

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"unicode"
	"unicode/utf8"

	"pestle/broker/internal/keyvalue"
)

// This file implements message keys and headers in the wire format of youzan/nsq. PUB_EXT
// publishes them, and a consumer that sets extend_support in IDENTIFY receives them:
//
//	PUB_EXT topic [partition] \n · size, 4 bytes · header length, 2 bytes · JSON object · body
//	message   timestamp · attempts · ID · version, 1 byte · [header length, 2 bytes · JSON object] · body

// Header is one header of a message.
type Header struct{ Name, Value []byte }

// Extension is what a publish may carry in addition to its bodies.
type Extension struct {
	Key            []byte // nil if the messages have no key; an empty key is a key
	Headers        []Header
	IdempotencyKey string // a publish that repeats a recent key stores nothing; "" for none
	// AgeMS marks a retry, which must not be stored if its idempotency key may have been forgotten. It is
	// the time since the first attempt was sent, and 0 for any other publish.
	AgeMS int64
}

// Limits of an Extension. Sizes are in bytes.
const (
	MaxKey            = 1024
	MaxIdempotencyKey = 255
	MaxHeaders        = 64
	MaxHeaderName     = 255
	MaxHeaderBytes    = 8 << 10 // all names and values of a message together
)

// The names in the JSON object that are not headers.
const (
	KeyField            = "##key"
	IdempotencyKeyField = "##idempotency_key"
	AgeField            = "##age_ms"
)

// DelayField is the name in the JSON object that holds a delay in milliseconds. A client with
// CapDelay sends it as a Header.
const DelayField = "##delay_ms"

// TTLHeader is the name of the header that makes a message expire. Its value is a duration
// such as "30s".
const TTLHeader = "##ttl"

// The version byte of a message that is sent to a consumer with extend_support.
const (
	noExtension   = 0
	jsonExtension = 4
)

// maxJSONHeader is the largest JSON object whose length fits into two bytes.
const maxJSONHeader = 1<<16 - 1

// IsZero reports whether the extension adds nothing to a plain publish. It may be nil.
func (x *Extension) IsZero() bool {
	return x == nil || x.Key == nil && len(x.Headers) == 0 && x.IdempotencyKey == ""
}

// Check returns an HTTP error code and a message if the extension exceeds a limit, or
// cannot be represented in JSON. Otherwise it returns empty strings.
func (x *Extension) Check() (code, text string) {
	switch {
	case len(x.Key) > MaxKey:
		return "INVALID_KEY", fmt.Sprintf("the key has %d bytes; the limit is %d", len(x.Key), MaxKey)
	case !utf8.Valid(x.Key):
		return "INVALID_KEY", "the key is not valid UTF-8; encode a binary key, for example in hex"
	case len(x.IdempotencyKey) > MaxIdempotencyKey:
		return "INVALID_IDEMPOTENCY_KEY", fmt.Sprintf("the idempotency key has %d bytes; the limit is %d", len(x.IdempotencyKey), MaxIdempotencyKey)
	}
	if err := checkHeaders(x.Headers); err != nil {
		return "INVALID_HEADER", err.Error()
	}
	return "", ""
}

func checkHeaders(list []Header) error {
	if len(list) > MaxHeaders {
		return fmt.Errorf("the message has more than %d headers", MaxHeaders)
	}
	size := 0
	for i, h := range list {
		switch {
		case len(h.Name) == 0 || len(h.Name) > MaxHeaderName:
			return fmt.Errorf("the name of header %d has %d bytes; it must have 1 to %d", i+1, len(h.Name), MaxHeaderName)
		case !utf8.Valid(h.Name) || bytes.ContainsFunc(h.Name, unicode.IsControl) || bytes.ContainsRune(h.Name, ':'):
			return fmt.Errorf("header name %q must be UTF-8 without colons and control characters", h.Name)
		case string(h.Name) == KeyField || string(h.Name) == IdempotencyKeyField || string(h.Name) == AgeField:
			return fmt.Errorf("header name %q is reserved", h.Name)
		case string(h.Name) == TTLHeader && !isLifetime(h.Value):
			return fmt.Errorf("the time to live must be a positive duration such as 30s or 2h, not %.40q", h.Value)
		case !utf8.Valid(h.Value):
			return fmt.Errorf("the value of header %q is not valid UTF-8; encode binary data, for example in base64", h.Name)
		}
		for _, earlier := range list[:i] {
			if bytes.Equal(earlier.Name, h.Name) {
				return fmt.Errorf("header %q is given twice", h.Name)
			}
		}
		size += len(h.Name) + len(h.Value)
	}
	if size > MaxHeaderBytes {
		return fmt.Errorf("the headers have %d bytes; the limit is %d", size, MaxHeaderBytes)
	}
	return nil
}

// TTL returns the time to live in the header TTLHeader, in ns, or 0 if there is none.
func (x *Extension) TTL() (ns int64) {
	for _, h := range x.Headers {
		if string(h.Name) == TTLHeader {
			ns, _ = keyvalue.ParseDuration(string(h.Value)) // 0 if it is invalid
		}
	}
	return ns
}

func isLifetime(text []byte) bool {
	ttl, valid := keyvalue.ParseDuration(string(text))
	return valid && ttl > 0
}

// ParseExtension parses and checks the JSON object of a PUB_EXT. Empty input is an empty
// object. A number or a boolean becomes the text with which it is written.
func ParseExtension(in []byte) (*Extension, error) {
	x, _, err := parseExtension(in, false)
	return x, err
}

// parseExtension is ParseExtension that can also take DelayField out of the headers.
func parseExtension(in []byte, withDelay bool) (x *Extension, delayMS int64, err error) {
	if x, err = decodeExtension(in); err == nil && withDelay {
		delayMS, err = x.takeDelay()
	}
	if err != nil {
		return nil, 0, err
	}
	if _, text := x.Check(); text != "" {
		return nil, 0, errors.New(text)
	}
	return x, delayMS, nil
}

func (x *Extension) takeDelay() (ms int64, err error) {
	isDelay := func(h Header) bool { return string(h.Name) == DelayField }
	i := slices.IndexFunc(x.Headers, isDelay)
	if i < 0 {
		return 0, nil
	}
	ms, refused := numberUpTo(DelayField, x.Headers[i].Value, MaxDelayMS)
	if refused != nil {
		return 0, errors.New(refused.text)
	}
	if x.Headers = slices.Delete(x.Headers, i, i+1); slices.ContainsFunc(x.Headers, isDelay) {
		return 0, fmt.Errorf("%s is given twice", DelayField)
	}
	return ms, nil
}

func decodeExtension(in []byte) (*Extension, error) {
	x := &Extension{}
	if len(in) == 0 {
		return x, nil
	}
	if !utf8.Valid(in) {
		return nil, errors.New("the JSON header is not valid UTF-8")
	}
	rest, isObject := bytes.CutPrefix(bytes.TrimSpace(in), []byte("{"))
	if !isObject || !json.Valid(in) {
		return nil, errors.New("the JSON header is not one JSON object")
	}
	if err := keyvalue.CheckSurrogates(in); err != nil {
		return nil, err
	}
	for {
		name, more := nextScalar(&rest)
		if !more {
			return x, nil
		}
		value, isScalar := nextScalar(&rest)
		if !isScalar {
			return nil, fmt.Errorf("the value of %.64q must be a string, a number or a boolean", name)
		}
		if err := x.set(name, value); err != nil {
			return nil, err
		}
	}
}

// nextScalar consumes the next token inside a valid JSON object, if it is a string, a number or a
// boolean. A json.Decoder would take a tenth of the CPU time of an idempotent publish.
func nextScalar(rest *[]byte) (text string, ok bool) {
	const separators = " \t\r\n:,"
	in := bytes.TrimLeft(*rest, separators)
	switch in[0] {
	case '{', '[', '}', 'n':
		return "", false
	case '"':
	default:
		end := bytes.IndexAny(in, separators+"}")
		*rest = in[end:]
		return string(in[:end]), true
	}
	end, escaped := 1, false
	for ; in[end] != '"'; end++ {
		if in[end] == '\\' {
			end, escaped = end+1, true
		}
	}
	if *rest = in[end+1:]; !escaped {
		return string(in[1:end]), true
	}
	var decoded string
	ok = json.Unmarshal(in[:end+1], &decoded) == nil
	return decoded, ok
}

// set stores one member of the JSON object.
func (x *Extension) set(name, value string) error {
	switch {
	case name == KeyField && x.Key != nil, name == IdempotencyKeyField && x.IdempotencyKey != "", name == AgeField && x.AgeMS != 0:
		return fmt.Errorf("%s is given twice", name)
	case name == KeyField:
		x.Key = append([]byte{}, value...)
	case name == IdempotencyKeyField && value == "":
		return fmt.Errorf("%s is empty", name)
	case name == IdempotencyKeyField:
		x.IdempotencyKey = value
	case name == AgeField:
		ms, refused := numberUpTo(AgeField, []byte(value), MaxDelayMS)
		if refused != nil {
			return errors.New(refused.text)
		}
		x.AgeMS = max(ms, 1)
	default:
		x.Headers = append(x.Headers, Header{[]byte(name), []byte(value)})
	}
	return nil
}

// AppendJSON appends the extension's JSON object to dst. An extension that passes Check
// always fits into a frame. Of a larger one, the headers that do not fit are left out.
func (x *Extension) AppendJSON(dst []byte) []byte {
	start := len(dst)
	dst = append(dst, '{')
	add := func(name, value []byte) {
		before := len(dst)
		if before > start+1 {
			dst = append(dst, ',')
		}
		dst, _ = jsontext.AppendQuote(dst, name) // it fails only for invalid UTF-8, which it replaces
		dst, _ = jsontext.AppendQuote(append(dst, ':'), value)
		if len(dst)-start >= maxJSONHeader {
			dst = dst[:before]
		}
	}
	if x.Key != nil {
		add([]byte(KeyField), x.Key)
	}
	if x.IdempotencyKey != "" {
		add([]byte(IdempotencyKeyField), []byte(x.IdempotencyKey))
	}
	if x.AgeMS != 0 {
		add([]byte(AgeField), strconv.AppendInt(nil, x.AgeMS, 10))
	}
	for _, h := range x.Headers {
		add(h.Name, h.Value)
	}
	return append(dst, '}')
}

// AppendExtended appends the body of a message frame for a consumer with extend_support.
func AppendExtended(dst []byte, x *Extension, body []byte) []byte {
	if x.IsZero() {
		return append(append(dst, noExtension), body...)
	}
	dst = append(dst, jsonExtension, 0, 0)
	start := len(dst)
	dst = x.AppendJSON(dst)
	binary.BigEndian.PutUint16(dst[start-2:], uint16(len(dst)-start))
	return append(dst, body...)
}

// splitExtended is the inverse of AppendExtended. It does not check the limits, because the
// broker adds headers to dead letters.
func splitExtended(in []byte) (x *Extension, body []byte, err error) {
	switch {
	case len(in) == 0:
		return nil, nil, io.ErrUnexpectedEOF
	case in[0] == noExtension:
		return &Extension{}, in[1:], nil
	case in[0] != jsonExtension:
		return nil, nil, fmt.Errorf("extension version %d is unknown", in[0])
	}
	object, body, err := splitJSONHeader(in[1:])
	if err == nil {
		x, err = decodeExtension(object)
	}
	return x, body, err
}

// splitJSONHeader splits the input into its length-prefixed JSON object and the rest.
func splitJSONHeader(in []byte) (object, body []byte, err error) {
	if len(in) < 2 || len(in)-2 < int(binary.BigEndian.Uint16(in)) {
		return nil, nil, errors.New("the message ends within its JSON header")
	}
	end := 2 + int(binary.BigEndian.Uint16(in))
	return in[2:end], in[end:], nil
}

// parsePubExt parses a PUB_EXT. It returns the number of bytes consumed from rest, or 0 if
// the body is incomplete.
func (s *Session) parsePubExt(params [][]byte, rest []byte) (Command, int, *refusal) {
	c, n, refused := s.parsePub("PUB_EXT", params, rest)
	if n == 0 {
		return c, 0, refused
	}
	if len(params) > 1 {
		partition, ok := number(params[1])
		if !ok || partition >= 1<<31 {
			return c, 0, refuse(CodeInvalid, "PUB_EXT partition %.64q is not a partition number", params[1])
		}
		c.Partition = new(int)
		*c.Partition = int(partition)
	}
	object, body, err := splitJSONHeader(c.Bodies[0])
	if err == nil {
		c.Extension, c.DeferMS, err = parseExtension(object, s.can(CapDelay))
	}
	switch {
	case err != nil:
		return c, 0, refuse(CodeBadJSONHeader, "PUB_EXT %v", err)
	case len(body) == 0:
		return c, 0, refuse(CodeBadMessage, "PUB_EXT message has no body after its JSON header")
	}
	c.Bodies[0] = body
	return c, n, nil
}
