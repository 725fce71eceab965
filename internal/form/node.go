//det:ring0

package form

// This file lets the owner of a table read the values of the shape Any.

// Entry is one key of a mapping.
type Entry struct {
	Name  string
	Where string // position of the key
	Value *Node
}

// Where returns the position of n: file:line:column, or the --set flag that supplied it.
func (n *Node) Where() string { return n.where }

// WithText returns a string at the position of n.
func (n *Node) WithText(text string) *Node {
	return &Node{kind: scalar, text: text, quoted: true, where: n.where}
}

// Scalar returns the text of a single value, exactly as YAML reads it. It reports false if n
// is nil, empty, a list or a mapping.
func (n *Node) Scalar() (text string, ok bool) {
	if n == nil || n.kind != scalar {
		return "", false
	}
	return n.text, true
}

// Items returns the items of a list. It reports false if n is nil or not a list.
func (n *Node) Items() (items []*Node, ok bool) {
	if n == nil || n.kind != sequence {
		return nil, false
	}
	return n.items, true
}

// Entries returns the keys of a mapping in file order, including repeated ones. It reports
// false if n is nil or not a mapping.
func (n *Node) Entries() (entries []Entry, ok bool) {
	if n == nil || n.kind != mapping {
		return nil, false
	}
	for _, e := range n.keys {
		entries = append(entries, Entry{e.name, e.where, e.value})
	}
	return entries, true
}
