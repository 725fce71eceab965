//det:ring0

package form

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// value is one checked value of the file, in the terms of its shape.
type value struct {
	span  Span     // numbers: in ns, permille, bytes …; mappings: the lines in the file
	text  string   // text, names and choices
	list  []string // lists of texts
	set   []int64  // numbers of a set
	count int      // lists of mappings: how many
}

// Values holds what the file says by full path (faults.3.kind), and where.
type Values struct {
	Keys  Table
	of    map[string]value
	Where map[string]string // file:line:column, or the setting; of "" the whole
	whole string
}

// Check walks the tree along the key table. It returns the first mistake in
// the order of the file. whole is what the file is, such as scenario.
func Check(table Table, root *Node, whole string) (Values, error) {
	v := Values{Keys: table, of: map[string]value{}, Where: map[string]string{}, whole: whole}
	if root.kind != mapping {
		return v, fmt.Errorf("%s: a %s is a mapping of keys such as %s", root.where, whole, strings.Join(table.Children(""), ", "))
	}
	v.Where[""] = root.where
	return v, v.mapping(root, "", "")
}

// mapping checks the keys of n. path is where n stands in this file, pattern
// the same with [] for each position in a list.
func (v Values) mapping(n *Node, path, pattern string) error {
	for i, e := range n.keys {
		if path == "" && strings.HasPrefix(e.name, extensionPrefix) {
			continue
		}
		k, ok := v.Keys.At(Join(pattern, e.name))
		// The table also has paths such as target.kind, which are not keys of this mapping.
		if !ok || strings.ContainsAny(e.name, ".[") {
			return v.unknown(e, path, pattern)
		}
		for _, before := range n.keys[:i] {
			if before.name == e.name {
				return fmt.Errorf("%s: key %q stands twice in %s, first at %s", e.where, e.name, v.called(path), before.where)
			}
		}
		switch {
		case e.value.kind == null && k.Required:
			return fmt.Errorf("%s: key %q is required and has no value; write %s", e.where, e.name, k.Wanted())
		case e.value.kind == null:
			return fmt.Errorf("%s: key %q has no value; write one, or leave the key out to get its default", e.where, e.name)
		}
		if err := v.key(e.value, Join(path, e.name), k); err != nil {
			return err
		}
	}
	for _, name := range v.Keys.Children(pattern) {
		k := v.Keys.Must(Join(pattern, name))
		if k.Required && !slices.ContainsFunc(n.keys, func(e entry) bool { return e.name == name }) {
			return fmt.Errorf("%s: key %q is missing in %s; write %s", n.where, name, v.called(path), k.Wanted())
		}
	}
	return nil
}

// unknown is the error for a key that the table does not have.
func (v Values) unknown(e entry, path, pattern string) error {
	allowed := v.Keys.Children(pattern)
	hint := DidYouMean(e.name, allowed)
	switch {
	case strings.Contains(e.name, ":"):
		hint = "; put a space after the colon;"
	case strings.Contains(e.name, ".") && e.name[0] != '.':
		hint = "; in a file, write nested keys instead of a path with dots;"
	case hint == "" && path == "" && e.value.hasAnchor:
		hint = fmt.Sprintf("; to define anchors under a key of your own, start its name with %q;", extensionPrefix)
	}
	return fmt.Errorf("%s: unknown key %s in %s%s allowed: %s", e.where, quote(e.name), v.called(path), OrSemicolon(hint), strings.Join(allowed, ", "))
}

