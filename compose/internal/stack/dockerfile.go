package stack

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/buildkit/frontend/dockerfile/command"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
	"github.com/moby/buildkit/frontend/dockerfile/shell"

	"pestle/internal/form"
)

// stage is what a stage of a Dockerfile adds to its base image, as far as reading it can tell.
type stage struct {
	Image
	name, base, dir string
	env             map[string]string
	copies          []Mount
}

// dockerfile follows the instructions of a Dockerfile.
type dockerfile struct {
	context  string
	given    object            // the service's build arguments
	defaults map[string]string // the default values of build arguments
	escape   rune
	earlier  map[string]stage // by name
	now      stage
}

// lastStage reads the stage of a service's Dockerfile that becomes its image. The stage is empty
// if the file is missing or invalid, which the build reports.
func (s *Service) lastStage() stage {
	d := dockerfile{
		context:  fmt.Sprint(s.Build["context"]),
		defaults: map[string]string{},
		earlier:  map[string]stage{},
		now:      stage{env: map[string]string{}},
	}
	d.given, _ = s.Build["args"].(object)
	text, inline := s.Build["dockerfile_inline"].(string)
	if !inline {
		content, _ := form.ReadBounded(absolute(d.context, fmt.Sprint(cmp.Or(s.Build["dockerfile"], "Dockerfile"))), largestConfig)
		text = string(content)
	}
	parsed, err := parser.Parse(strings.NewReader(text))
	if err != nil {
		return d.now
	}
	d.escape = parsed.EscapeToken
	for _, instruction := range parsed.AST.Children {
		d.follow(instruction)
	}
	target, _ := s.Build["target"].(string)
	if named, found := d.earlier[strings.ToLower(target)]; found {
		return named
	}
	return d.now
}

func (d *dockerfile) follow(instruction *parser.Node) {
	words := []string{}
	for n := instruction.Next; n != nil; n = n.Next {
		words = append(words, n.Value)
	}
	isJSON := instruction.Attributes["json"]
	if len(words) == 0 && !isJSON {
		return
	}
	switch strings.ToLower(instruction.Value) {
	case command.From:
		d.beginStage(words)
	case command.Arg:
		d.setDefaults(words)
	case command.Env:
		d.setVariables(words)
	case command.Cmd:
		d.now.Command = commandIn(words, isJSON)
	case command.Entrypoint:
		d.now.Entrypoint = commandIn(words, isJSON)
	case command.Expose:
		d.now.Ports = slices.Concat(d.now.Ports, strings.Fields(d.expand(strings.Join(words, " "))))
	case command.Workdir:
		d.now.dir = d.now.locate(d.expand(words[0]))
	case command.Copy, command.Add:
		d.addCopies(instruction, words)
	}
}

// beginStage follows FROM IMAGE or FROM IMAGE AS NAME.
func (d *dockerfile) beginStage(words []string) {
	if d.now.name != "" {
		d.earlier[d.now.name] = d.now
	}
	d.now = stage{} // the variables of one stage do not apply to the next FROM
	image := d.expand(words[0])
	d.now = d.earlier[strings.ToLower(image)]
	d.now.base = cmp.Or(d.now.base, image)
	d.now.env = maps.Collect(maps.All(d.now.env))
	d.now.name = ""
	if len(words) == 3 {
		d.now.name = strings.ToLower(words[2])
	}
}

func (d *dockerfile) setDefaults(pairs []string) {
	for _, pair := range pairs {
		if name, value, hasDefault := strings.Cut(pair, "="); hasDefault {
			d.defaults[name] = d.expand(value)
		}
	}
}

// setVariables follows ENV, whose words are a name, a value and a separator for each variable.
// All its values refer to the variables as they were before it.
func (d *dockerfile) setVariables(words []string) {
	values := map[string]string{}
	for variable := range slices.Chunk(words, 3) {
		values[d.expand(variable[0])] = d.expand(variable[1])
	}
	maps.Copy(d.now.env, values)
}

// addCopies follows COPY or ADD, unless the files come from another stage or image.
func (d *dockerfile) addCopies(instruction *parser.Node, words []string) {
	isFrom := func(flag string) bool { return strings.HasPrefix(flag, "--from") }
	if len(words) < 2 || slices.ContainsFunc(instruction.Flags, isFrom) {
		return
	}
	to := d.expand(words[len(words)-1])
	for _, word := range words[:len(words)-1] {
		if parser.MustParseHeredoc(word) == nil {
			source := d.expand(word)
			d.now.addCopy(Mount{Type: bindMount, Source: filepath.Join(d.context, source)}, source, to)
		}
	}
	for _, document := range instruction.Heredocs {
		d.now.addCopy(Mount{Type: contentMount, Source: d.textOf(document)}, document.Name, to)
	}
}

func (d *dockerfile) textOf(document parser.Heredoc) string {
	text := document.Content
	if document.Chomp {
		text = parser.ChompHeredocContent(text)
	}
	if !document.Expand {
		return text
	}
	lexer := shell.NewLex('\\')
	lexer.SkipProcessQuotes = true
	return d.expandWith(lexer, text)
}

// expand replaces the variables in a word, and removes its quotes.
func (d *dockerfile) expand(word string) string { return d.expandWith(shell.NewLex(d.escape), word) }

// expandWith returns "" for an invalid text, and for a large result, because each instruction can
// multiply the size of a variable.
func (d *dockerfile) expandWith(lexer *shell.Lex, text string) string {
	text, _, err := lexer.ProcessWord(text, d)
	if err != nil || len(text) > largestConfig {
		return ""
	}
	return text
}

// Get returns the value of a variable or a build argument, for shell.EnvGetter.
func (d *dockerfile) Get(name string) (value string, set bool) {
	given, _ := d.given[name].(string)
	value = cmp.Or(d.now.env[name], given, d.defaults[name])
	return value, value != ""
}

// Keys completes shell.EnvGetter. Expanding a word does not need it.
func (*dockerfile) Keys() []string { return nil }

func (s *stage) locate(name string) string { return absolute(cmp.Or(s.dir, "/"), name) }

// addCopy adds a mount whose source has the given name, with a target at or below the path to.
func (s *stage) addCopy(m Mount, name, to string) {
	m.Target = s.locate(to)
	toDirectory := strings.HasSuffix(to, "/") || to == "." || path.Ext(to) == "" && path.Ext(name) != ""
	if m.isFile() && toDirectory {
		m.Target = path.Join(m.Target, path.Base(name))
	}
	s.copies = append(slices.Clip(s.copies), m)
}

func commandIn(words []string, isJSON bool) []string {
	if isJSON {
		return words
	}
	return []string{"/bin/sh", "-c", words[0]}
}
