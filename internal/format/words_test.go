package format

import (
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func FuzzWords(f *testing.F) {
	f.Add("a=b", `it's \ "so"`)
	f.Add("", "' --set ")
	f.Fuzz(func(t *testing.T, a, b string) {
		Words(a) // must not panic on any input
		if !utf8.ValidString(a) || !utf8.ValidString(b) || strings.ContainsFunc(a+b, func(r rune) bool { return !unicode.IsPrint(r) }) {
			return
		}
		if got := Words(Quoted(a) + " " + Quoted(b)); !slices.Equal(got, []string{a, b}) {
			t.Errorf("%q and %q are read as %q", a, b, got)
		}
	})
}
