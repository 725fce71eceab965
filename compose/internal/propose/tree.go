package propose

import (
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file reads a directory's source files.

// The limits of the search in one directory.
const (
	mostEntries = 20_000
	mostBytes   = 8 << 20
	largestFile = 512 << 10
)

// Tree holds the source files of one directory.
type Tree struct {
	Cut bool // the search has reached a limit, so files are missing

	name        string // the directory, as it is shown to the user
	files       []*file
	definitions func() map[string][]place
	routes      func() []route
}

type language int

const (
	python language = iota + 1
	javascript
	golang
	java
	ruby
	manifest // a list of dependencies, or a framework's settings
	openAPI
)

type file struct {
	path     string // within its tree
	text     string // without the lines that are comments
	language language
}

var (
	skippedDirectory = regexp.MustCompile(`^(\..*|node_modules|vendor|venv|env|site-packages|__pycache__|dist|build|target|coverage|tmp|static|public|assets|migrations|(__)?(tests?|mocks?)(__)?|testdata|e2e)$`)
	skippedFile      = regexp.MustCompile(`^test_|[._](test|spec|min|d|pb)\.\w+$`)
	manifestName     = regexp.MustCompile(`^(package\.json|requirements.*\.txt|pyproject\.toml|Pipfile|Gemfile|go\.mod|pom\.xml|build\.gradle(\.kts)?|application\.(properties|ya?ml))$`)
	openAPIName      = regexp.MustCompile(`(?i)(openapi|swagger|^api).*\.(json|ya?ml)$`)
	commentLine      = regexp.MustCompile(`(?m)^[ \t]*(#|//|/\*|\*[ /]).*$`)

	languages = map[string]language{
		".py": python, ".js": javascript, ".mjs": javascript, ".cjs": javascript, ".ts": javascript,
		".go": golang, ".java": java, ".kt": java, ".rb": ruby,
	}
)

// languageOf returns the language of a file by its name, or 0 if the file is of no use.
func languageOf(name string) language {
	switch {
	case manifestName.MatchString(name):
		return manifest
	case openAPIName.MatchString(name):
		return openAPI
	case skippedFile.MatchString(name):
		return 0
	}
	return languages[path.Ext(name)]
}

// Read reads a directory, the upper levels first. It follows no link, and skips what it cannot read.
// name is the directory's path for the user.
func Read(dir fs.FS, name string) *Tree {
	t := &Tree{name: name}
	t.definitions = sync.OnceValue(t.findDefinitions)
	t.routes = sync.OnceValue(t.findRoutes)
	entries, size := 0, 0
	for queue := []string{"."}; len(queue) > 0; queue = queue[1:] {
		list, _ := fs.ReadDir(dir, queue[0]) // the build reports a directory that cannot be read
		for _, e := range list {
			entries++
			if entries > mostEntries || size > mostBytes {
				t.Cut = true
				return t
			}
			at := path.Join(queue[0], e.Name())
			switch {
			case e.IsDir() && !skippedDirectory.MatchString(e.Name()):
				queue = append(queue, at)
			case e.Type().IsRegular() && languageOf(e.Name()) != 0:
				size += t.add(dir, at)
			}
		}
	}
	return t
}

// add reads a file, and returns the number of bytes that it has read.
func (t *Tree) add(dir fs.FS, name string) int {
	opened, err := dir.Open(name)
	if err != nil {
		return 0
	}
	defer func() { _ = opened.Close() }() // it is only read
	data, err := io.ReadAll(io.LimitReader(opened, largestFile+1))
	if err != nil || len(data) > largestFile {
		return len(data)
	}
	f := &file{path: name, text: strings.ReplaceAll(string(data), "\r\n", "\n"), language: languageOf(path.Base(name))}
	if f.language != openAPI {
		f.text = commentLine.ReplaceAllString(f.text, "")
	}
	t.files = append(t.files, f)
	return len(data)
}

// match is a place at which a pattern matches.
type match struct {
	place
	end    int
	groups []string // the first is the whole match
}

// mostMatches bounds the work that one pattern can cause.
const mostMatches = 400

func (f *file) search(pattern *regexp.Regexp) (list []match) {
	for _, at := range pattern.FindAllStringSubmatchIndex(f.text, mostMatches) {
		m := match{place: place{f, at[0]}, end: at[1]}
		for pair := range slices.Chunk(at, 2) {
			m.groups = append(m.groups, f.text[max(0, pair[0]):max(0, pair[1])])
		}
		list = append(list, m)
	}
	return list
}

// search returns the matches in the files of one language that have a certain word, which is faster
// to find than the pattern.
func (t *Tree) search(l language, word string, pattern *regexp.Regexp) (list []match) {
	for _, f := range t.files {
		if f.language == l && len(list) < mostMatches && strings.Contains(f.text, word) {
			list = append(list, f.search(pattern)...)
		}
	}
	return list
}

// describe returns a place as FILE:LINE.
func (t *Tree) describe(p place) string {
	name := path.Join(t.name, p.file.path)
	if p.file.language == openAPI {
		return name
	}
	return fmt.Sprintf("%s:%d", name, 1+strings.Count(p.file.text[:p.offset], "\n"))
}

// module returns the file's path without its extension, or its directory if it stands for that.
func (f *file) module() string {
	name := strings.TrimSuffix(f.path, path.Ext(f.path))
	return strings.TrimSuffix(strings.TrimSuffix(name, "/__init__"), "/index")
}