// key checks the value of one key and notes it.
func (v Values) key(n *Node, path string, k Key) error {
	v.Where[path] = n.where
	switch k.Shape {
	case Map:
		if n.kind != mapping {
			return wrong(n, path, k)
		}
		v.of[path] = value{span: n.lines}
		return v.mapping(n, path, k.Path)
	case List:
		if n.kind != sequence {
			return wrong(n, path, k)
		}
		if got := int64(len(n.items)); got < k.Lo || got > k.Hi {
			return fmt.Errorf("%s: %s has %d items; allowed: %d..%d", n.where, path, got, k.Lo, k.Hi)
		}
		for i, item := range n.items {
			if err := v.key(item, Join(path, strconv.Itoa(i)), Key{Path: k.Path + "[]", Shape: Map}); err != nil {
				return err
			}
		}
		v.of[path] = value{count: len(n.items)}
		return nil
	case Drawn:
		if n.kind == scalar {
			got, err := single(n, path, Key{Path: k.Path, Shape: Choice, Choices: k.Choices})
			v.of[path] = value{list: []string{got.text}}
			return err
		}
		k.Shape, k.Lo = Choices, 1
		fallthrough
	case Choices, Flags, Command:
		list, err := texts(n, path, k)
		v.of[path] = value{list: list}
		return err
	}
	if k.Shape == OneOf {
		set, err := numbersOf(n, path, k)
		v.of[path] = value{set: set}
		return err
	}
	if n.kind != scalar {
		return wrong(n, path, k)
	}
	got, err := single(n, path, k)
	v.of[path] = got
	return err
}

// texts checks a list of texts.
func texts(n *Node, path string, k Key) ([]string, error) {
	if n.kind != sequence {
		return nil, wrong(n, path, k)
	}
	most := k.Hi
	if k.Shape == Choices {
		most = int64(len(k.Choices))
	}
	if got := int64(len(n.items)); got < k.Lo || got > most {
		return nil, fmt.Errorf("%s: %s has %d items; allowed: %d..%d", n.where, path, got, k.Lo, most)
	}
	var list []string
	for _, item := range n.items {
		switch {
		case item.kind != scalar || item.number && k.Shape != Command:
			return nil, wrong(item, path, k)
		case k.Shape == Choices && !slices.Contains(k.Choices, item.text):
			return nil, fmt.Errorf("%s: %s: unknown %s%s allowed: %s", item.where, path, quote(item.text), OrSemicolon(DidYouMean(item.text, k.Choices)), strings.Join(k.Choices, ", "))
		case k.Shape == Choices && slices.Contains(list, item.text):
			return nil, fmt.Errorf("%s: %s: %q stands there twice", item.where, path, item.text)
		case k.Shape == Flags && !ValidFlag(item.text), k.Shape == Command && !ValidWord(item.text):
			return nil, wrong(item, path, k)
		}
		list = append(list, item.text)
	}
	return list, nil
}

// numbersOf checks a number of a set, or a list of such.
func numbersOf(n *Node, path string, k Key) ([]int64, error) {
	items := n.items
	if n.kind == scalar {
		items = []*Node{n}
	}
	if len(items) == 0 {
		return nil, wrong(n, path, k)
	}
	var set []int64
	for _, item := range items {
		number, ok := ParseInt(item.text)
		switch {
		case item.kind != scalar || item.quoted || !ok || !slices.Contains(k.Set, number):
			return nil, wrong(item, path, k)
		case slices.Contains(set, number):
			return nil, fmt.Errorf("%s: %s: %d stands there twice", item.where, path, number)
		}
		set = append(set, number)
	}
	return set, nil
}

// single checks one scalar.
func single(n *Node, path string, k Key) (value, error) {
	// Block scalars can bring line breaks at either end.
	trimmed := *n
	trimmed.text = strings.Trim(n.text, "\n")
	n = &trimmed
	parse, isNumber := Reader(k.Shape)
	if isNumber {
		// A quoted number is a text; a quoted 300ms is what it is unquoted.
		if n.quoted && (k.Shape == Number) {
			return value{}, fmt.Errorf("%s: %s is a text; write the number without quotes", n.where, path)
		}
		s, ok := parse(n.text)
		if !ok {
			return value{}, wrong(n, path, k)
		}
		if s.Lo > s.Hi {
			return value{}, fmt.Errorf("%s: %s is %.64s, a range that ends before it begins", n.where, path, n.text)
		}
		if s.Lo < k.Lo || s.Hi > k.Hi {
			return value{}, fmt.Errorf("%s: %s is %.64s; allowed: %s", n.where, path, n.text, k.Bounds())
		}
		return value{span: s}, nil
	}
	if n.number {
		return value{}, fmt.Errorf("%s: %s is %.64s, which YAML takes for a number or truth value; write it in quotes", n.where, path, n.text)
	}
	ok := true
	switch k.Shape {
	case Text:
		return freeText(n, path, k)
	case Name:
		ok = ValidTopic(n.text)
	case Slug:
		ok = ValidSlug(n.text)
	case Address:
		ok = ValidAddress(n.text)
	case Choice:
		if !slices.Contains(k.Choices, n.text) {
			return value{}, fmt.Errorf("%s: %s is %s%s allowed: %s", n.where, path, quote(n.text), OrSemicolon(DidYouMean(n.text, k.Choices)), strings.Join(k.Choices, ", "))
		}
	}
	if !ok {
		return value{}, wrong(n, path, k)
	}
	return value{text: n.text}, nil
}

