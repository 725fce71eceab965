//det:ring0

package form

import (
	"fmt"
	"strings"
)

// Has tells whether the file gives a key, by its full path: faults.3.kind.
func (v Values) Has(path string) bool {
	_, ok := v.of[path]
	return ok
}

// Text returns a text the file gives, or the key's default.
func (v Values) Text(path string) string {
	if got, ok := v.of[path]; ok {
		return got.text
	}
	return v.Keys.Must(Pattern(path)).Default
}

// List returns a list of texts the file gives, or another.
func (v Values) List(path string, byDefault []string) []string {
	if got, ok := v.of[path]; ok {
		return got.list
	}
	return byDefault
}

// Set returns the numbers the file gives for a OneOf.
func (v Values) Set(path string) []int64 { return v.of[path].set }

// Count returns how many items a List has, 0 when the file does not give it.
func (v Values) Count(path string) int { return v.of[path].count }

// Span returns a number or range the file gives, or the key's default.
func (v Values) Span(path string) Span { return v.SpanOf(path, v.Keys.Must(Pattern(path))) }

// SpanOf is Span for those who know the key.
func (v Values) SpanOf(path string, k Key) Span {
	if got, ok := v.of[path]; ok {
		return got.span
	}
	if k.Default == "" {
		return Span{}
	}
	parse, _ := Reader(k.Shape)
	s, ok := parse(k.Default)
	if !ok {
		panic("form: default of " + k.Path)
	}
	return s
}

// Number returns a number the file gives, or the key's default.
func (v Values) Number(path string) int64 { return v.Span(path).Lo }

// Lines returns the first and last line of a mapping in the file.
func (v Values) Lines(path string) Span { return v.of[path].span }

// Contradiction is the error for a value that does not go with others. It names
// the place of the key, or of the nearest mapping around it when the file leaves
// it out.
func (v Values) Contradiction(path, format string, args ...any) error {
	at := path
	for v.Where[at] == "" && at != "" {
		at = at[:max(0, strings.LastIndexByte(at, '.'))]
	}
	return fmt.Errorf("%s: %s %s", v.Where[at], path, fmt.Sprintf(format, args...))
}
