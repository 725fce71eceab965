package keyvalue

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

// A string is refused exactly if package json would replace a part of it.
func FuzzCheckSurrogates(f *testing.F) {
	for _, seed := range []string{`\ud83d`, `\ude00`, `\ud83d\uDE00`, `\\ud83d`, `\\\ud83d`, `\ud83d\ud83d\ude00`, `\ud83dx`, `\u00e9\n`, `\ud8`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		quoted, decoded := []byte(`"`+text+`"`), ""
		err := CheckSurrogates(quoted)
		if json.Unmarshal(quoted, &decoded) != nil || strings.ContainsRune(text, utf8.RuneError) || strings.Contains(strings.ToLower(text), "fffd") {
			return
		}
		if strings.ContainsRune(decoded, utf8.RuneError) != (err != nil) {
			t.Errorf("%s is decoded as %q, and the error is %v", quoted, decoded, err)
		}
	})
}
