package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// beforeThePromise is the one release that predates the promise of a stable Go API. Some of
// its API has changed since; CHANGELOG.md lists the changes.
const beforeThePromise = "0.1.0"

// checkAPI compares the importable Go packages with the release's.
func (r *release) checkAPI(t *testing.T) {
	changed := apiChanges(must(readAPI(r.unpack(t, apiPart)))(t), must(apiNow())(t))
	var listed []string
	if r.name == beforeThePromise {
		listed = documentedNames(t, r.now.Source)
	}
	documented := map[string]bool{}
	for name, change := range changed {
		if short := path.Base(name); slices.Contains(listed, short) {
			documented[short] = true
		} else {
			r.broken("go "+name, "%s", change)
		}
	}
	for _, name := range listed {
		if !documented[name] {
			t.Errorf("CHANGELOG.md lists %s as changed since %s, but apidiff does not", name, r.name)
		}
	}
}

// documentedNames returns the changed Go names that CHANGELOG.md lists in the first
// column of its table.
func documentedNames(t *testing.T, source string) (names []string) {
	text := must(os.ReadFile(filepath.Join(source, "CHANGELOG.md")))(t)
	_, section, _ := strings.Cut(string(text), "### Go names that changed\n")
	section, _, _ = strings.Cut(section, "\n#")
	for _, cell := range regexp.MustCompile(`(?m)^\|[^|]*`).FindAllString(section, -1) {
		for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(cell, -1) {
			names = append(names, m[1])
		}
	}
	return names
}

// sources is a module for a test: the source of each package, by its directory.
type sources struct {
	text   map[string]string
	loaded map[string]*types.Package
}

func (s sources) Import(name string) (*types.Package, error) {
	if p := s.loaded[name]; p != nil {
		return p, nil
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, "package "+path.Base(name)+";"+s.text[strings.TrimPrefix(name, module)], 0)
	if err == nil {
		s.loaded[name], err = (&types.Config{Importer: s}).Check(name, files, []*ast.File{file}, nil)
	}
	return s.loaded[name], err
}

func importable(t *testing.T, text map[string]string) (list []*types.Package) {
	s := sources{text, map[string]*types.Package{}}
	for dir := range text {
		if !isInternal(module + dir) {
			list = append(list, must(s.Import(module+dir))(t))
		}
	}
	return list
}

func TestATypeMayMoveButNotChange(t *testing.T) {
	const (
		field = `type Field struct{ Name string }; func (*Field) Set(int) {}; type List[T any] []T; func (List[T]) At(int) (t T) { return }`
		alias = `import "pestle/internal/form"; type Field = form.Field; type List[T any] = form.List[T]`
		user  = `import "pestle/form"; func Keys() form.List[form.Field] { return nil }`
	)
	then := importable(t, map[string]string{"form": field, "user": user})
	for name, c := range map[string]struct{ form, internal, user, want string }{
		"unchanged":           {field, "", user, ""},
		"moved":               {alias, field, user, ""},
		"moved, used there":   {alias, field, strings.Replace(user, "pestle/", "pestle/internal/", 1), ""},
		"moved without alias": {"", field, strings.Replace(user, "pestle/", "pestle/internal/", 1), "form.Field form.List"},
		"field changed":       {alias, strings.Replace(field, "Name string", "Name int", 1), user, "form.Field.Name"},
		"method removed":      {alias, strings.Replace(field, "Set(", "set(", 1), user, "form.Field.Set"},
		"method changed":      {alias, strings.Replace(field, "At(int)", "At(uint)", 1), user, "form.List[T].At form.List[form.Field].At"},
		"copied, not aliased": {field, field, strings.Replace(user, "pestle/", "pestle/internal/", 1), "user.Keys"},
		"function removed":    {field, "", "", "user.Keys"},
	} {
		changes := apiChanges(then, importable(t, map[string]string{"form": c.form, "internal/form": c.internal, "user": c.user}))
		if got := strings.Join(slices.Sorted(maps.Keys(changes)), " "); got != c.want {
			t.Errorf("%s: got %q, want changes of %q", name, changes, c.want)
		}
	}
}

func TestARecordedAPIKeepsEveryKindOfName(t *testing.T) {
	const (
		form = `type Field struct{ Name string }; func (*Field) Set(int) {}; type List[T any] []T; const Limit = 3; var Default Field`
		user = `import "pestle/form"; type Old = form.Field; type Many[T any] = form.List[T]; func First[T any](form.List[T]) (t T) { return }`
		tool = `func Run(int) {}`
	)
	dir := t.TempDir()
	if err := writeAPI(importable(t, map[string]string{"form": form, "user": user, "tool": tool}), dir); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ from, to, want string }{
		{"", "", ""},
		{"Name string", "Name int", "form.Field.Name"},
		{"Set(int)", "Set(uint)", "form.Field.Set"},
		{"Limit = 3", "Limit = 4", "form.Limit"},
		{"var Default Field", "var Default int", "form.Default"},
		{"type Old", "type old", "user.Old"},
		{"type Many", "type many", "user.Many"},
		{"(form.List[T])", "(form.List[T], int)", "user.First"},
		{"Run(int)", "Run()", "tool.Run"},
	} {
		edit := strings.NewReplacer(c.from, c.to).Replace
		now := importable(t, map[string]string{"form": edit(form), "user": edit(user), "tool": edit(tool)})
		changes := apiChanges(must(readAPI(dir))(t), now)
		if got := strings.Join(slices.Sorted(maps.Keys(changes)), " "); got != c.want {
			t.Errorf("%q instead of %q: got %q, want changes of %q", c.to, c.from, changes, c.want)
		}
	}
}
