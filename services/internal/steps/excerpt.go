package steps

import (
	"bytes"
	"encoding/binary"
	"regexp"
	"strings"
)

var (
	// valueStart matches where a message's values, headers or credentials may begin.
	valueStart = regexp.MustCompile(`(?i)['=?{(@]|\n[\w-]+: |://|[\w-]*(auth|hello|login|pass|pwd|secret|token|key|bearer|cookie|user\x00|plain)`)
	// plainWord matches a keyword, a name, or a path, of which it captures the first part.
	plainWord = regexp.MustCompile(`^(?:"?([A-Z_]{3,16}|[A-Za-z][a-z_.-]{2,23})"?[;,]?$|(/[a-z_-]{1,16})(?:/|$))`)
)

// excerpt returns the first few words of a message. Reports show it, so it leaves out all that
// looks like a value.
func excerpt(data []byte) string {
	const maxBytes, maxWords = 96, 3
	text := bytes.Clone(data[:min(len(data), maxBytes)])
	for i := 0; i+4 <= len(text); i++ {
		if int64(binary.BigEndian.Uint32(data[i:])) <= int64(len(data)-i) {
			text[i+3] = 0 // the end of a length, which may look like a character
		}
	}
	if at := valueStart.FindIndex(text); at != nil {
		text = text[:at[0]]
	}
	var words []string
	for token := range bytes.FieldsFuncSeq(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		if m := plainWord.FindSubmatch(token); m != nil && len(words) < maxWords {
			words = append(words, string(m[1])+string(m[2]))
		}
	}
	return strings.Join(words, " ")
}
