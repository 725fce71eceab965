package flagsource

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
	"github.com/spf13/pflag"

	"pestle/internal/form"
	"pestle/internal/textfile"
)

const (
	maxFileSize = 1 << 20
	maxProblems = 10 // number of problems in one file that are reported
)

// entry is one key of the file.
type entry struct {
	flag   *pflag.Flag
	key    string   // as it is written
	origin string   // file:line
	values []string // in the syntax of the command line
}

// readFile returns the valid entries of the configuration file, if there is one, and an
// error for the others.
func (s *Settings) readFile() ([]entry, error) {
	flag := s.flags.Lookup(FileFlag)
	if flag == nil || flag.Value.String() == "" {
		return nil, nil
	}
	path := flag.Value.String()
	data, err := textfile.Read(path, maxFileSize)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%s does not exist; correct the path, or create the file from the output of --print-config", path)
	}
	if err != nil {
		return nil, s.Explain(fmt.Errorf("--%s: %w", FileFlag, err))
	}
	text := textfile.Decode(data)
	if len(bytes.TrimSpace(text)) == 0 && path != os.DevNull {
		return nil, fmt.Errorf("%s is empty, as after a failed template or copy; to run with the defaults, put a comment into it or leave out --%s", path, FileFlag)
	}
	return s.parse(path, text)
}

// parse reads the text of a file. It uses the TOML library's parser instead of its decoder,
// because only the parser knows the line of each key.
func (s *Settings) parse(path string, text []byte) (entries []entry, _ error) {
	var (
		parser   unstable.Parser
		problems []error
	)
	parser.Reset(text)
	for parser.NextExpression() {
		if len(problems) == maxProblems {
			problems = append(problems, fmt.Errorf("%s: the rest of the file was not checked", path))
			break
		}
		node := parser.Expression()
		var parts []string
		var start unstable.Range
		for part := node.Key(); part.Next(); {
			parts, start = append(parts, string(part.Node().Data)), part.Node().Raw
		}
		e := entry{key: strings.Join(parts, "."), origin: fmt.Sprintf("%s:%d", path, parser.Shape(start).Start.Line)}
		if err := s.resolve(&e, node, entries); err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", e.origin, err))
		} else {
			entries = append(entries, e)
		}
	}
	if err := parser.Error(); err != nil {
		problems = append(problems, syntaxError(path, text, err))
	}
	return entries, errors.Join(problems...)
}

