package doctest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	link = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	// sourcePath matches a file of the source tree that is named in a code span.
	sourcePath   = regexp.MustCompile("`((?:antithesis|broker|campaign|checker|cmd|compose|docs|faults|history|internal|reports|run|scenarios|sim|systems|workload)/[a-z0-9_/.-]+\\.(?:go|md|yaml))`")
	heading      = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchors = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
)

// anchors returns the fragments that GitHub generates for the headings of a page.
func anchors(text string) []string {
	var list []string
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		list = append(list, strings.ReplaceAll(notInAnchors.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return list
}

func TestStaticLinksAndFileReferencesResolve(t *testing.T) {
	const root = "../../.."
	pages, err := Pages(root)
	if err != nil {
		t.Fatal(err)
	}
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	known := map[string][]string{}
	anchorsOf := func(path string) []string {
		if known[path] == nil {
			known[path] = anchors(read(path))
		}
		return known[path]
	}
	for _, page := range pages {
		path := filepath.Join(root, page.Path)
		text := read(path)
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			target := path
			file, fragment, _ := strings.Cut(m[1], "#")
			if file != "" {
				target = filepath.Join(filepath.Dir(path), file)
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", page.Path, m[1])
			} else if fragment != "" && !slices.Contains(anchorsOf(target), fragment) {
				t.Errorf("%s links to %s, but that page has no such heading", page.Path, m[1])
			}
		}
		for _, m := range sourcePath.FindAllStringSubmatch(text, -1) {
			if _, err := os.Stat(filepath.Join(root, m[1])); err != nil {
				t.Errorf("%s names the file %s, which does not exist", page.Path, m[1])
			}
		}
	}
}

func TestStaticIndexListsEveryPage(t *testing.T) {
	const root = "../../.."
	const index = "README.md"
	docs := os.DirFS(filepath.Join(root, "docs"))
	text, err := fs.ReadFile(docs, index)
	if err != nil {
		t.Fatal(err)
	}
	listed := map[string]bool{index: true}
	for _, m := range link.FindAllStringSubmatch(string(text), -1) {
		listed[m[1]] = true
	}
	err = fs.WalkDir(docs, ".", func(file string, _ fs.DirEntry, err error) error {
		if filepath.Ext(file) == ".md" && !listed[file] {
			t.Errorf("docs/%s does not list %s: add a link to that page", index, file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
