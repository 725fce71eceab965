//det:ring0

package form

import (
	"fmt"
	"strings"
)

// Shape is the type and syntax of a key's value.
type Shape uint8

// Values of a Shape.
const (
	Map        Shape = iota // mapping with keys of its own
	List                    // list of mappings
	Text                    // free text; line breaks are read as spaces
	Name                    // name of a topic or channel
	Slug                    // name of a scenario or of an entry in its faults list
	Choice                  // one of Key.Choices
	Choices                 // list of distinct values from Key.Choices
	Drawn                   // one of Key.Choices, or a list of them to draw from
	Flags                   // list of program flags
	Command                 // a program with its arguments
	Address                 // host:port
	Number                  // whole number
	Numbers                 // whole number or range of them
	Sizes                   // number of bytes, with or without a unit, or range of them
	Duration                // numbers with units: 300ms, 12.5s, 1m30s
	Durations               // duration or range of them
	Offsets                 // durations that may be negative
	Rates                   // whole number of messages per second or range of them
	Percent                 // percentage with at most one decimal place
	Percents                // percentage or range of percentages
	Millionths              // signed parts per million, or a range of them
	OneOf                   // one of Key.Set, or a list of distinct ones
	Literal                 // any single value, as it is written; the table's owner checks it
	Any                     // any value, including a list or a mapping; the table's owner reads it from the Node
	Slugs                   // a Slug, or a list of up to Key.Hi of them
)

// Key describes one key of a file. The key table is the single source for the loader, the
// JSON schema and the documentation.
type Key struct {
	Path     string // Dotted path from the top level; [] stands for the items of a list.
	Shape    Shape
	Lo, Hi   int64    // Bounds of a number in base units (ns, permille, bytes), or of a list's length.
	Choices  []string // Allowed values for the shapes Choice, Choices and Drawn, and words that can replace a List or a Map.
	Set      []int64  // Allowed numbers for the shape OneOf.
	Required bool     // Whether the key must be present when its parent mapping is.
	Default  string   // Default value in file syntax, or "" for none.
	About    string

	// To names the plan field that this scenario key fills, such as producer.pending. That
	// field gets one number drawn from the key's range. If To names two fields (min..max),
	// they get the two ends of the range.
	To   string
	Fine bool // Whether a duration is drawn in microseconds even if its bounds are whole milliseconds.

	Form       string // For the shape Any, a phrase that describes the allowed values.
	Mapping    string // For the shape Choice, the required key of a mapping that is also allowed, or "". Such a mapping reads as this word.
	Prefix     string // For the shape Choice, a prefix that makes any slug after it an allowed value.
	Phrase     string // For the shape Choice, a description of the values with a space, which are then allowed too. The caller checks them.
	OrList     bool   // For the shapes Map and Number, whether a List of Lo to Hi mappings is allowed too. Their keys are under Path[].
	OrMap      bool   // For the shape Duration, whether a mapping with at least one key is allowed too.
	OrDuration bool   // For the shape Drawn, whether a duration such as 10s is allowed besides the choices.
	Verbatim   bool   // Whether a choice that YAML reads as a number or boolean needs no quotes.
}

// Table lists all keys of a file format. A mapping comes before its own keys.
type Table []Key

// At looks up a key by its pattern, which is its path with [] for each list index.
func (t Table) At(path string) (Key, bool) {
	for i := range t { // by index, because copying each Key costs more than the search
		if t[i].Path == path {
			return t[i], true
		}
	}
	return Key{}, false
}

// Must is like At but panics if the key does not exist. It is for paths that are constants
// in the code.
func (t Table) Must(path string) Key {
	k, ok := t.At(path)
	if !ok {
		panic("form: no key " + path)
	}
	return k
}

// Children returns the names of the keys directly under pattern.
func (t Table) Children(pattern string) []string {
	var out []string
	for _, k := range t {
		name, ok := k.Path, true
		if pattern != "" {
			name, ok = strings.CutPrefix(k.Path, pattern+".")
		}
		if ok && !strings.ContainsAny(name, ".[") {
			out = append(out, name)
		}
	}
	return out
}

// Bounds formats the key's bounds in file syntax. It returns "" if the key is not numeric.
func (k Key) Bounds() string {
	format := k.Shape.Format()
	if format == nil {
		return ""
	}
	return fmt.Sprintf("%s..%s", format(k.Lo), format(k.Hi))
}

// Format returns the formatter for a numeric shape, or nil for any other shape.
func (s Shape) Format() func(int64) string {
	switch s {
	case Number, Numbers:
		return FormatInt
	case Sizes:
		return formatSize
	case Duration, Durations, Offsets:
		return FormatDuration
	case Rates:
		return formatRate
	case Percent, Percents:
		return FormatPercent
	case Millionths:
		return formatPPM
	}
	return nil
}

