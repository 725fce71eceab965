//det:ring0

package form

import (
	"fmt"
	"strings"
)

// Shape says how a key's value is written.
type Shape uint8

// Values of a Shape.
const (
	Map        Shape = iota // mapping with keys of its own
	List                    // list of mappings
	Text                    // any words; line breaks are read as spaces
	Name                    // topic or channel
	Slug                    // name of a scenario or fault line
	Choice                  // one of Key.Choices
	Choices                 // list of different choices
	Drawn                   // one of Key.Choices or list of different ones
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
	Percent                 // share with one decimal place at most
	Percents                // share or range of them
	Millionths              // parts per million, negative ones too, or range of them
	OneOf                   // one of Key.Set or list of different ones
)

// Key is one key of a file. The table of all keys is the only place that knows
// them: whoever reads the file, its schema for editors and the handbook follow it.
type Key struct {
	Path     string // from the top; the items of a list are [].
	Shape    Shape
	Lo, Hi   int64    // bounds of a number (in ns, permille, bytes …) or of a list's length
	Choices  []string // for choices
	Set      []int64  // for a number of a set
	Required bool     // in a mapping that is there
	Default  string   // default, as it would be written; "" none
	About    string

	// To says, in a scenario, which number of the plan it is: a part of the plan, a dot and the
	// number's name there, such as producer.pending. With two names, min..max,
	// both ends of the range stand in the plan; else one number of it is drawn.
	To   string
	Fine bool // a duration drawn in microseconds even where whole milliseconds would do
}

// Table is the table of all keys, a mapping before its own keys.
type Table []Key

// At returns the key of a path whose list positions are already [].
func (t Table) At(path string) (Key, bool) {
	for _, k := range t {
		if k.Path == path {
			return k, true
		}
	}
	return Key{}, false
}

// Must is at for the paths that the loader itself spells out.
func (t Table) Must(path string) Key {
	k, ok := t.At(path)
	if !ok {
		panic("form: no key " + path)
	}
	return k
}

// Children lists the last words of the keys directly below a pattern.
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

// Bounds writes the key's bounds as its values are written, "" without any.
func (k Key) Bounds() string {
	format := k.Shape.Format()
	if format == nil {
		return ""
	}
	return fmt.Sprintf("%s..%s", format(k.Lo), format(k.Hi))
}

// Format returns how a number of the shape is written, nil for other shapes.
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

// longest returns how many bytes one word of the shape may have, or 0 if the shape
// has no limit of its own.
func (s Shape) longest() int {
	switch s {
	case Name, Slug:
		return MaxName
	case Flags:
		return MaxFlag
	case Command:
		return MaxWord
	}
	return 0
}

// Wanted says in words how the key's value is written.
func (k Key) Wanted() string {
	switch k.Shape {
	case Map:
		return "a mapping of keys"
	case List:
		return "a list of mappings"
	case Text:
		return "a text of at most " + FormatInt(k.Hi) + " bytes"
	case Name:
		return "1 to 64 letters, digits, '.', '_' and '-'"
	case Slug:
		return "1 to 64 of a-z, 0-9 and '-', beginning with a letter"
	case Choice:
		return "one of " + strings.Join(k.Choices, ", ")
	case OneOf:
		return "one of " + JoinNumbers(k.Set) + " or a list of them such as [" + JoinNumbers(k.Set[1:]) + "]"
	case Drawn:
		return "one of " + strings.Join(k.Choices, ", ") + " or a list of them"
	case Choices:
		return "a list of " + strings.Join(k.Choices, ", ")
	case Flags:
		return "a list of flags such as --sync-every=1"
	case Command:
		return "a list with a program and its arguments such as [docker, kill, kafka-1]"
	case Address:
		return "host:port"
	case Number:
		return "a whole number, " + k.Bounds()
	case Numbers:
		return "a whole number or a range such as 2..5, " + k.Bounds()
	case Sizes:
		return "a number of bytes such as 100 or 64KiB or a range such as 100..1099, " + k.Bounds()
	case Duration:
		return "a duration in us, ms, s, m or h such as 300ms, 1.5s or 1m30s, " + k.Bounds()
	case Durations:
		return "a duration in us, ms, s, m or h such as 300ms, 1.5s or 1m30s, or a range such as 300ms..2s, " + k.Bounds()
	case Offsets:
		return "a duration in us, ms, s, m or h such as 300ms or -1.5s, or a range such as -2s..2s, " + k.Bounds()
	case Rates:
		return "whole messages per second such as 80/s or a range such as 20/s..80/s, " + k.Bounds()
	case Percent:
		return "a percentage such as 1% or 0.5%, " + k.Bounds()
	case Percents:
		return "a percentage such as 1% or 0.5% or a range such as 0.5%..20%, " + k.Bounds()
	case Millionths:
		return "parts per million such as 200ppm or a range such as -200ppm..200ppm, " + k.Bounds()
	}
	panic("form: shape without words")
}

// JoinNumbers writes a list of numbers for people.
func JoinNumbers(list []int64) string {
	var words []string
	for _, n := range list {
		words = append(words, FormatInt(n))
	}
	return strings.Join(words, ", ")
}

// Pattern replaces the positions in lists of a full path by [].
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
