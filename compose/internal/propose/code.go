package propose

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// This file finds blocks and definitions in any of the languages. It goes by indentation, which
// formatted code has in all of them.

// place is a position in a file.
type place struct {
	file   *file
	offset int
}

// longestBlock is the number of bytes that are read of one function, class or call.
const longestBlock = 12 << 10

func indentation(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }

var continuesBlock = regexp.MustCompile(`^\s*([)\]{}]|(end|rescue|ensure)\b)`)

// block returns the text from a place to the end of the statement or definition in its line. The
// block of a decorator or an annotation includes what it decorates.
func (p place) block() string {
	start := strings.LastIndexByte(p.file.text[:p.offset], '\n') + 1
	text := p.file.text[start:min(len(p.file.text), p.offset+longestBlock)]
	depth, length, decorated := indentation(text), 0, true
	for line := range strings.Lines(text) {
		trimmed := strings.TrimSpace(line)
		begins := trimmed != "" && indentation(line) <= depth && (indentation(line) < depth || !continuesBlock.MatchString(line))
		if begins && !decorated {
			break
		}
		if begins {
			decorated = trimmed[0] == '@'
		}
		length += len(line)
	}
	return text[min(p.offset-start, length):length]
}

// enclosing returns the lines that open the blocks around a place, the innermost first.
func (p place) enclosing() (lines []string) {
	above := strings.Split(p.file.text[:p.offset], "\n")
	depth := indentation(p.file.text[p.offset-len(above[len(above)-1]):])
	for _, line := range slices.Backward(above) {
		if strings.TrimSpace(line) != "" && indentation(line) < depth {
			lines = append(lines, line)
			depth = indentation(line)
		}
	}
	return lines
}

// split returns the items of a list that begins a text, and ends at an unmatched bracket.
func split(text string) (items []string) {
	text = text[:min(len(text), longestBlock)]
	depth, start, quote := 0, 0, byte(0)
	for i := 0; i < len(text) && depth >= 0; i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case quote != 0 && (c == quote || c == '\n' && quote != '`'):
			quote = 0
		case quote != 0:
		case strings.IndexByte("\"'`", c) >= 0:
			quote = c
		case strings.IndexByte("([{", c) >= 0:
			depth++
		case strings.IndexByte(")]}", c) >= 0 && depth == 0:
			text = text[:i]
		case strings.IndexByte(")]}", c) >= 0:
			depth--
		case c == ',' && depth == 0:
			items = append(items, strings.TrimSpace(text[start:i]))
			start = i + 1
		}
	}
	if last := strings.TrimSpace(text[start:]); last != "" {
		items = append(items, last)
	}
	return items
}

// arguments returns the arguments of a call whose opening parenthesis ends the match. There is at
// least one, which may be empty.
func (m match) arguments() []string {
	if items := split(m.file.text[m.end:]); len(items) > 0 {
		return items
	}
	return []string{""}
}

// keyword returns the value of the first argument with one of some names, or "".
func keyword(arguments []string, names ...string) string {
	for _, argument := range arguments {
		if m := keywordArgument.FindStringSubmatch(argument); m != nil && slices.Contains(names, m[1]) {
			return m[2]
		}
	}
	return ""
}

// find returns the first group of a pattern's first match that is not empty, or "".
func find(pattern *regexp.Regexp, text string) string {
	if m := pattern.FindStringSubmatch(text); m != nil {
		return cmp.Or(m[1:]...)
	}
	return ""
}

// findAll is find for each match.
func findAll(pattern *regexp.Regexp, text string) (list []string) {
	for _, m := range pattern.FindAllStringSubmatch(text, mostMatches) {
		list = append(list, cmp.Or(m[1:]...))
	}
	return list
}

var (
	keywordArgument = regexp.MustCompile(`(?s)^\{?\s*(\w+)\s*[=:]\s*(.*?)\s*\}?$`)
	literal         = regexp.MustCompile("^[\\[{]?\\s*[rf]?(?:\"([^\"\n]*)\"|'([^'\n]*)'|`([^`\n]*)`)")
	reference       = regexp.MustCompile(`^[\w.]+$`)
	interpolation   = regexp.MustCompile(`\$?\{[\w.]*[A-Z]{2}\w*\}`)
	identifier      = regexp.MustCompile(`\b[A-Za-z_][\w.]{2,}`)
)

func lastName(reference string) string { return reference[strings.LastIndexAny(reference, ".:")+1:] }

// text returns the value of a string literal or of a constant, or "".
func (t *Tree) text(expression string) string {
	if reference.MatchString(expression) {
		return t.constant(lastName(expression))
	}
	return interpolation.ReplaceAllStringFunc(find(literal, expression), func(name string) string {
		return t.constant(lastName(strings.Trim(name, "${}")))
	})
}

