package form

import (
	"errors"
	"strconv"
	"strings"
	"unicode/utf16"

	"go.yaml.in/yaml/v4"
)

// repairBudget is how many bytes may be parsed again after repairs, in total. It allows
// about a hundred repairs in a typical file, and none in a very large one.
const repairBudget = 256 << 10

// shift records that a repair made a line longer or shorter after a column.
type shift struct{ line, column, by int }

// repair rewrites the source at the position of a syntax error, if the text there is
// unambiguous and most YAML parsers accept it. It reports whether it changed the source.
// This cannot be done before parsing, because only the parser knows whether a position is
// inside a string.
func (s *source) repair(err error) bool {
	var problem *yaml.LoadError
	if !errors.As(err, &problem) || problem.Mark.Line < 1 || problem.Mark.Line > len(s.lines) {
		return false
	}
	at := problem.Mark
	line := []rune(s.lines[at.Line-1])
	if at.Column < 1 || at.Column > len(line) {
		return false
	}
	before, rest := string(line[:at.Column-1]), string(line[at.Column-1:])
	inFlow := strings.Contains(problem.ContextMsg, "flow")
	switch {
	case rest[0] == '#' && strings.Contains(problem.Message, "comment"): // [a]# comment
		rest = ""
	case strings.HasPrefix(strings.TrimLeft(string(line), " \t"), "#") && rest[0] == '\t':
		before, rest = "", ""
	case strings.HasPrefix(rest, "-]"), strings.HasPrefix(rest, "-,"): // [cat, -]
		rest = `"-"` + rest[1:]
	case inFlow && strings.HasSuffix(before, ":") && (rest[0] == '[' || rest[0] == '{'): // {a:[1]}
		rest = " " + rest
	case strings.HasSuffix(before, `\u`) && surrogatePair(rest) != "": // as JSON writes an emoji
		before, rest = strings.TrimSuffix(before, `\u`), surrogatePair(rest)+rest[len(`d83d\ude00`):]
	default:
		return false
	}
	s.lines[at.Line-1] = before + rest
	if rest != "" {
		s.shifts = append(s.shifts, shift{at.Line, len([]rune(before)) + 1, len([]rune(before+rest)) - len(line)})
	}
	return true
}

// surrogatePair returns the character that a text such as d83d\ude00 starts with, or "".
func surrogatePair(text string) string {
	if len(text) < len(`d83d\ude00`) || text[4:6] != `\u` {
		return ""
	}
	high, errHigh := strconv.ParseUint(text[:4], 16, 16)
	low, errLow := strconv.ParseUint(text[6:10], 16, 16)
	if c := utf16.DecodeRune(rune(high), rune(low)); errHigh == nil && errLow == nil && c > 0xffff {
		return string(c)
	}
	return ""
}

// place formats a position of the repaired source as the position in the file.
func (s *source) place(line, column int) string {
	for i := len(s.shifts) - 1; i >= 0; i-- {
		if moved := s.shifts[i]; moved.line == line && column > moved.column {
			column = max(column-moved.by, moved.column)
		}
	}
	return s.format(line, column)
}
