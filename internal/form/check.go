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

// value is one validated value of a file. The key's Shape decides which field is set.
type value struct {
	span  Span     // A number or range in base units (ns, permille, bytes), or a mapping's lines.
	text  string   // A text, name or choice.
	list  []string // A list of strings.
	set   []int64  // The numbers, for a key that takes numbers from a fixed set.
	count int      // The length of a list of mappings.
}

// Values holds the validated values of a file and their positions, indexed by full path,
// such as faults.3.kind.
type Values struct {
	Keys Table
	of   map[string]value
	// Where maps a path to its file:line:column, or to the --set that gave it. The path ""
	// is the whole file.
	Where map[string]string
	whole string
}

// Check validates a YAML tree against the key table, and returns the first error in file
// order. The last argument is what errors call the file, such as "scenario".
func Check(table Table, root *Node, whole string) (Values, error) {
	v := Values{Keys: table, of: map[string]value{}, Where: map[string]string{}, whole: whole}
	if root.kind != mapping {
		return v, fmt.Errorf("%s: a %s is a mapping of keys such as %s", root.where, whole, strings.Join(table.Children(""), ", "))
	}
	v.Where[""] = root.where
	return v, v.checkMapping(root, "", "")
}

// checkMapping validates the keys of n. path is the full path of n, and pattern is the same
// path with [] for each list index.
func (v Values) checkMapping(n *Node, path, pattern string) error {
	for i, e := range n.keys {
		if path == "" && strings.HasPrefix(e.name, extensionPrefix) {
			continue
		}
		k, ok := v.Keys.At(Join(pattern, e.name))
		// The table also has paths such as target.kind, which are not keys of this mapping.
		if !ok || strings.ContainsAny(e.name, ".[") {
			return v.unknownKeyError(e, path, pattern)
		}
		for _, before := range n.keys[:i] {
			if before.name == e.name {
				return fmt.Errorf("%s: key %q appears twice in %s, first at %s", e.where, e.name, v.displayName(path), before.where)
			}
		}
		switch {
		case e.value.kind == null && k.Required:
			return fmt.Errorf("%s: key %q is required and has no value; write %s", e.where, e.name, k.Wanted())
		case e.value.kind == null:
			return fmt.Errorf("%s: key %q has no value; write one, or leave the key out to get its default", e.where, e.name)
		}
		if err := v.checkKey(e.value, Join(path, e.name), k); err != nil {
			return err
		}
	}
	for _, name := range v.Keys.Children(pattern) {
		k := v.Keys.Must(Join(pattern, name))
		if k.Required && !slices.ContainsFunc(n.keys, func(e entry) bool { return e.name == name }) {
			return fmt.Errorf("%s: key %q is missing in %s; write %s", n.where, name, v.displayName(path), k.Wanted())
		}
	}
	return nil
}

// unknownKeyError returns the error for a key that is not in the table.
func (v Values) unknownKeyError(e entry, path, pattern string) error {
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
	if len(allowed) == 0 {
		allowed = []string{"none"}
	}
	return fmt.Errorf("%s: unknown key %s in %s%s allowed: %s", e.where, quote(e.name), v.displayName(path), OrSemicolon(hint), strings.Join(allowed, ", "))
}

