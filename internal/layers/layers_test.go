// Package layers tests the imports between the module's packages against allowed.txt.
package layers

import (
	_ "embed"
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

//go:embed allowed.txt
var allowedText string

// graph maps the directory of each package to the directories or patterns that it imports.
type graph map[string][]string

// parseTable reads rows of the form "PACKAGE...: PATTERN...". An indented line continues a row.
func parseTable(text string) (graph, error) {
	table := graph{}
	for row := range strings.Lines(strings.ReplaceAll(text, "\n\t", " ")) {
		if row = strings.TrimSpace(row); row == "" || row[0] == '#' {
			continue
		}
		packages, patterns, ok := strings.Cut(row, ":")
		if !ok {
			return nil, fmt.Errorf("allowed.txt: the row %q has no colon", row)
		}
		for _, name := range strings.Fields(packages) {
			if _, twice := table[name]; twice {
				return nil, fmt.Errorf("allowed.txt: %s has two rows", name)
			}
			table[name] = append(strings.Fields(patterns), "internal/...")
		}
	}
	return table, nil
}

// readImports returns the imports of all source files, whatever their build tags. Tests may
// import any package, so they are left out, except in the top-level internal/.
func readImports(module fs.FS) (graph, error) {
	imports := graph{}
	return imports, fs.WalkDir(module, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			_, err = fs.Stat(module, path.Join(name, "go.mod"))
			if name != "." && (err == nil || entry.Name() == "testdata" || entry.Name()[0] == '.') {
				return fs.SkipDir
			}
			return nil
		case path.Ext(name) != ".go", strings.HasSuffix(name, "_test.go") && topFolder(name) != "internal":
			return nil
		}
		source, err := fs.ReadFile(module, name)
		if err != nil {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ImportsOnly)
		if err != nil {
			return err
		}
		list := imports[path.Dir(name)]
		for _, spec := range file.Imports {
			if imported, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "pestle/"); ours && !slices.Contains(list, imported) {
				list = append(list, imported)
			}
		}
		imports[path.Dir(name)] = list
		return nil
	})
}

func topFolder(name string) string {
	top, _, _ := strings.Cut(name, "/")
	return top
}

// matches reports whether a pattern names the package. "a/..." names a and all below it.
func matches(pattern, name string) bool {
	tree, isTree := strings.CutSuffix(pattern, "/...")
	return name == tree || isTree && strings.HasPrefix(name, tree+"/")
}

