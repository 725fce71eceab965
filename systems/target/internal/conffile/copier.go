package conffile

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file follows the includes, and takes settings out of the texts.

// copier holds the state of Read.
type copier struct {
	format
	Copy
	files    []*file
	settings []*setting // of all files, in the order in which the broker reads them
	open     []string   // the paths of the files that are being read
	patterns []*regexp.Regexp
}

// file is one of the owner's files.
type file struct {
	path, name string // name is that of the copy
	text       string
	edits      []edit
}

// edit replaces some bytes of a file. Their line breaks stay.
type edit struct {
	from, to int
	with     string
}

// setting is an entry of a file.
type setting struct {
	entry
	file    *file
	dropped bool
	edited  int // the number of its edit in the file, from 1
}

// where returns the file and the line of a setting.
func (s *setting) where() string {
	return fmt.Sprintf("%s:%d", s.file.path, lineAt(s.file.text, s.from))
}

func lineAt(text string, offset int) int { return 1 + strings.Count(text[:offset], "\n") }

// replace gives a setting another text in the copy. The last call counts.
func (s *setting) replace(with string) {
	if s.edited == 0 {
		s.file.edits = append(s.file.edits, edit{from: s.from, to: s.to})
		s.edited = len(s.file.edits)
	}
	s.file.edits[s.edited-1].with = with
}

// addText reads a file, and does not look for settings in it.
func (c *copier) addText(path string) (*file, error) {
	if len(c.files) == maxFiles {
		return nil, fmt.Errorf("%s includes more than %d files", c.files[0].path, maxFiles)
	}
	text, err := readText(path)
	if err != nil {
		return nil, err
	}
	f := &file{path: path, name: filepath.Base(path), text: text}
	if len(c.files) > 0 { // a name that needs no quotes, and that no broker reads by itself
		f.name = fmt.Sprintf("%d-%s.included", len(c.files), regexp.MustCompile(`[^\w.-]`).ReplaceAllString(f.name, "_"))
	}
	c.files = append(c.files, f)
	return f, nil
}

// add reads a file that stands in the block with a prefix, and the files that it includes.
func (c *copier) add(path, prefix string) (*file, error) {
	f, err := c.addText(path)
	if err != nil {
		return nil, err
	}
	if err := refuseOtherFormat(path, f.text); err != nil {
		return nil, err
	}
	entries, err := c.scan(f.text, prefix)
	if err != nil {
		return nil, fmt.Errorf("%s:%w", path, err)
	}
	c.open = append(c.open, path)
	defer func() { c.open = c.open[:len(c.open)-1] }()
	return f, c.take(f, entries)
}

// take decides what becomes of each entry of a file.
func (c *copier) take(f *file, entries []entry) error {
	droppedTo := 0
	for _, e := range entries {
		s := &setting{entry: e, file: f, dropped: e.from < droppedTo}
		prefix, isInclude := strings.CutSuffix(e.key, "include")
		isInclude = isInclude && c.include != nil && (prefix == "" || strings.HasSuffix(prefix, "."))
		if e.key != "" {
			c.settings = append(c.settings, s)
		}
		switch why := c.whyTied(e.key); {
		case s.dropped:
		case e.key == "":
			s.replace("")
		case why != "":
			c.drop(s, why)
			droppedTo = e.to
		case isInclude:
			if err := c.follow(s, prefix); err != nil {
				return err
			}
		}
	}
	return nil
}

// whyTied returns the reason of the first rule that matches a key, or "".
func (c *copier) whyTied(key string) string {
	for i, r := range c.rules {
		if i == len(c.patterns) {
			c.patterns = append(c.patterns, regexp.MustCompile(`(?i)^(`+r.keys+`)$`))
		}
		if c.patterns[i].MatchString(key) {
			return r.why
		}
	}
	return ""
}

func (c *copier) drop(s *setting, why string) {
	s.dropped = true
	s.replace("")
	c.override(s.key, why)
}

func (c *copier) override(key, why string) {
	if o := (Override{key, why}); !slices.Contains(c.Overridden, o) {
		c.Overridden = append(c.Overridden, o)
	}
}

// follow copies the files that a setting includes, and makes it name the copies.
func (c *copier) follow(s *setting, prefix string) error {
	found, err := c.locate(s)
	if err != nil {
		return err
	}
	var lines []string
	for _, path := range found {
		if slices.ContainsFunc(c.open, func(other string) bool { return isSameFile(path, other) }) {
			return fmt.Errorf("%s: %s includes itself", s.where(), path)
		}
		f, err := c.add(path, prefix)
		if err != nil {
			return err
		}
		lines = append(lines, c.include(f.name))
	}
	s.replace(strings.Join(lines, "\n"))
	return nil
}

