//det:ring0

package form

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// FreeReader reads the values of the shape Any, which Check does not look into.
// It records their positions, and keeps the first error.
type FreeReader struct {
	Values
	Err error
}

// Fail records an error about the key at a path, unless there already is one.
func (r *FreeReader) Fail(path, format string, args ...any) {
	if r.Err == nil {
		r.Err = r.Contradiction(path, format, args...)
	}
}

// Single reads a single value. Numbers and booleans are taken as they are written.
func (r *FreeReader) Single(path string, n *Node) string {
	r.Where[path] = n.Where()
	text, ok := n.Scalar()
	if entries, _ := n.Entries(); len(entries) == 1 {
		r.Fail(path, "is a mapping, because YAML reads braces that way; put a placeholder in quotes, as in %.70q", "{"+entries[0].Name+"}")
	} else if !ok {
		r.Fail(path, `must be a single value; write "" for an empty one`)
	}
	return text
}

// Words reads a list of single values.
func (r *FreeReader) Words(path string, n *Node) []string {
	r.Where[path] = n.Where()
	items, ok := n.Items()
	if !ok {
		r.Fail(path, `must be a list with one item for each argument, such as [server, --port, "{port}"]; Pestle uses no shell, so it does not split a string at spaces`)
	}
	words := []string{}
	for i, item := range items {
		words = append(words, r.Single(Join(path, strconv.Itoa(i)), item))
	}
	return words
}

// Command reads a program and its arguments. It returns nil if the key is absent.
func (r *FreeReader) Command(path string, n *Node) []string {
	if n == nil {
		return nil
	}
	words := r.Words(path, n)
	if len(words) == 0 {
		r.Fail(path, "is empty; write the program and its arguments")
	}
	return words
}

// Mapping reads a mapping of names to single values. It returns nil if there are none.
func (r *FreeReader) Mapping(path string, n *Node) map[string]string {
	entries, ok := n.Entries()
	if n != nil && !ok {
		r.Fail(path, "must be %s", r.Keys.Must(Pattern(path)).Wanted())
	}
	if len(entries) == 0 {
		return nil
	}
	texts := map[string]string{}
	for _, e := range entries {
		if e.Name == "" || strings.ContainsFunc(e.Name, IsControl) {
			r.Fail(path, "has the invalid name %.64q", e.Name)
			continue
		}
		at := Join(path, e.Name)
		_, repeated := texts[e.Name]
		texts[e.Name] = r.Single(at, e.Value)
		r.Where[at] = e.Where
		if repeated {
			r.Fail(at, "appears twice; remove one of them")
		}
	}
	return texts
}

// Flag reads true or false, or returns the key's default.
func (r *FreeReader) Flag(path string, n *Node) bool {
	text := r.Keys.Must(Pattern(path)).Default
	if n != nil {
		text = strings.ToLower(r.Single(path, n))
	}
	if text != "true" && text != "false" {
		r.Fail(path, "is %.64q; write true or false", text)
	}
	return text == "true"
}

// Names reads a list of single values, or one such value.
func (r *FreeReader) Names(path string, n *Node) (list []string) {
	items, isList := n.Items()
	if !isList && n != nil {
		items = []*Node{n}
	}
	for _, item := range items {
		word := r.Single(path, item)
		if word == "" || slices.Contains(list, word) {
			r.Fail(path, "has an empty or repeated entry; remove it")
		}
		list = append(list, word)
	}
	return list
}

// IsControl reports whether a character is a control character.
func IsControl(c rune) bool { return c < ' ' || c >= 0x7f && c <= 0x9f }

// KnownOnce checks that every name is in known and appears only once.
func KnownOnce(list string, names, known []string) error {
	for i, n := range names {
		if !slices.Contains(known, n) {
			return fmt.Errorf("%s: unknown name %q%s", list, n, DidYouMean(n, known))
		}
		if slices.Contains(names[:i], n) {
			return fmt.Errorf("%s: %s is listed twice", list, n)
		}
	}
	return nil
}
