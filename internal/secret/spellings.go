package secret

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// spellings returns a secret as it is written in plain text, strings, URLs, HTML and shell commands.
func spellings(secret string) []string {
	inGo := insideQuotes(strconv.Quote(secret))
	inASCII := escapeNonASCII(inGo)
	inHTML := html.EscapeString(secret)
	list := []string{
		secret, inGo, inASCII, strings.ReplaceAll(inASCII, "/", `\/`), inJSON(secret), inJSON(inJSON(secret)), insideQuotes(strconv.Quote(inGo)),
		url.QueryEscape(secret), url.PathEscape(secret), strings.ReplaceAll(url.QueryEscape(secret), "+", "%20"),
		strings.NewReplacer("+", "%20", "%2F", "/").Replace(url.QueryEscape(secret)), // as Python does
		strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(secret),
		inHTML,
	}
	for _, apostrophe := range []string{`''`, `\'`, `'\''`} {
		list = append(list, strings.ReplaceAll(secret, "'", apostrophe))
	}
	for _, apostrophe := range []string{"'", "&#39;", "&#039;", "&#x27;", "&apos;"} {
		list = append(list, strings.NewReplacer("&#34;", "&quot;", "&#39;", apostrophe).Replace(inHTML))
	}
	if plain, _ := url.PathUnescape(secret); len(plain) >= minDistinctive { // empty if it is not escaped properly
		list = append(list, plain)
	}
	if IsDistinctive(secret) {
		list = append(list, inBase64(secret)...)
	}
	return list
}

func insideQuotes(literal string) string { return literal[1 : len(literal)-1] }

func inJSON(text string) string {
	literal, _ := json.Marshal(text) // a string always encodes
	return insideQuotes(string(literal))
}

// escapeNonASCII writes each character outside ASCII as the JSON of Python and PHP does.
func escapeNonASCII(text string) string {
	var out strings.Builder
	for _, unit := range utf16.Encode([]rune(text)) {
		if unit < utf8.RuneSelf {
			out.WriteByte(byte(unit))
		} else {
			fmt.Fprintf(&out, `\u%04x`, unit)
		}
	}
	return out.String()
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
