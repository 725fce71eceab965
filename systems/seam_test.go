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
// imports a system's package or mentions its name.
func TestOnlyThisDirectoryNamesSystems(t *testing.T) {
	// The simulator runs Pestle's own broker, with the same NSQ client that real processes
	// use.
	allowed := map[string]string{"sim": "pestle/systems/nsq/client"}
	// Skip the first kind, "pestle", which is also the name of the project and its command.
	var names []string
	for _, k := range target.Kinds()[1:] {
		names = append(names, k.Name)
	}
	for _, folder := range []string{"antithesis", "campaign", "checker", "cmd", "compose", "faults", "history", "reports", "run", "scenarios", "sim", "workload"} {
		err := filepath.WalkDir(filepath.Join("..", folder), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "testdata") {
				return err
			}
			files := token.NewFileSet()
			file, err := parser.ParseFile(files, path, nil, 0)
			if err != nil {
				return err
			}
			for _, imported := range file.Imports {
				path := strings.Trim(imported.Path.Value, `"`)
				of, inside := strings.CutPrefix(path, "pestle/systems/")
				if inside && of != "catalog" && of != "target" && allowed[folder] != path {
					t.Errorf("%s: imports %s", files.Position(imported.Pos()), path)
				}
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
