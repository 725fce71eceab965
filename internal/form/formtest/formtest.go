// Package formtest has test helpers that keep generated documentation in sync with a key
// table.
package formtest

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"pestle/internal/form"
)

// Fill returns text with want in place of the content between the begin and end markers of
// the named part.
func Fill(t *testing.T, text []byte, part string, want []byte) []byte {
	t.Helper()
	begin, end := []byte("<!-- "+part+": begin -->\n"), []byte("<!-- "+part+": end -->\n")
	before, rest, ok := bytes.Cut(text, begin)
	_, after, closed := bytes.Cut(rest, end)
	if !ok || !closed {
		t.Fatalf("no part between %q and %q", begin, end)
	}
	return bytes.Join([][]byte{before, begin, want, end, after}, nil)
}

// Same fails the test unless the file at path is up to date. The function want computes the
// expected contents from the current ones. If update is true, Same rewrites the file
// instead.
func Same(t *testing.T, update bool, path string, want func(old []byte) []byte) {
	t.Helper()
	old, err := os.ReadFile(path)
	if err != nil && !update {
		t.Fatal(err)
	}
	now := want(old)
	if bytes.Equal(old, now) {
		return
	}
	if !update {
		t.Fatalf("%s is out of date; run .ci/run fix", path)
	}
	if err := os.WriteFile(path, now, 0o644); err != nil {
		t.Fatal(err)
	}
}

// Tables renders a key table as Markdown: one table for the top level and one for each
// mapping.
func Tables(table form.Table) []byte {
	var b bytes.Buffer
	for _, m := range Mappings(table) {
		fmt.Fprintf(&b, "\n### %s\n", m.Title)
		WriteKeys(&b, m.Keys)
	}
	b.WriteByte('\n')
	return b.Bytes()
}

// Mapping is the top level of a file, or a mapping inside it.
type Mapping struct {
	Title string // in Markdown
	Keys  []form.Key
}

// Mappings returns the top level of a key table, followed by each of its mappings.
func Mappings(table form.Table) []Mapping {
	mapping := func(title, pattern string) Mapping {
		m := Mapping{Title: title}
		for _, name := range table.Children(pattern) {
			m.Keys = append(m.Keys, table.Must(form.Join(pattern, name)))
		}
		return m
	}
	all := []Mapping{mapping("Top level", "")}
	for _, k := range table {
		switch {
		case k.OrList && k.Shape == form.Map:
			all = append(all, mapping("`"+k.Path+"`", k.Path), mapping("`"+k.Path+"`: each item", k.Path+"[]"))
		case k.Shape == form.Map, k.Mapping != "", k.OrMap:
			all = append(all, mapping("`"+k.Path+"`", k.Path))
		case k.Shape == form.List, k.OrList:
			all = append(all, mapping("`"+k.Path+"`: each item", k.Path+"[]"))
		}
	}
	return all
}

// WriteKeys writes the Markdown table of some keys of one mapping.
func WriteKeys(b *bytes.Buffer, keys []form.Key) {
	b.WriteString("\n| key | value | default | meaning |\n|---|---|---|---|\n")
	for _, k := range keys {
		name := k.Path[strings.LastIndexByte(k.Path, '.')+1:]
		byDefault := ""
		switch {
		case k.Required:
			byDefault = "**required**"
		case k.Default != "":
			byDefault = "`" + k.Default + "`"
		}
		fmt.Fprintf(b, "| `%s` | %s | %s | %s |\n", name, Briefly(k), byDefault, strings.NewReplacer("<", "&lt;", "|", `\|`).Replace(k.About))
	}
}

// Briefly describes the values that k accepts in a few words, for a table in the docs.
func Briefly(k form.Key) string {
	if k.OrList && k.Shape == form.Number {
		return k.Bounds() + ", or list of mappings, see below"
	}
	switch k.Shape {
	case form.Map:
		if k.OrList {
			return fmt.Sprintf("mapping, or list of %d..%d mappings, see below", k.Lo, k.Hi)
		}
		return "mapping, see below"
	case form.List:
		return fmt.Sprintf("list of %d..%d mappings, see below", k.Lo, k.Hi)
	case form.Choice:
		if k.Phrase != "" {
			return "`" + strings.Join(k.Choices, "`, `") + "`, or " + k.Phrase
		}
		if k.Mapping != "" {
			return "`" + strings.Join(k.Choices, "`, `") + "`, or a mapping, see below"
		}
		return "`" + strings.Join(k.Choices, "`, `") + "`"
	case form.Slug:
		return "name"
	case form.Slugs:
		return "name, or list of names"
	case form.Command:
		return "command"
	case form.Drawn:
		if k.OrDuration {
			return "`" + strings.Join(k.Choices, "`, `") + "`, a duration, or a list of them"
		}
		return "`" + strings.Join(k.Choices, "`, `") + "`, or a list of them"
	case form.Choices:
		return "list of `" + strings.Join(k.Choices, "`, `") + "`"
	case form.Duration:
		if k.OrMap {
			return "duration, " + k.Bounds() + ", or mapping, see below"
		}
		return "duration, " + k.Bounds()
	case form.Durations, form.Offsets:
		return "duration or range, " + k.Bounds()
	case form.Number:
		return "number, " + k.Bounds()
	case form.OneOf:
		return "`" + strings.ReplaceAll(form.JoinNumbers(k.Set), ", ", "`, `") + "`, or a list of them"
	case form.Numbers:
		return "number or range, " + k.Bounds()
	case form.Sizes:
		return "bytes or range, " + k.Bounds()
	case form.Rates:
		return "rate or range, " + k.Bounds()
	case form.Percent:
		return "percentage, " + k.Bounds()
	case form.Percents:
		return "percentage or range, " + k.Bounds()
	case form.Millionths:
		return "parts per million or range, " + k.Bounds()
	}
	return k.Wanted()
}