// checkKey validates the value of one key and stores it.
func (v Values) checkKey(n *Node, path string, k Key) error {
	v.Where[path] = n.where
	if k.Mapping != "" && n.kind == mapping {
		v.of[path] = value{text: k.Mapping}
		return v.checkMapping(n, path, k.Path)
	}
	if (k.Shape == Map || k.Shape == List) && slices.ContainsFunc(k.Choices, n.Says) {
		v.of[path] = value{text: n.text}
		return nil
	}
	if k.OrMap && n.kind == mapping {
		if len(n.keys) == 0 {
			return fmt.Errorf("%s: %s is an empty mapping; add one of the keys %s", n.where, path, strings.Join(v.Keys.Children(k.Path), ", "))
		}
		k.Shape = Map
	}
	if k.OrList && n.kind == sequence {
		if len(n.items) == 0 {
			return fmt.Errorf("%s: %s is an empty list; add an item, or write %s", n.where, path, k.wantedInPlaceOfList())
		}
		k.Shape = List
	}
	switch k.Shape {
	case Any:
		v.of[path] = value{}
		return nil
	case Map:
		if n.kind != mapping {
			return wrongShapeError(n, path, k)
		}
		v.of[path] = value{span: n.lines}
		return v.checkMapping(n, path, k.Path)
	case List:
		if n.kind != sequence {
			return wrongShapeError(n, path, k)
		}
		if got := int64(len(n.items)); got < k.Lo || got > k.Hi {
			return fmt.Errorf("%s: %s has %d items; allowed: %d..%d", n.where, path, got, k.Lo, k.Hi)
		}
		for i, item := range n.items {
			if err := v.checkKey(item, Join(path, strconv.Itoa(i)), Key{Path: k.Path + "[]", Shape: Map}); err != nil {
				return err
			}
		}
		v.of[path] = value{count: len(n.items)}
		return nil
	case Slugs:
		if n.kind == scalar {
			n = &Node{kind: sequence, where: n.where, items: []*Node{n}}
		}
		list, err := checkStrings(n, path, k)
		v.of[path] = value{list: list}
		return err
	case Drawn:
		if n.kind == scalar {
			got, err := checkScalar(n, path, Key{Path: k.Path, Shape: Choice, Choices: k.Choices, Verbatim: k.Verbatim, OrDuration: k.OrDuration})
			v.of[path] = value{list: []string{got.text}}
			return err
		}
		k.Shape, k.Lo = Choices, 1
		fallthrough
	case Choices, Flags, Command:
		list, err := checkStrings(n, path, k)
		v.of[path] = value{list: list}
		return err
	}
	if k.Shape == OneOf {
		set, err := checkOneOf(n, path, k)
		v.of[path] = value{set: set}
		return err
	}
	if n.kind != scalar {
		return wrongShapeError(n, path, k)
	}
	got, err := checkScalar(n, path, k)
	v.of[path] = got
	return err
}

// mostDurations is the longest list of a key with OrDuration.
const mostDurations = 16

// allows reports whether a text is one of the key's choices.
func (k Key) allows(text string) bool {
	return slices.Contains(k.Choices, text) || k.OrDuration && ValidDuration(text)
}

// checkStrings validates a list of strings and returns it.
func checkStrings(n *Node, path string, k Key) ([]string, error) {
	if n.kind != sequence {
		return nil, wrongShapeError(n, path, k)
	}
	most := k.Hi
	if k.Shape == Choices && k.OrDuration {
		most = mostDurations
	} else if k.Shape == Choices {
		most = int64(len(k.Choices))
	}
	if got := int64(len(n.items)); got < k.Lo || got > most {
		return nil, fmt.Errorf("%s: %s has %d items; allowed: %d..%d", n.where, path, got, k.Lo, most)
	}
	var list []string
	for _, item := range n.items {
		switch entries, _ := item.Entries(); {
		case k.Shape == Command && len(entries) == 1:
			return nil, fmt.Errorf("%s: %s has a mapping, because YAML reads braces and a colon that way; put the item in quotes, as in %.70q", item.where, path, "{"+entries[0].Name+"}")
		case item.kind != scalar || item.number && k.Shape != Command && !k.Verbatim:
			return nil, wrongShapeError(item, path, k)
		case k.Shape == Choices && !k.allows(item.text):
			return nil, fmt.Errorf("%s: %s: unknown %s%s allowed: %s", item.where, path, quote(item.text), OrSemicolon(DidYouMean(item.text, k.Choices)), k.listChoices())
		case k.Shape == Choices && slices.Contains(list, item.text):
			return nil, fmt.Errorf("%s: %s: %q is listed twice", item.where, path, item.text)
		case k.Shape == Slugs && !ValidSlug(item.text), k.Shape == Flags && !ValidFlag(item.text), k.Shape == Command && !ValidWord(item.text):
			return nil, wrongShapeError(item, path, k)
		}
		list = append(list, item.text)
	}
	return list, nil
}