// syntaxError adds the line and a remedy to an error of the parser. It does not quote the
// line, which may hold a secret.
func syntaxError(path string, text []byte, err error) error {
	offset := len(text)
	if located, ok := errors.AsType[*unstable.ParserError](err); ok && len(located.Highlight) > 0 {
		offset = min(offset, max(0, cap(text)-cap(located.Highlight))) // Highlight is a part of text
	}
	before := text[:offset]
	if offset == len(text) {
		before = bytes.TrimRight(before, "\n")
	}
	line, _, _ := strings.Cut(string(text[bytes.LastIndexByte(before, '\n')+1:]), "\n")
	remedy := `each line must be key = value, with text and durations in quotes, as in: msg_timeout = "90s"`
	switch {
	case strings.ContainsRune(line, 0):
		remedy = textfile.NotText
	case strings.ContainsAny(line, "“”„‘’"):
		remedy = `replace the typographic quotes with plain ones (")`
	case strings.ContainsAny(line, "\u00a0\u200b\ufeff\u3000"):
		remedy = "the line has an invisible character, such as a no-break space; type it again"
	case strings.Contains(line, `\`):
		remedy = `put a value with backslashes in single quotes, as in: data_path = 'C:\data'`
	}
	return fmt.Errorf("%s:%d: the file is not valid TOML (%.120s); %s", path, 1+bytes.Count(before, []byte("\n")), err.Error(), remedy)
}

// resolve finds the flag and the values of an entry.
func (s *Settings) resolve(e *entry, node *unstable.Node, earlier []entry) (err error) {
	if node.Kind != unstable.KeyValue {
		return fmt.Errorf("the file cannot have sections; remove the line [%.80s]", e.key)
	}
	e.flag = s.byKey[underscored(e.key)]
	switch {
	case e.flag == nil:
		keys := slices.DeleteFunc(slices.Sorted(maps.Keys(s.byKey)), func(key string) bool { return !InFile(s.byKey[key]) })
		short := fmt.Sprintf("%.80s", e.key)
		remedy := form.DidYouMean(strings.ToLower(short), keys)
		if remedy == "" {
			remedy = "; remove it, or see --print-config for the keys"
		}
		return fmt.Errorf("unknown key %q%s", short, remedy)
	case !InFile(e.flag):
		return fmt.Errorf("%s cannot be set in the file; give --%s on the command line", e.key, e.flag.Name)
	}
	if i := slices.IndexFunc(earlier, func(other entry) bool { return other.flag == e.flag }); i >= 0 {
		return fmt.Errorf("%s is already set at %s; remove one of the two", e.key, earlier[i].origin)
	}
	if e.values, err = values(e.flag, node.Value()); err != nil {
		return fmt.Errorf("%s %w", e.key, err)
	}
	return nil
}

// values converts a TOML value to the syntax of the command line. As in nsqd, a list can
// also be one string with commas.
func values(flag *pflag.Flag, node *unstable.Node) (list []string, _ error) {
	switch {
	case node.Kind == unstable.String && isList(flag):
		return splitList(string(node.Data)), nil
	case node.Kind != unstable.Array:
		value, err := scalar(flag, node)
		return []string{value}, err
	case !isList(flag):
		return nil, errors.New("is a list; it must be a single value")
	}
	for item := node.Children(); item.Next(); {
		value, err := scalar(flag, item.Node())
		if err != nil {
			return nil, err
		}
		list = append(list, value)
	}
	return list, nil
}

func scalar(flag *pflag.Flag, node *unstable.Node) (string, error) {
	text := string(node.Data)
	switch node.Kind {
	case unstable.Array, unstable.InlineTable:
		return "", errors.New("has a table or a nested list; it must have text, numbers, true or false")
	case unstable.Integer:
		if n, err := strconv.ParseInt(text, 0, 64); err == nil && flag.Value.Type() == "duration" {
			return fmt.Sprintf("%dms", n), nil // as in nsqd
		}
	}
	return text, nil
}

// setFromFile sets the flag of an entry. The empty string selects the default of a flag that
// is not a string, because nsqd's example file has tls_min_version = "".
func (s *Settings) setFromFile(e entry) error {
	if slices.Equal(e.values, []string{""}) && e.flag.Value.Type() != "string" {
		return nil
	}
	if err := s.set(e.flag, e.values, e.origin); err != nil {
		return fmt.Errorf("%s: %s %w", e.origin, e.key, err)
	}
	return nil
}

// Reread reads the file again, and sets no flag. It returns the value that the named flag
// would have after a restart, and the keys of the other flags that a restart would change.
func (s *Settings) Reread(name string) (value string, changed []string, _ error) {
	entries, err := s.readFile()
	if err != nil {
		return "", nil, err
	}
	valuesIn := func(entries []entry, flag *pflag.Flag) []string {
		if i := slices.IndexFunc(entries, func(e entry) bool { return e.flag == flag }); i >= 0 {
			return entries[i].values
		}
		return nil
	}
	s.flags.VisitAll(func(flag *pflag.Flag) {
		switch now := valuesIn(entries, flag); {
		case flag.Name != name:
			if !s.overrides[flag.Name] && !slices.Equal(now, valuesIn(s.entries, flag)) {
				changed = append(changed, Key(flag))
			}
		case s.overrides[name]:
			value = flag.Value.String()
		case len(now) == 0:
			value = flag.DefValue
		default:
			value = now[0]
		}
	})
	return value, changed, nil
}
