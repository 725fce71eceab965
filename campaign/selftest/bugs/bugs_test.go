package bugs

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"pestle/internal/testsize"
)

const source = "../../.."

// Every bug is fully described, and its patch applies to the broker and compiles.
func TestStaticEachBugCanBeBuilt(t *testing.T) {
	testsize.Large(t)
	list, err := All()
	if err != nil {
		t.Fatal(err)
	}
	patches, _ := filepath.Glob("*.patch")
	if len(list) != len(patches) {
		t.Errorf("%d bugs in the list and %d patches", len(list), len(patches))
	}
	broker := load(t)
	for _, b := range list {
		classes := []string{"durability", "replication", "delivery", "protocol", "clock", "liveness", "memory", "determinism"}
		if b.Does == "" || !slices.Contains(classes, b.Class) {
			t.Errorf("%s: class %q, does %q", b.Name, b.Class, b.Does)
		}
		changed, err := b.Apply(source)
		if err != nil {
			t.Error(err)
			continue
		}
		for _, pkg := range broker {
			if err := check(pkg, changed); err != nil {
				t.Errorf("%s: %v", b.Name, err)
			}
		}
	}
}

// load reads the broker's packages and all that they import.
func load(t *testing.T) []*packages.Package {
	t.Helper()
	list, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedSyntax | packages.NeedTypes | packages.NeedTypesSizes | packages.NeedImports,
		Dir:  source,
	}, "./broker/...")
	if err != nil || packages.PrintErrors(list) > 0 {
		t.Fatalf("load the broker: %v", err)
	}
	return list
}

// withoutBodies returns a copy of file whose functions have only their signatures.
func withoutBodies(file *ast.File) *ast.File {
	short := *file
	short.Decls = slices.Clone(file.Decls)
	for i, decl := range short.Decls {
		if f, ok := decl.(*ast.FuncDecl); ok {
			short.Decls[i] = &ast.FuncDecl{Recv: f.Recv, Name: f.Name, Type: f.Type}
		}
	}
	return &short
}

// check type-checks the patched files of pkg. At full size it checks the other files too,
// which takes several times as long, and matters only if a patch changes a declaration.
func check(pkg *packages.Package, changed map[string]string) error {
	syntax := slices.Clone(pkg.Syntax)
	patched := map[string]bool{}
	for i, name := range pkg.GoFiles {
		for path, text := range changed {
			if !strings.HasSuffix(name, "/"+path) {
				continue
			}
			file, err := parser.ParseFile(pkg.Fset, name, text, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			syntax[i], patched[name] = file, true
		}
	}
	if len(patched) == 0 {
		return nil
	}
	checked := func(name string) bool { return testsize.Choose(patched[name], true) }
	for i, name := range pkg.GoFiles {
		if !checked(name) {
			syntax[i] = withoutBodies(syntax[i])
		}
	}
	var found []error
	config := types.Config{Importer: imports(pkg.Types.Imports()), Sizes: pkg.TypesSizes, Error: func(err error) {
		var located types.Error
		if !errors.As(err, &located) || checked(pkg.Fset.Position(located.Pos).Filename) {
			found = append(found, err)
		}
	}}
	_, _ = config.Check(pkg.PkgPath, pkg.Fset, syntax, nil) // config.Error receives every error
	return errors.Join(found...)
}

// imports is a types.Importer that resolves paths from a list of already loaded packages.
type imports []*types.Package

func (list imports) Import(path string) (*types.Package, error) {
	for _, p := range list {
		if p.Path() == path {
			return p, nil
		}
	}
	return nil, fmt.Errorf("a patch imports %s, which the package did not before", path)
}
