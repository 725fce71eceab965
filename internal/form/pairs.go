package form

import (
	"encoding/json"
	"regexp"
	"strings"
)

// JSON escapes a character beyond U+FFFF as a surrogate pair, such as \ud83d\ude00, and the
// YAML parser rejects each half. So the parser gets every pair with pairMark in place of its
// backslashes, which moves no column.

// pairMark is a private-use character that no key or value may contain.
const pairMark = '\U0010FFFC'

const (
	// An escaped backslash is matched too, so that its second character starts no pair.
	escapedPair = `\\\\|\\u[dD][89abAB][[:xdigit:]]{2}\\u[dD][c-fC-F][[:xdigit:]]{2}`
	markedPair  = `(?:` + string(pairMark) + `u[[:xdigit:]]{4}){2}`
)

func markPairs(text string) string {
	return regexp.MustCompile(escapedPair).ReplaceAllStringFunc(text, func(escape string) string {
		return strings.ReplaceAll(escape, `\u`, string(pairMark)+"u")
	})
}

// unmarkPairs undoes markPairs in the value of a scalar. Only double quotes have escapes.
func unmarkPairs(value string, isDoubleQuoted bool) string {
	if !strings.ContainsRune(value, pairMark) {
		return value
	}
	return regexp.MustCompile(markedPair).ReplaceAllStringFunc(value, func(marked string) string {
		pair := strings.ReplaceAll(marked, string(pairMark), `\`)
		if isDoubleQuoted {
			_ = json.Unmarshal([]byte(`"`+pair+`"`), &pair) // escapedPair admits only valid JSON.
		}
		return pair
	})
}