// checkOneOf validates a number from k.Set, or a list of such numbers.
func checkOneOf(n *Node, path string, k Key) ([]int64, error) {
	items := n.items
	if n.kind == scalar {
		items = []*Node{n}
	}
	if len(items) == 0 {
		return nil, wrongShapeError(n, path, k)
	}
	var set []int64
	for _, item := range items {
		number, ok := ParseInt(item.text)
		switch {
		case item.kind != scalar || item.quoted || !ok || !slices.Contains(k.Set, number):
			return nil, wrongShapeError(item, path, k)
		case slices.Contains(set, number):
			return nil, fmt.Errorf("%s: %s: %d is listed twice", item.where, path, number)
		}
		set = append(set, number)
	}
	return set, nil
}

// checkScalar validates and parses one scalar.
func checkScalar(n *Node, path string, k Key) (value, error) {
	// Block scalars can bring line breaks at either end.
	trimmed := *n
	trimmed.text = strings.Trim(n.text, "\n")
	n = &trimmed
	parse, isNumber := Reader(k.Shape)
	if isNumber {
		// Quotes make a plain number a string, but they do not matter for a value such as
		// 300ms.
		if n.quoted && (k.Shape == Number) {
			return value{}, fmt.Errorf("%s: %s is a string; write the number without quotes", n.where, path)
		}
		s, ok := parse(n.text)
		if !ok {
			return value{}, wrongShapeError(n, path, k)
		}
		if s.Lo > s.Hi {
			return value{}, fmt.Errorf("%s: %s is %.64s, a range that ends before it begins", n.where, path, n.text)
		}
		if s.Lo < k.Lo || s.Hi > k.Hi {
			return value{}, fmt.Errorf("%s: %s is %.64s; allowed: %s", n.where, path, n.text, k.Bounds())
		}
		return value{span: s}, nil
	}
	if k.Shape == Literal {
		return value{text: n.text}, nil
	}
	if n.number && !k.Verbatim {
		return value{}, fmt.Errorf("%s: %s is %.64s, which YAML reads as a number or boolean; write it in quotes", n.where, path, n.text)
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
		if slug, prefixed := strings.CutPrefix(n.text, k.Prefix); k.Prefix != "" && prefixed {
			ok = ValidSlug(slug)
		} else if k.Phrase != "" && strings.Contains(n.text, " ") {
			ok = true
		} else if k.Mapping != "" && !slices.Contains(k.Choices, n.text) {
			return value{}, fmt.Errorf("%s: %s is %s%s allowed: %s, or a mapping with the key %s", n.where, path, quote(n.text), OrSemicolon(DidYouMean(n.text, k.Choices)), strings.Join(k.Choices, ", "), k.Mapping)
		} else if !k.allows(n.text) {
			return value{}, fmt.Errorf("%s: %s is %s%s allowed: %s", n.where, path, quote(n.text), OrSemicolon(DidYouMean(n.text, k.Choices)), k.listChoices())
		}
	}
	if !ok {
		return value{}, wrongShapeError(n, path, k)
	}
	return value{text: n.text}, nil
}

// freeText validates a free-text value. Its lines are joined with spaces, because reports
// print it on one line.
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

// Reader returns the parser for a numeric shape, or false for any other shape.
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

// wrongShapeError returns the error for a value whose type or syntax does not match the
// key.
func wrongShapeError(n *Node, path string, k Key) error {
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

// quote formats user input for an error message: escaped, and truncated if long.
func quote(text string) string {
	if utf8.RuneCountInString(text) > MaxName {
		return fmt.Sprintf("%.*q…", MaxName, text)
	}
	return strconv.Quote(text)
}

// Join appends a key name to a path. The empty path is the top level.
func Join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// displayName returns the name that errors use for the mapping at path.
func (v Values) displayName(path string) string {
	if path == "" {
		return "the " + v.whole
	}
	return path
}

// OrSemicolon joins two parts of an error message. It returns the "did you mean" suggestion
// if there is one, and ";" otherwise.
func OrSemicolon(suggestion string) string {
	if suggestion == "" {
		return ";"
	}
	return suggestion
}
