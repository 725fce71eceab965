package workload

import (
	"bytes"
	"strconv"
	"strings"
)

// Input describes messages that an application under test can read. Such a message has no
// envelope: its body is text that contains its id. The zero value selects envelopes.
type Input struct {
	Template string `json:"template"`     // the body, with the placeholders {id}, {key} and {number}
	Keys     int    `json:"keys"`         // number of different keys, ≥ 1
	IDForm   string `json:"id,omitempty"` // form of the id: IDText, IDUUID or IDInteger
}

// Body returns the body of the message with the given id.
func (in Input) Body(id ID) []byte {
	return []byte(strings.NewReplacer("{id}", in.Text(id), "{key}", keyOf(id, in.Keys), "{number}", strconv.FormatUint(id.Counter, 10)).Replace(in.Template))
}

// isText reports whether a body has no control characters other than white space. An
// envelope always has one, so a damaged envelope is not taken for an Input.
func isText(body []byte) bool {
	return !bytes.ContainsFunc(body, func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' })
}
