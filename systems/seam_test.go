package systems_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/systems/target"
)

// The harness reaches systems only through this package: no code outside this directory
// mentions a system's name. The table in internal/layers keeps it from importing one.
func TestStaticOnlyThisDirectoryNamesSystems(t *testing.T) {
	// Skip the first kind, "pestle", which is also the name of the project and its command.
	var names []string
	for _, k := range target.Kinds()[1:] {
		names = append(names, k.Name)
	}
	for _, folder := range []string{"antithesis", "campaign", "checker", "cmd", "compose", "faults", "history", "reports", "run", "scenarios", "services", "sim", "workload"} {
		err := filepath.WalkDir(filepath.Join("..", folder), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "testdata") {
				return err
			}
			if strings.HasPrefix(path, "../cmd/internal/defects/") { // It tests the harness, and names systems as a user does.
				return nil
			}
			files := token.NewFileSet()
			file, err := parser.ParseFile(files, path, nil, 0)
			if err != nil {
				return err
			}
			ast.Inspect(file, func(n ast.Node) bool {
				if text, ok := n.(*ast.BasicLit); ok && slices.Contains(names, strings.Trim(text.Value, "\"`")) {
					t.Errorf("%s: %s is a system's name", files.Position(text.Pos()), text.Value)
				}
				return true
			})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