// secretName matches the names of constants whose values must not be printed.
var secretName = regexp.MustCompile(`(?i)secret|passw|token|key`)

func (t *Tree) constant(name string) string {
	if name == "" || secretName.MatchString(name) {
		return ""
	}
	assignment := regexp.MustCompile(`\b` + regexp.QuoteMeta(name) + `(?:\s*:\s*\w+)?\s*:?=\s*(?:[\w.]+\s*(?:\|\||\?\?)\s*)?["']([\w./:-]*)["']`)
	for _, f := range t.files {
		if f.language < manifest && strings.Contains(f.text, name) && assignment.MatchString(f.text) {
			return find(assignment, f.text)
		}
	}
	return ""
}

// definitionIn matches a line that defines a function or a type.
var definitionIn = map[language]*regexp.Regexp{
	python: regexp.MustCompile(`^\s*(?:async def|def|class) (\w+)`),
	ruby:   regexp.MustCompile(`^\s*(?:def (?:self\.)?|class (?:\w+::)*)(\w+)`),
	golang: regexp.MustCompile(`^func (?:\([^)]*\) )?(\w+)|^\s*type (\w+) struct`),
	java:   regexp.MustCompile(`\b(?:class|record|enum|fun) (\w+)|^\s*(?:public|private|protected) [^=(]*?(\w+)\(`),
	javascript: regexp.MustCompile(`\b(?:function|class|interface|enum) (\w+)|(\w+)\s*[=:]\s*(?:\w+\()?(?:async\b|function\b|\([^()]*\)\s*=>)|` +
		`^\s+(?:(?:public|private|static|async) )*(\w+)\((?:.*\{|)$`),
}

var controlWords = []string{"if", "for", "while", "switch", "catch", "function", "constructor", "return"}

func (t *Tree) findDefinitions() map[string][]place {
	const longestLine = 300
	all := map[string][]place{}
	for _, f := range t.files {
		pattern, offset := definitionIn[f.language], 0
		if pattern == nil {
			continue
		}
		for line := range strings.Lines(f.text) {
			name := find(pattern, strings.TrimRight(line[:min(len(line), longestLine)], " \n"))
			if name != "" && !slices.Contains(controlWords, name) {
				all[name] = append(all[name], place{f, offset})
			}
			offset += len(line)
		}
	}
	return all
}

// closeness rates how likely code in one file means a name in another, if it qualifies the name with a
// module or an object.
func closeness(from, to *file, qualifier string) int {
	shared := 0
	for shared < min(len(from.path), len(to.path)) && from.path[shared] == to.path[shared] {
		shared++
	}
	const named = 1000 // more than any path's length
	if namesModule(qualifier, to) {
		return named + shared
	}
	return shared
}

// namesModule reports whether a qualifier has the name of a file's module.
func namesModule(qualifier string, f *file) bool {
	return qualifier != "" && strings.HasSuffix(squeezed(f.module()), squeezed(qualifier))
}

var separators = strings.NewReplacer("_", "", "-", "", ".", "", "/", "")

// squeezed returns a name without its separators and capitals, so that orderService equals order.service.
func squeezed(name string) string { return strings.ToLower(separators.Replace(name)) }

// define returns the definition that code at a place probably means by a name.
func (t *Tree) define(from place, qualifier, name string) (best place, found bool) {
	highest := -1
	for _, p := range t.definitions()[name] {
		isCaller := qualifier != "" && p.file == from.file && p.offset >= from.offset && len(t.definitions()[name]) > 1
		rating := closeness(from.file, p.file, qualifier)
		if isCaller { // a handler often has the name of the method that it calls
			rating = 0
		}
		if p.file.language == from.file.language && rating > highest {
			best = p
			highest = rating
		}
	}
	return best, highest >= 0
}

// excerpt is a piece of code.
type excerpt struct {
	place
	text string
}

func (p place) excerpt() excerpt { return excerpt{p, p.block()} }

// used returns the definitions that some code names, except those in seen, and adds them to seen.
func (t *Tree) used(code []excerpt, seen map[place]bool) (list []excerpt) {
	const most = 30
	for _, e := range code {
		for _, dotted := range identifier.FindAllString(e.text, mostMatches) {
			qualifier := ""
			for name := range strings.SplitSeq(dotted, ".") {
				p, found := t.define(e.place, qualifier, name)
				if found && !seen[p] && len(list) < most {
					seen[p] = true
					list = append(list, p.excerpt())
				}
				qualifier = name
			}
		}
	}
	return list
}

func textOf(code []excerpt) string {
	var b strings.Builder
	for _, e := range code {
		b.WriteString(e.text + "\n")
	}
	return b.String()
}