// disallowed returns one sentence for each difference between the imports and the table.
func disallowed(table, imports graph) (problems []string) {
	for _, name := range slices.Sorted(maps.Keys(imports)) {
		patterns, listed := table[name]
		if !listed {
			problems = append(problems, name+" needs a row")
			continue
		}
		for _, imported := range imports[name] {
			if !slices.ContainsFunc(patterns, func(p string) bool { return matches(p, imported) }) {
				problems = append(problems, name+" may not import "+imported)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(table)) {
		if _, exists := imports[name]; !exists {
			problems = append(problems, name+" has a row but does not exist")
		}
	}
	return problems
}

// folderCycle returns a cycle between top-level folders, such as "a → b → a", or "".
func folderCycle(g graph) string {
	folders := graph{}
	for _, name := range slices.Sorted(maps.Keys(g)) {
		for _, imported := range g[name] {
			if from, to := topFolder(name), topFolder(imported); from != to && !slices.Contains(folders[from], to) {
				folders[from] = append(folders[from], to)
			}
		}
	}
	var search func(route []string) string
	search = func(route []string) string {
		for _, next := range folders[route[len(route)-1]] {
			if i := slices.Index(route, next); i >= 0 {
				return strings.Join(route[i:], " → ") + " → " + next
			} else if cycle := search(append(route, next)); cycle != "" {
				return cycle
			}
		}
		return ""
	}
	for _, start := range slices.Sorted(maps.Keys(folders)) {
		if cycle := search([]string{start}); cycle != "" {
			return cycle
		}
	}
	return ""
}

func load(t *testing.T) (table, imports graph) {
	t.Helper()
	table, err := parseTable(allowedText)
	if err != nil {
		t.Fatal(err)
	}
	if imports, err = readImports(os.DirFS("../..")); err != nil {
		t.Fatal(err)
	}
	return table, imports
}

func TestStaticEveryImportIsAllowed(t *testing.T) {
	for _, problem := range disallowed(load(t)) {
		t.Errorf("internal/layers/allowed.txt: %s", problem)
	}
}

func TestStaticTopLevelFoldersFormNoCycle(t *testing.T) {
	table, imports := load(t)
	if cycle := folderCycle(imports); cycle != "" {
		t.Errorf("these folders import each other: %s", cycle)
	}
	if cycle := folderCycle(table); cycle != "" {
		t.Errorf("allowed.txt lets these folders import each other: %s", cycle)
	}
}

// No row of the table can relax these rules.
func TestStaticTheBrokerTheServicesAndTheSharedPackagesImportNoHarness(t *testing.T) {
	_, imports := load(t)
	for name, list := range imports {
		var folders []string
		switch {
		case topFolder(name) == "internal":
			folders = []string{"internal"}
		case topFolder(name) == "broker", name == "cmd/pestled":
			folders = []string{"broker", "internal"}
		case topFolder(name) == "services": // each part of the harness fills in what a service may know of it
			folders = []string{"services", "faults", "history", "internal", "workload"}
		default:
			continue
		}
		for _, imported := range list {
			if !slices.Contains(folders, topFolder(imported)) {
				t.Errorf("%s imports %s, but may import only from %v", name, imported, folders)
			}
		}
	}
}

// No row of the table can relax this rule either.
func TestStaticReadingDependsOnNoRunning(t *testing.T) {
	_, imports := load(t)
	running := []string{
		"broker", "client", "compose", "run", "sim", "campaign/fleet", "faults/agent", "faults/tracer",
		"services/app", "services/learn", "services/trials", "systems/adapter", "systems/catalog", "systems/internal",
	}
	for _, reader := range []string{"reports", "campaign/gate", "campaign/stored", "campaign/archive"} {
		reached := []string{reader}
		for i := 0; i < len(reached); i++ {
			for _, imported := range imports[reached[i]] {
				if slices.ContainsFunc(running, func(folder string) bool { return matches(folder+"/...", imported) }) {
					t.Errorf("%s depends on %s, through %s", reader, imported, reached[i])
				} else if !slices.Contains(reached, imported) {
					reached = append(reached, imported)
				}
			}
		}
	}
}

// SQLite is the slowest dependency to compile, and only commands need it.
func TestStaticAProgramThatStartsRunsCompilesNoSQLite(t *testing.T) {
	for name, want := range map[string]bool{"campaign": false, "compose/testcluster": false, "cmd/pestle": true} {
		out, err := exec.Command("go", "list", "-deps", "pestle/"+name).Output()
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(string(out), "modernc.org/sqlite"); got != want {
			t.Errorf("%s depends on SQLite: %t, want %t", name, got, want)
		}
	}
}

func TestMistakesAreReported(t *testing.T) {
	table, err := parseTable("# a comment\na a/x: b/...\n\tc\nb/y gone:\n")
	if err != nil {
		t.Fatal(err)
	}
	imports := graph{"a": {"b/y", "c", "internal/z"}, "a/x": {"c/d", "bb"}, "b/y": {"a/x"}, "new": nil}
	want := []string{"a/x may not import c/d", "a/x may not import bb", "b/y may not import a/x", "new needs a row", "gone has a row but does not exist"}
	if got := disallowed(table, imports); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := folderCycle(imports); got != "a → b → a" {
		t.Errorf("the cycle is %q", got)
	}
	if got := folderCycle(table); got != "" {
		t.Errorf("the table has no cycle, but got %q", got)
	}
}