func isSameFile(a, b string) bool {
	first, noFirst := os.Stat(a)
	second, noSecond := os.Stat(b)
	return noFirst == nil && noSecond == nil && os.SameFile(first, second)
}

// locate returns the files that a setting names with a path or a pattern. A file in a repository often
// has the paths of a server or a container. So if a path leads nowhere, ever shorter ends of it are
// tried from the directory of the file.
func (c *copier) locate(s *setting) ([]string, error) {
	named := unquote(s.value)
	dir, end := filepath.Dir(s.file.path), filepath.ToSlash(named)
	written := named
	if !filepath.IsAbs(named) {
		written = filepath.Join(dir, named)
	}
	if found := existing(written); found != nil {
		return found, nil
	}
	for more := true; more; _, end, more = strings.Cut(end, "/") {
		if matches(`^[^/]*[*?\[]|^/*$`, end) { // it would match unrelated files
			break
		}
		if found := existing(filepath.Join(dir, end)); found != nil {
			c.note("%s names %s, which is not on this machine, so the test takes %s.", s.file.name, named, end)
			return found, nil
		}
	}
	if strings.ContainsAny(named, "*?[") {
		c.note("%s names %s, which matches no file on this machine.", s.file.name, named)
		return nil, nil
	}
	return nil, fmt.Errorf("%s: %s names %s, which is neither there nor beside the file; put it into %s", s.where(), s.key, named, dir)
}

// existing returns a path that exists, or else what it matches as a pattern.
func existing(path string) []string {
	if _, err := os.Lstat(path); err == nil {
		return []string{path}
	}
	found, _ := filepath.Glob(path) // an invalid pattern matches nothing
	return found
}

func (c *copier) note(format string, args ...any) {
	c.Notes = append(c.Notes, fmt.Sprintf(format, args...))
}

// last returns the last setting whose key matches a regular expression, or nil. It may have been dropped.
func (c *copier) last(keys string) *setting {
	wanted := regexp.MustCompile(`(?i)^(` + keys + `)$`)
	for _, s := range slices.Backward(c.settings) {
		if wanted.MatchString(s.key) {
			return s
		}
	}
	return nil
}

// value returns the value of that setting in lower case, or "".
func (c *copier) value(keys string) string {
	if s := c.last(keys); s != nil {
		return strings.ToLower(unquote(s.value))
	}
	return ""
}

// countNodes chooses a cluster if there is a setting that shows one.
func (c *copier) countNodes(evidence *setting) {
	c.Nodes, c.WhyNodes = 1, "the file shows no sign of a cluster"
	if evidence != nil {
		c.Nodes, c.WhyNodes = 3, "the file has "+evidence.key
	}
}

// render returns the text with its edits.
func (f *file) render() string {
	slices.SortStableFunc(f.edits, func(a, b edit) int { return a.from - b.from })
	var text strings.Builder
	done := 0
	for _, e := range f.edits {
		if e.from < done { // it is inside a block that has been dropped
			continue
		}
		text.WriteString(f.text[done:e.from] + e.with + strings.Repeat("\n", strings.Count(f.text[e.from:e.to], "\n")))
		done = e.to
	}
	return strings.TrimRight(text.String()+f.text[done:], " \t\n") + "\n"
}

// scanLines returns the entries that split finds in the lines of a text, which it gets without the white
// space around them. The rest of a line after the first length bytes is a comment.
func scanLines(text string, split func(line string) (key, value string, length int)) (entries []entry) {
	at := 0
	for line := range strings.Lines(text) {
		trimmed := strings.TrimSpace(line)
		from := at + strings.Index(line, trimmed)
		key, value, length := split(trimmed)
		if length > 0 {
			entries = append(entries, entry{key, value, from, from + length})
		}
		if length < len(trimmed) {
			entries = append(entries, entry{from: from + length, to: from + len(trimmed)})
		}
		at += len(line)
	}
	return entries
}

// cutWord splits a text after its first word, which ends at white space or at one of some characters.
func cutWord(text, ends string) (word, rest string) {
	end := strings.IndexAny(text+" ", " \t"+ends)
	return text[:end], strings.TrimSpace(text[end:])
}