// longest returns the maximum length in bytes of one string in a value of this type, or 0
// if the type has no limit of its own.
func (s Shape) longest() int {
	switch s {
	case Name, Slug, Slugs:
		return MaxName
	case Flags:
		return MaxFlag
	case Command:
		return MaxWord
	}
	return 0
}

func (k Key) wantedInPlaceOfList() string {
	if k.Shape == Number {
		return "a number"
	}
	return "one mapping of keys"
}

// Wanted describes the values that the key accepts, for error messages.
func (k Key) Wanted() string {
	switch k.Shape {
	case Map:
		if k.OrList {
			return "a mapping of keys, or a list of such mappings"
		}
		return strings.Join(append([]string{"a mapping of keys"}, k.Choices...), ", or ")
	case List:
		return strings.Join(append([]string{"a list of mappings"}, k.Choices...), ", or ")
	case Literal:
		return "a single value"
	case Any:
		return k.Form
	case Text:
		return "a string of at most " + FormatInt(k.Hi) + " bytes"
	case Name:
		return "1 to 64 letters, digits, '.', '_' and '-'"
	case Slug:
		return "1 to 64 characters from a-z, 0-9 and '-', beginning with a letter"
	case Slugs:
		return "a name or a list of names, each 1 to 64 characters from a-z, 0-9 and '-'"
	case Choice:
		if k.Mapping != "" {
			return "one of " + strings.Join(k.Choices, ", ") + ", or a mapping with the key " + k.Mapping
		}
		return "one of " + k.listChoices()
	case OneOf:
		return "one of " + JoinNumbers(k.Set) + " or a list of them such as [" + JoinNumbers(k.Set[min(1, len(k.Set)-1):]) + "]"
	case Drawn:
		return "one of " + k.listChoices() + " or a list of them"
	case Choices:
		return "a list of " + strings.Join(k.Choices, ", ")
	case Flags:
		return "a list of flags such as --sync-every=1"
	case Command:
		return "a list with a program and its arguments such as [docker, kill, kafka-1]"
	case Address:
		return "host:port"
	case Number:
		if k.OrList {
			return "a whole number, " + k.Bounds() + ", or a list of mappings"
		}
		return "a whole number, " + k.Bounds()
	case Numbers:
		return "a whole number or a range such as 2..5, " + k.Bounds()
	case Sizes:
		return "a number of bytes such as 100 or 64KiB or a range such as 100..1099, " + k.Bounds()
	case Duration:
		text := "a duration in us, ms, s, m or h such as 300ms, 1.5s or 1m30s, " + k.Bounds()
		if k.OrMap {
			text += ", or a mapping of such durations"
		}
		return text
	case Durations:
		return "a duration in us, ms, s, m or h such as 300ms, 1.5s or 1m30s, or a range such as 300ms..2s, " + k.Bounds()
	case Offsets:
		return "a duration in us, ms, s, m or h such as 300ms or -1.5s, or a range such as -2s..2s, " + k.Bounds()
	case Rates:
		return "a whole number of messages per second such as 80/s or a range such as 20/s..80/s, " + k.Bounds()
	case Percent:
		return "a percentage such as 1% or 0.5%, " + k.Bounds()
	case Percents:
		return "a percentage such as 1% or 0.5% or a range such as 0.5%..20%, " + k.Bounds()
	case Millionths:
		return "parts per million such as 200ppm or a range such as -200ppm..200ppm, " + k.Bounds()
	}
	panic("form: shape has no description")
}

// JoinNumbers formats numbers as a comma-separated list.
func JoinNumbers(list []int64) string {
	var words []string
	for _, n := range list {
		words = append(words, FormatInt(n))
	}
	return strings.Join(words, ", ")
}

// Pattern replaces each list index in a full path with [].
func Pattern(path string) string {
	var out []string
	for _, word := range strings.Split(path, ".") {
		if _, isPosition := ParseInt(word); isPosition && len(out) > 0 {
			out[len(out)-1] += "[]"
			continue
		}
		out = append(out, word)
	}
	return strings.Join(out, ".")
}

// listChoices lists the values of a key of the shape Choice.
func (k Key) listChoices() string {
	if k.OrDuration {
		return strings.Join(k.Choices, ", ") + ", a duration such as 10s"
	}
	if k.Phrase != "" {
		return strings.Join(k.Choices, ", ") + ", or " + k.Phrase
	}
	return strings.Join(k.Choices, ", ")
}
