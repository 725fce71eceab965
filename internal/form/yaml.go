package form

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v4"

	"pestle/internal/textfile"
)

// ReadBounded reads a file of at most limit bytes. It fails for a larger file without
// loading all of it.
func ReadBounded(path string, limit int64) ([]byte, error) { return textfile.Read(path, limit) }

// Read parses source and validates it against table. Error messages use the given file
// name, and call the file by the last argument, such as "policy".
func Read(file string, source []byte, table Table, whole string) (Values, error) {
	root, err := Parse(source, In(file))
	if err != nil {
		return Values{}, err
	}
	return Check(table, root, whole)
}

// In returns a function that formats a position as file:line:column.
func In(file string) func(line, column int) string {
	return func(line, column int) string { return fmt.Sprintf("%s:%d:%d", file, line, column) }
}

// Parse reads one YAML document, and expands its aliases and merge keys. Empty
// documents before and after it are ignored. place formats a position for errors.
func Parse(data []byte, place func(line, column int) string) (*Node, error) {
	src, err := newSource(data, place)
	if err != nil {
		return nil, err
	}
	root, err := onlyDocument(src)
	if problem, ok := errors.AsType[*yaml.LoadError](err); ok {
		return nil, src.syntaxError(problem)
	}
	if err != nil {
		return nil, err
	}
	e := expander{src: src, open: map[*yaml.Node]bool{}}
	return e.node(root, 1)
}

// onlyDocument returns the root of the one document that is not empty.
func onlyDocument(src *source) (root *yaml.Node, err error) {
	defer func() {
		// The library panics when its own assertions fail. Report that as invalid input.
		if problem := recover(); problem != nil {
			root, err = nil, src.errorAt(1, 1, "invalid YAML: %v", problem)
		}
	}()
	loader, err := yaml.NewLoader(strings.NewReader(src.readable()), yaml.WithPlugin(depthLimit{}))
	if err != nil {
		return nil, fmt.Errorf("start the YAML parser: %w", err)
	}
	for {
		var document yaml.Node
		switch err := loader.Load(&document); {
		case errors.Is(err, io.EOF) && root == nil:
			return nil, src.errorAt(1, 1, "the input is empty, or has only comments")
		case errors.Is(err, io.EOF):
			return root, nil
		case err != nil:
			return nil, err
		}
		switch n := document.Content[0]; {
		case isNull(n) && n.Value == "":
		case root != nil:
			return nil, src.errorAt(n.Line, n.Column, "a second YAML document starts here; a file holds one, so remove the --- before it or split the file")
		default:
			root = n
		}
	}
}

var errTooDeep = fmt.Errorf("lists and mappings are nested more than %d levels deep", maxDepth)

// depthLimit stops the parser as soon as the nesting is too deep.
type depthLimit struct{}

func (depthLimit) CheckDepth(depth int, _ *yaml.DepthContext) error {
	if depth > maxDepth {
		return errTooDeep
	}
	return nil
}

// CheckAlias accepts everything, because this package expands and limits YAML aliases
// itself, after parsing.
func (depthLimit) CheckAlias(int, int) error { return nil }

// syntaxError turns an error of the parser into one line, with the likely cause.
func (s *source) syntaxError(problem *yaml.LoadError) error {
	at, opened := problem.Mark, problem.ContextMark
	if problem.Message == errTooDeep.Error() {
		return s.errorAt(at.Line, at.Column, "%v", errTooDeep)
	}
	if name, ok := strings.CutPrefix(problem.Message, "unknown anchor '"); ok {
		name = strings.TrimSuffix(name, "' referenced")
		return s.errorAt(at.Line, at.Column, "the alias %s has no anchor; define %s earlier in the file, or quote the text", quote("*"+name), quote("&"+name))
	}
	// The parser notices a missing colon, quote or bracket only later.
	what := problem.Message
	switch context := problem.ContextMsg; {
	case strings.HasSuffix(context, "simple key"):
		at, what = opened, "this line is not of the form \"key: value\""
	case strings.HasSuffix(context, "quoted scalar") && strings.HasPrefix(what, "found unexpected"):
		at, what = opened, "this quote is never closed"
	case strings.Contains(context, "flow") && at.Line >= len(s.lines) && at.Column == 1:
		at, what = opened, "the input ends before this list or mapping is closed"
	case strings.Contains(context, "flow") && at.Line > opened.Line:
		what += fmt.Sprintf(" for the bracket in line %d, column %d", opened.Line, opened.Column)
	case strings.HasPrefix(what, "mapping values are not allowed"):
		what += `; check the indentation, and quote a text that contains ": "`
	case at.Line >= 1 && at.Line <= len(s.lines) && strings.HasPrefix(s.lines[at.Line-1], "```"):
		what = "this line is a Markdown code fence; remove it"
	case strings.HasSuffix(what, "cannot start any token"):
		what += "; quote a text that starts with a special character"
	case strings.HasPrefix(context, "while parsing a block"):
		what += "; check the indentation and the quotes"
	}
	for _, line := range []int{at.Line, problem.Mark.Line} {
		if err := s.invisibleCause(line); err != nil {
			return err
		}
	}
	return cmp.Or(s.specialSpaceAfterKey(at.Line), s.errorAt(at.Line, at.Column, "invalid YAML: %s", what))
}
