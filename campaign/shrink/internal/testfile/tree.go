package testfile

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pestle/internal/form"
)

// node is a value of a YAML file: a scalar, a list or a mapping.
type node struct {
	key      string // its key in a mapping, or ""
	scalar   string // already quoted if it needs to be
	items    []*node
	isList   bool
	isMap    bool
	spread   bool // each item has a line of its own
	explicit bool // it stays although the scenario would mean the same without it
}

func literal(key, value string) *node { return &node{key: key, scalar: value} }

func number(key string, value int64) *node { return literal(key, form.FormatInt(value)) }

func duration(key string, ns int64) *node { return literal(key, form.FormatDuration(ns)) }

// text returns a string, or nil for "".
func text(key, value string) *node {
	if value == "" {
		return nil
	}
	return literal(key, quoted(value))
}

// on returns a key that is switched on, or nil.
func on(key string, isOn bool) *node {
	if !isOn {
		return nil
	}
	return literal(key, "on")
}

func words(key string, values []string) *node {
	var items []*node
	for _, value := range values {
		items = append(items, literal("", quoted(value)))
	}
	return list(key, items...)
}

// list returns a list of the items that are not nil, or nil if there is none.
func list(key string, items ...*node) *node {
	n := mapping(key, items...)
	if n != nil {
		n.isMap, n.isList = false, true
	}
	return n
}

// mapping returns a mapping of the items that are not nil, or nil if there is none.
func mapping(key string, items ...*node) *node {
	items = slices.DeleteFunc(items, func(item *node) bool { return item == nil })
	if len(items) == 0 {
		return nil
	}
	return &node{key: key, items: items, isMap: true}
}

func texts(key string, values map[string]string) *node {
	var items []*node
	for _, name := range slices.Sorted(maps.Keys(values)) {
		items = append(items, literal(name, quoted(values[name])))
	}
	return mapping(key, items...)
}

// sameKeys returns a part of a plan whose JSON fields are the scenario's keys.
func sameKeys(key string, part any) *node {
	var value any
	encoded, _ := json.Marshal(part) // a plan has only integers, strings and lists
	decoder := json.NewDecoder(bytes.NewReader(encoded))
	decoder.UseNumber()
	_ = decoder.Decode(&value)
	return fromJSON(key, value)
}

func fromJSON(key string, value any) *node {
	var items []*node
	switch value := value.(type) {
	case string:
		return literal(key, quoted(value))
	case json.Number:
		return literal(key, value.String())
	case bool:
		return literal(key, "true") // a plan omits false
	case []any:
		for _, item := range value {
			items = append(items, fromJSON("", item))
		}
		return list(key, items...)
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			items = append(items, fromJSON(name, value[name]))
		}
	}
	return mapping(key, items...)
}

func (n *node) onLines() *node {
	if n != nil {
		n.spread = true
	}
	return n
}

func (n *node) always() *node {
	if n != nil {
		n.explicit = true
	}
	return n
}

var (
	plainWord    = regexp.MustCompile(`^[A-Za-z/][A-Za-z0-9/._-]*$`)
	reservedWord = regexp.MustCompile(`(?i)^(true|false|null|yes|no|y|n)$`)
)

// quoted returns a YAML scalar that reads as the given string.
func quoted(value string) string {
	if plainWord.MatchString(value) && !reservedWord.MatchString(value) {
		return value
	}
	var b strings.Builder
	encoder := json.NewEncoder(&b) // a JSON string is a YAML string
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value)
	return strings.TrimSpace(b.String())
}

// lines returns a mapping or a list with one item on each line.
func (n *node) lines(indent string) string {
	var b strings.Builder
	for _, item := range n.items {
		switch {
		case n.isList:
			b.WriteString(indent + "- " + item.inline() + "\n")
		case item.spread:
			b.WriteString(indent + quoted(item.key) + ":\n" + item.lines(indent+"  "))
		default:
			b.WriteString(indent + quoted(item.key) + ": " + item.inline() + "\n")
		}
	}
	return b.String()
}

func (n *node) inline() string {
	var items []string
	for _, item := range n.items {
		if n.isMap {
			items = append(items, quoted(item.key)+": "+item.inline())
		} else {
			items = append(items, item.inline())
		}
	}
	switch {
	case n.isMap:
		return "{" + strings.Join(items, ", ") + "}"
	case n.isList:
		return "[" + strings.Join(items, ", ") + "]"
	}
	return n.scalar
}

// prune removes each key without which the file still means the same, as the function tells.
func (n *node) prune(meansTheSame func() bool) {
	for i := len(n.items) - 1; i >= 0; i-- {
		item, all := n.items[i], n.items
		if n.isMap && !item.hasExplicit() {
			n.items = slices.Delete(slices.Clone(all), i, i+1)
			if meansTheSame() {
				continue
			}
			n.items = all
		}
		if !item.explicit {
			item.prune(meansTheSame)
		}
	}
}

func (n *node) hasExplicit() bool {
	return n.explicit || slices.ContainsFunc(n.items, (*node).hasExplicit)
}
