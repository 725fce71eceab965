package form

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"pestle/internal/textfile"
)

// source is the text of a YAML file, in UTF-8 and split into lines.
type source struct {
	lines []string
	place func(line, column int) string
}

func newSource(data []byte, place func(line, column int) string) (*source, error) {
	text := strings.TrimLeft(string(textfile.Decode(data)), textfile.BOM)
	s := &source{lines: strings.Split(text, "\n"), place: place}
	return s, s.checkPunctuation()
}

func (s *source) errorAt(line, column int, format string, args ...any) error {
	// The parser puts the end of the input on a line that may not exist.
	if last := len(s.lines); line > last {
		line, column = last, utf8.RuneCountInString(s.lines[last-1])+1
	}
	return fmt.Errorf("%s: %s", s.place(max(line, 1), max(column, 1)), fmt.Sprintf(format, args...))
}

// punctuation holds the characters that count towards a file's limit on YAML tokens. List
// dashes and document markers count too.
const punctuation = `,:?[]{}&*!|>"'#%`

// checkPunctuation rejects a file with too many punctuation characters. Every YAML token is
// next to one, so this bounds the parser's time and memory. The limit on values would come
// too late, after the parser has built its whole tree.
func (s *source) checkPunctuation() error {
	count, inComment := 0, false
	for i, line := range s.lines {
		if strings.HasPrefix(line, "%TAG") {
			return s.errorAt(i+1, 1, "%%TAG directives are not supported; remove this line")
		}
		// A block of comment lines counts as one token. A line with a quote is counted in
		// full, because it may really be the end of a multi-line string.
		switch text := strings.TrimLeft(line, " \t"); {
		case text == "":
		case text[0] != '#' || strings.ContainsAny(text, `"'`):
			inComment = false
		case inComment:
			continue
		default:
			inComment, line = true, line[:len(line)-len(text)+1]
		}
		for at := range len(line) {
			marker := line[at] == '-' || line[at] == '.' && at == 2
			marker = marker && (at+1 == len(line) || line[at+1] == ' ' || line[at+1] == '\t')
			if !marker && strings.IndexByte(punctuation, line[at]) < 0 {
				continue
			}
			if count++; count > maxPunctuation {
				return s.errorAt(i+1, utf8.RuneCountInString(line[:at])+1,
					"the document is too large or nested too deeply: it has more than %d punctuation characters", maxPunctuation)
			}
		}
	}
	return nil
}

// placeholder is a private-use character that replaces characters which the YAML parser
// would reject or treat as line breaks. It is harmless in a comment, and is reported as an
// error in a key or value.
const placeholder = '\U0010FFFD'

// unreadable reports whether a character, decoded from size bytes, needs a placeholder.
func unreadable(c rune, size int) bool {
	switch c {
	case '\t':
		return false
	case utf8.RuneError:
		return size == 1
	case '\u2028', '\u2029', '\ufeff', '\ufffe', '\uffff', placeholder, pairMark:
		return true
	}
	return unicode.IsControl(c)
}

// readable returns the text for the parser. Every key and value keeps its position.
func (s *source) readable() string {
	var b strings.Builder
	for i, line := range s.lines {
		if i > 0 {
			b.WriteByte('\n')
		}
		// YAML allows tabs on blank lines and before comments, but the parser does not always.
		if rest := strings.TrimSpace(line); rest == "" || rest[0] == '#' && line[0] == '\t' {
			line = rest
		}
		// The parser accepts only the directive %YAML 1.1. The version makes no difference
		// to these files.
		if rest, ok := strings.CutPrefix(line, "%YAML 1.2"); ok {
			line = "%YAML 1.1" + rest
		}
		for line != "" {
			c, size := utf8.DecodeRuneInString(line)
			if unreadable(c, size) {
				c = placeholder
			}
			b.WriteRune(c)
			line = line[size:]
		}
	}
	return markPairs(b.String())
}

// unreadableIn returns the error for the first unreadable character of a line at or
// after a column, or nil.
func (s *source) unreadableIn(line, from int) error {
	rest := s.lines[line-1]
	for column := 1; rest != ""; column++ {
		c, size := utf8.DecodeRuneInString(rest)
		switch {
		case column < from || !unreadable(c, size):
			rest = rest[size:]
		case strings.ContainsRune(rest, 0):
			return s.errorAt(line, column, "%s", textfile.NotText)
		case c == utf8.RuneError:
			return s.errorAt(line, column, "invalid UTF-8 (byte 0x%02X); save the file as UTF-8", rest[0])
		case unicode.IsControl(c):
			return s.errorAt(line, column, "the control character %U is not allowed; remove it", c)
		default:
			return s.errorAt(line, column, "the invisible character %U is not allowed; remove it", c)
		}
	}
	return nil
}

// unreadableFrom returns the error for a scalar, starting at the given position, that
// contains an invalid or invisible character.
func (s *source) unreadableFrom(line, column int) error {
	for at, from := line, column; at <= len(s.lines); at, from = at+1, 1 {
		if err := s.unreadableIn(at, from); err != nil {
			return err
		}
	}
	return s.errorAt(line, column, "the character %U is not allowed; remove it", placeholder)
}

// specialSpace is the error for a non-breaking space, as in text copied from a web page.
const specialSpace = "the special space %U is used for indentation; replace it with a plain space"

// invisibleCause looks for a cause of a line's syntax error that an editor does not show,
// such as a non-breaking space. It returns an error that names the cause, or nil.
func (s *source) invisibleCause(line int) error {
	if line < 1 || line > len(s.lines) {
		return nil
	}
	column := 0
	for _, c := range s.lines[line-1] {
		column++
		if c == '\t' {
			return s.errorAt(line, column, "a tab is used for indentation; YAML allows only spaces there")
		}
		if isSpecialSpace(c) {
			return s.errorAt(line, column, specialSpace, c)
		}
		if c != ' ' && c != '-' {
			break
		}
	}
	return s.unreadableIn(line, 1)
}

// specialSpaceAfterKey returns an error for the first key, up to the given line, whose
// colon is followed by a Unicode space such as a non-breaking space. The parser reads such
// a line as plain text, and fails only later.
func (s *source) specialSpaceAfterKey(last int) error {
	for i, line := range s.lines[:min(max(last, 0), len(s.lines))] {
		key, rest, _ := strings.Cut(line, ":")
		if c, _ := utf8.DecodeRuneInString(rest); isSpecialSpace(c) && !strings.Contains(key, "#") {
			return s.errorAt(i+1, utf8.RuneCountInString(key)+2, "the special space %U follows a key; replace it with a plain space", c)
		}
	}
	return nil
}

func isSpecialSpace(c rune) bool { return c > unicode.MaxASCII && unicode.Is(unicode.Zs, c) }

// endOfBlock returns the last line of a block mapping whose keys start in a column. It
// searches from the line in which the last value starts, which may be a multi-line text.
func (s *source) endOfBlock(last, column int) int {
	for line := last + 1; line <= len(s.lines); line++ {
		text := s.lines[line-1]
		if strings.TrimSpace(text) == "" {
			continue
		}
		if indent := len(text) - len(strings.TrimLeft(text, " ")); indent < column {
			break
		}
		last = line
	}
	return last
}
