package secret

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"unicode/utf16"
	"unicode/utf8"
)

// This file knows how programs encode a secret when they print it.

// spellings returns a secret as it is most often written: plainly, in JSON and in a URL.
func spellings(secret string) []string {
	inJSON, _ := json.Marshal(secret) // a string always encodes
	return []string{secret, string(inJSON[1 : len(inJSON)-1]), url.QueryEscape(secret), url.PathEscape(secret)}
}

// inBase64 returns the characters that depend only on a secret, for each of its three alignments
// in a longer text, such as the user and password of HTTP's basic authentication.
func inBase64(secret string) (list []string) {
	for before := range 3 {
		encoded := base64.RawStdEncoding.EncodeToString(append(make([]byte, before), secret...))
		list = append(list, encoded[(8*before+5)/6:8*(before+len(secret))/6])
	}
	return list
}

// escapedSecret finds a secret however its punctuation is escaped. Each language escapes other
// characters, and a log may escape a text that is escaped already, so no list could be complete.
type escapedSecret struct {
	anchor  string // the longest part that nothing escapes
	pattern func() *regexp.Regexp
}

// longestEscaped bounds the size of a pattern. A longer secret is found by its spellings.
const longestEscaped = 1024

var neverEscaped = regexp.MustCompile(`[A-Za-z0-9]+`)

// newEscapedSecret reports false if the secret needs no pattern.
func newEscapedSecret(secret string) (e escapedSecret, needed bool) {
	for _, part := range neverEscaped.FindAllString(secret, -1) {
		if len(part) > len(e.anchor) {
			e.anchor = part
		}
	}
	e.pattern = sync.OnceValue(func() *regexp.Regexp {
		var pattern strings.Builder
		for _, c := range secret {
			pattern.WriteString(escapesOf(c))
		}
		return regexp.MustCompile(pattern.String())
	})
	return e, e.anchor != secret && len(secret) <= longestEscaped
}

func (e escapedSecret) find(text string) (found []span) {
	if !strings.Contains(text, e.anchor) {
		return nil
	}
	for _, at := range e.pattern().FindAllStringIndex(text, -1) {
		found = append(found, span{at[0], at[1]})
	}
	return found
}

// furtherEscapes has the patterns of the escapes that are not made from a character's number.
var furtherEscapes = map[rune]string{
	' ': `\+|%2[Bb]`, '\t': `\\+t`, '\'': `'\\+''|'"'"'|''|&apos;`, '"': `""|&quot;`, '&': `&amp;`, '<': `&lt;`, '>': `&gt;`,
	'\\': `\\+`, '$': `\$\$`,
}

// escapesOf returns a pattern for a character in a string literal, a URL, HTML or a shell command.
func escapesOf(c rune) string {
	if neverEscaped.MatchString(string(c)) {
		return string(c)
	}
	var inBytes, inUnits string
	for _, b := range utf8.AppendRune(nil, c) {
		inBytes += fmt.Sprintf(`(?:%%(?:25)*%02x|\\+x%02[1]x|\\+%03[1]o)`, b)
	}
	for _, unit := range utf16.AppendRune(nil, c) {
		inUnits += fmt.Sprintf(`\\+u%04x`, unit)
	}
	forms := fmt.Sprintf(`(?i:%s|%s|&#0*%d;|&#x0*%[3]x;)`, inBytes, inUnits, c)
	if further, has := furtherEscapes[c]; has {
		forms += "|" + further
	}
	forms = strings.ReplaceAll(forms, "&", `(?:&|\\+u0026)`) // as JSON may write an entity of HTML
	return `(?:` + forms + `|\\*` + regexp.QuoteMeta(string(c)) + `)`
}
