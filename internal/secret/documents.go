package secret

import (
	"bytes"
	"encoding/json"
	"html"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/document"
)

// This file redacts the texts within JSON and HTML.

var (
	jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	flagWord   = regexp.MustCompile(`^--?[\w.-]+$`)
	htmlPart   = regexp.MustCompile(`(?s)<style>.*?</style>|<script>.*?</script>|>[^<]+|\btitle="[^"]*`)
)

// JSON redacts the strings of a JSON text, and keeps every other byte.
func (r *Redactor) JSON(data []byte) []byte {
	return replaceStrings(data, func(previous, between, value string) string {
		if r.marksNext(previous, between, value) {
			return Hidden
		}
		return hideByForm(r.hider().inString(value))
	})
}

// JSON hides the secrets in the strings of a JSON text, and keeps every other byte.
func (h *Hider) JSON(data []byte) []byte {
	return replaceStrings(data, func(_, _, value string) string { return h.inString(value) })
}

// isCode matches one word, which may have hyphens, underscores or dots after its first character.
var isCode = regexp.MustCompile(`^\w[\w.-]*$`)

// inString hides the secrets in a JSON string. A single word may be a key or a code.
func (h *Hider) inString(value string) string {
	if isCode.MatchString(value) {
		return h.Own(value)
	}
	return h.Quoted(value)
}

// replaceStrings calls change with each string of a JSON text, the one before it, and what separates them.
func replaceStrings(data []byte, change func(previous, between, value string) string) []byte {
	var out bytes.Buffer
	previous, end := "", 0
	for _, at := range jsonString.FindAllIndex(data, -1) {
		literal, between := data[at[0]:at[1]], string(bytes.TrimSpace(data[end:at[0]]))
		out.Write(data[end:at[0]])
		end = at[1]
		var value string
		if json.Unmarshal(literal, &value) != nil {
			value = string(literal[1 : len(literal)-1])
		}
		redacted := change(previous, between, value)
		previous = value
		if redacted != value {
			literal, _ = document.Line(redacted) // a string always encodes
		}
		out.Write(literal)
	}
	out.Write(data[end:])
	return out.Bytes()
}

// marksNext reports whether a JSON string is the key or the flag of a secret that follows it.
func (r *Redactor) marksNext(previous, between, value string) bool {
	switch {
	case between == "," && slices.Contains(r.known, Known{Before: previous, Value: value}):
		return true
	case between == "," && flagWord.MatchString(previous):
		return isVariable(previous, value) && !syntax.MatchString(value)
	}
	return between == ":" && isVariable(previous, value)
}

// JSONLines redacts a file with one JSON value on each line.
func (r *Redactor) JSONLines(data []byte) []byte {
	var out bytes.Buffer
	for line := range bytes.Lines(data) {
		if text := string(line); mentionsWord(text) || r.hider().mayBeIn(text) {
			line = r.JSON(line)
		}
		out.Write(line)
	}
	return out.Bytes()
}

// HTML redacts the text and the tooltips of a report. It leaves the style sheet and the script
// alone, because the page's security policy holds their hashes.
func (r *Redactor) HTML(page []byte) []byte {
	return htmlPart.ReplaceAllFunc(page, func(match []byte) []byte {
		for _, start := range []string{">", `title="`} {
			escaped, isText := strings.CutPrefix(string(match), start)
			if !isText {
				continue
			}
			text := html.UnescapeString(escaped)
			if redacted := r.Text(text); redacted != text {
				return []byte(start + html.EscapeString(redacted))
			}
		}
		return match
	})
}
