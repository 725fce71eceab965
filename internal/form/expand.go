package form

import (
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// expander turns the parser's tree into Nodes. Each alias becomes a copy, so that an
// override of one place leaves the others alone.
type expander struct {
	src    *source
	open   map[*yaml.Node]bool // anchors whose value is being expanded
	alias  *yaml.Node          // the outermost alias that is being expanded, or nil
	values int
	bytes  int
	line   int // the last line in which a node started, outside aliases
}

func (e *expander) errorAt(n *yaml.Node, format string, args ...any) error {
	return e.src.errorAt(n.Line, n.Column, format, args...)
}

// count adds n to the size of the document and checks the limits.
func (e *expander) count(n *yaml.Node, depth int) error {
	e.values++
	e.bytes += len(n.Value)
	at, when := n, ""
	if e.alias != nil {
		at, when = e.alias, " when this alias is expanded"
	} else {
		e.line = max(e.line, n.Line)
	}
	switch {
	case depth > maxDepth && (n.Kind == yaml.MappingNode || n.Kind == yaml.SequenceNode):
		return e.errorAt(at, "%v%s", errTooDeep, when)
	case e.values > maxValues:
		return e.errorAt(at, "the document is too large: it has more than %d keys and values%s", maxValues, when)
	case e.bytes > maxText:
		return e.errorAt(at, "the document is too large: it has more than %d bytes of text%s", maxText, when)
	}
	return nil
}

func (e *expander) node(n *yaml.Node, depth int) (*Node, error) {
	if err := e.count(n, depth); err != nil {
		return nil, err
	}
	if n.Kind == yaml.AliasNode {
		return e.copyOf(n, depth)
	}
	standard := []string{"!!str", "!!int", "!!float", "!!bool", "!!null", "!!timestamp", "!!seq", "!!map", "!!merge"}
	if n.Style&yaml.TaggedStyle != 0 && !slices.Contains(standard, n.Tag) {
		return nil, e.errorAt(n, "the tag %s is not supported; remove it, or quote a text that starts with !", quote(n.Tag))
	}
	out := &Node{where: e.src.place(n.Line, n.Column), hasAnchor: n.Anchor != ""}
	if out.hasAnchor {
		e.open[n] = true
		defer delete(e.open, n)
	}
	switch n.Kind {
	case yaml.MappingNode:
		return out, e.mapping(out, n, depth)
	case yaml.SequenceNode:
		return out, e.sequence(out, n, depth)
	}
	return out, e.scalar(out, n)
}

// copyOf expands a YAML alias into a copy of the anchored value. For error messages, the
// copy's root has the position of the alias, and its children keep their positions under
// the anchor.
func (e *expander) copyOf(alias *yaml.Node, depth int) (*Node, error) {
	if e.open[alias.Alias] {
		return nil, e.errorAt(alias, "the alias %s is inside its own anchor, which makes a cycle", quote("*"+alias.Value))
	}
	if e.alias == nil {
		e.alias = alias
		defer func() { e.alias = nil }()
	}
	out, err := e.node(alias.Alias, depth)
	if err != nil {
		return nil, err
	}
	out.where, out.hasAnchor = e.src.place(alias.Line, alias.Column), false
	out.lines = Span{int64(alias.Line), int64(alias.Line)}
	return out, nil
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

func (e *expander) scalar(out *Node, n *yaml.Node) error {
	if strings.ContainsRune(n.Value, placeholder) {
		return e.src.unreadableFrom(n.Line, n.Column)
	}
	out.text = unmarkPairs(n.Value, n.Style&yaml.DoubleQuotedStyle != 0)
	switch {
	case isNull(n):
		out.kind = null
	case n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
		out.text, out.quoted = strings.TrimSuffix(out.text, "\n"), true
	case n.Tag == "!!str":
		out.quoted = n.Style != 0
	case n.Tag == "!!float":
		// A word without a dot, such as 12e45678, is more likely a hex fingerprint than a
		// float.
		out.number = strings.Contains(n.Value, ".")
	default:
		out.number = n.Tag == "!!int" || n.Tag == "!!bool"
	}
	return nil
}

func (e *expander) sequence(out *Node, n *yaml.Node, depth int) error {
	out.kind = sequence
	for _, child := range n.Content {
		item, err := e.node(child, depth+1)
		if err != nil {
			return err
		}
		out.items = append(out.items, item)
		out.hasAnchor = out.hasAnchor || item.hasAnchor
	}
	return nil
}

// mapping expands the keys of n. Duplicates are kept for Check to report.
func (e *expander) mapping(out *Node, n *yaml.Node, depth int) error {
	out.kind = mapping
	var merged *Node
	for pair := range slices.Chunk(n.Content, 2) {
		key, err := e.node(pair[0], depth+1)
		if err != nil {
			return err
		}
		if c, _ := utf8.DecodeRuneInString(key.text); isSpecialSpace(c) {
			return e.errorAt(pair[0], specialSpace, c)
		}
		isMerge := pair[0].Tag == "!!merge"
		switch {
		case key.kind == mapping || key.kind == sequence:
			return e.errorAt(pair[0], "a key must be a word, not a list or a mapping")
		case isMerge && merged != nil:
			return e.errorAt(pair[0], "a mapping can have only one merge key; write <<: [*first, *second]")
		case isMerge:
			// Merged keys end up in this mapping, so a chain of merges adds no depth.
			if merged, err = e.node(pair[1], mergeDepth(pair[1], depth)); err != nil {
				return err
			}
			continue
		}
		value, err := e.node(pair[1], depth+1)
		if err != nil {
			return err
		}
		out.keys = append(out.keys, entry{name: key.text, where: key.where, value: value})
		out.hasAnchor = out.hasAnchor || value.hasAnchor
	}
	out.lines = Span{int64(n.Line), int64(max(n.Line, e.line))}
	if len(n.Content) > 0 {
		first := n.Content[0]
		out.where = e.src.place(first.Line, first.Column)
		if n.Style&yaml.FlowStyle == 0 && e.alias == nil {
			out.lines.Hi = int64(e.src.endOfBlock(e.line, first.Column))
		}
	}
	if merged == nil {
		return nil
	}
	own := len(out.keys)
	err := out.merge(merged)
	e.values += len(out.keys) - own // count the merged keys too, because a chain of merges copies them at every step
	return err
}

// mergeDepth is the depth at which to expand the value of a merge key, so that its
// mappings have the depth of the mapping that receives their keys.
func mergeDepth(value *yaml.Node, depth int) int {
	if value.Kind == yaml.SequenceNode {
		return depth - 1
	}
	return depth
}
