//det:ring0

package form

import (
	"fmt"
	"slices"
	"strings"
)

// Override replaces or adds one value in the tree. The dot-separated elements of path are
// keys, list indexes from 0, or the value of a list item's key "name". Check validates the value
// later, with the rest of the file.
func Override(root *Node, path string, value *Node) error {
	where, at := value.where, root
	words := strings.Split(path, ".")
	if len(words) > maxDepth {
		return fmt.Errorf("%s: the path is too long to name any key", where)
	}
	if strings.HasPrefix(path, extensionPrefix) {
		return fmt.Errorf("%s: keys that start with %s are ignored, and aliases are already expanded; set the key that uses the value", where, extensionPrefix)
	}
	for i, word := range words {
		if at.kind == null {
			at.kind = mapping
		}
		done := strings.Join(words[:i], ".")
		last := i == len(words)-1
		switch at.kind {
		case mapping:
			at = at.child(word, where, last, value)
		case sequence:
			n, ok := ParseInt(word)
			if !ok {
				n = int64(slices.IndexFunc(at.items, func(item *Node) bool { return item.At("name").Says(word) }))
			}
			if n < 0 {
				return fmt.Errorf("%s: %s is a list of length %d; the index %q must be in 0..%d, or the name of an item", where, done, len(at.items), word, len(at.items)-1)
			}
			if n >= int64(len(at.items)) {
				return fmt.Errorf("%s: %s is a list of length %d; the index %q must be in 0..%d", where, done, len(at.items), word, len(at.items)-1)
			}
			if last {
				at.items[n] = value
			}
			at = at.items[n]
		default:
			return fmt.Errorf("%s: %s is a single value, not a mapping, and has no key %q", where, done, word)
		}
	}
	return nil
}

// Complete copies into the mapping n the keys that only the other mapping has, and recurses
// into the nested mappings that both have. It does nothing if n is nil.
func (n *Node) Complete(from *Node) {
	if n == nil || n.kind != mapping || from.kind != mapping {
		return
	}
	for _, e := range from.keys {
		if own := n.At(e.name); own != nil {
			own.Complete(e.value)
		} else {
			n.keys = append(n.keys, e)
		}
	}
}

// Append adds an item to the list n.
func (n *Node) Append(item *Node) { n.items = append(slices.Clip(n.items), item) }

// merge applies a YAML merge key (<<): n gets the keys that it lacks from a mapping, or
// from a list of mappings of which the earlier ones win. Nested values are not merged.
func (n *Node) merge(from *Node) error {
	sources := []*Node{from}
	if from.kind == sequence {
		sources = from.items
	}
	taken := map[string]bool{}
	marked := 0
	for _, source := range sources {
		if source.kind != mapping {
			return fmt.Errorf("%s: the merge key << takes a mapping or a list of mappings, such as <<: *name", source.where)
		}
		for ; marked < len(n.keys); marked++ {
			taken[n.keys[marked].name] = true
		}
		for _, e := range source.keys {
			if !taken[e.name] {
				n.keys = append(n.keys, e)
			}
		}
	}
	return nil
}

// At returns the value of a mapping's key, or nil.
func (n *Node) At(name string) *Node {
	if n == nil {
		return nil
	}
	for _, e := range n.keys {
		if e.name == name {
			return e.value
		}
	}
	return nil
}

// Says reports whether n is a scalar with the text word. n may be nil.
func (n *Node) Says(word string) bool { return n != nil && n.kind == scalar && n.text == word }

// child returns the value of the named key. If the key is the last element of an override's
// path, child first sets it to the given value. Otherwise it creates an empty mapping if
// the key is missing.
func (n *Node) child(name, where string, last bool, value *Node) *Node {
	for i := range n.keys {
		if n.keys[i].name != name {
			continue
		}
		if last {
			n.keys[i] = entry{name: name, where: where, value: value}
		}
		return n.keys[i].value
	}
	if !last {
		value = &Node{kind: mapping, where: where}
	}
	n.keys = append(n.keys, entry{name: name, where: where, value: value})
	return value
}
