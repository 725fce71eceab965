package direct

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// No code in this module may use Go's default HTTP transport, which follows HTTP_PROXY. All
// HTTP calls go to brokers or to Pestle's own helper processes; downloads are left to go,
// apt, conda and Maven.
func TestStaticNobodyUsesTheDefaultTransport(t *testing.T) {
	inHTTP := func(e ast.Expr, names ...string) bool {
		selector, ok := e.(*ast.SelectorExpr)
		if !ok {
			return false
		}
		pkg, ok := selector.X.(*ast.Ident)
		return ok && pkg.Name == "http" && slices.Contains(names, selector.Sel.Name)
	}
	setsTransport := func(e ast.Expr) bool {
		field, ok := e.(*ast.KeyValueExpr)
		return ok && field.Key.(*ast.Ident).Name == "Transport"
	}
	files := token.NewFileSet()
	err := filepath.WalkDir(filepath.Join("..", ".."), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name() != ".." && (entry.Name() == "testdata" || strings.HasPrefix(entry.Name(), ".")) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(source, []byte(`"net/http"`)) {
			return err
		}
		file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			usesDefault := false
			switch n := n.(type) {
			case *ast.SelectorExpr:
				usesDefault = inHTTP(n, "DefaultClient", "DefaultTransport", "Get", "Head", "Post", "PostForm", "ProxyFromEnvironment")
			case *ast.CompositeLit:
				usesDefault = inHTTP(n.Type, "Client") && !slices.ContainsFunc(n.Elts, setsTransport)
			}
			if usesDefault {
				t.Errorf("%s: this call would go through HTTP_PROXY; use direct.Client", files.Position(n.Pos()))
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