// freeText checks a Text. Its lines are joined with spaces, because reports print it
// on one line.
func freeText(n *Node, path string, k Key) (value, error) {
	text := n.text
	if strings.ContainsAny(text, "\r\n") {
		text = strings.Join(strings.Fields(text), " ")
	}
	for _, c := range text {
		if unicode.IsControl(c) && c != '\t' {
			return value{}, fmt.Errorf("%s: %s contains the control character %U; remove it", n.where, path, c)
		}
	}
	switch {
	case text == "":
		return value{}, fmt.Errorf("%s: %s is empty; write %s", n.where, path, k.Wanted())
	case int64(len(text)) > k.Hi:
		return value{}, fmt.Errorf("%s: %s is too long: it has %d bytes, and at most %d are allowed", n.where, path, len(text), k.Hi)
	}
	return value{text: text}, nil
}

// Reader returns how values of a shape with numbers in it are read.
func Reader(s Shape) (func(string) (Span, bool), bool) {
	one := func(parse func(string) (int64, bool)) func(string) (Span, bool) {
		return func(s string) (Span, bool) {
			n, ok := parse(s)
			return Span{n, n}, ok
		}
	}
	both := func(parse func(string) (int64, bool)) func(string) (Span, bool) {
		return func(s string) (Span, bool) { return parseSpan(s, parse) }
	}
	switch s {
	case Number:
		return one(ParseInt), true
	case Numbers:
		return both(ParseInt), true
	case Sizes:
		return both(parseSize), true
	case Duration:
		return one(parseDuration), true
	case Durations:
		return both(parseDuration), true
	case Offsets:
		return both(signed(parseDuration)), true
	case Rates:
		return both(parseRate), true
	case Percent:
		return one(parsePercent), true
	case Percents:
		return both(parsePercent), true
	case Millionths:
		return both(signed(parsePPM)), true
	}
	return nil, false
}

// wrong is the error for a value of another type or form than the key's.
func wrong(n *Node, path string, k Key) error {
	found := quote(n.text)
	switch n.kind {
	case mapping:
		found = "a mapping"
	case sequence:
		found = "a list"
	case null:
		found = "empty"
	case scalar:
		if most := k.Shape.longest(); most > 0 && len(n.text) > most {
			return fmt.Errorf("%s: %s is too long: %s has %d bytes, and at most %d are allowed", n.where, path, found, len(n.text), most)
		}
		if at := strings.IndexFunc(n.text, unicode.IsControl); at >= 0 {
			c, _ := utf8.DecodeRuneInString(n.text[at:])
			found += fmt.Sprintf(", with the control character %U", c)
		}
	}
	return fmt.Errorf("%s: %s is %s; write %s", n.where, path, found, k.Wanted())
}

// quote shows a user's text in an error message: escaped, and cut if it is long.
func quote(text string) string {
	if utf8.RuneCountInString(text) > MaxName {
		return fmt.Sprintf("%.*q…", MaxName, text)
	}
	return strconv.Quote(text)
}

// Join returns the path of a key below another; "" is the top.
func Join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// called is how errors name the mapping at a path.
func (v Values) called(path string) string {
	if path == "" {
		return "the " + v.whole
	}
	return path
}

// OrSemicolon puts a semicolon where no suggestion stands between two parts.
func OrSemicolon(suggestion string) string {
	if suggestion == "" {
		return ";"
	}
	return suggestion
}
