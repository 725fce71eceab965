package core

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pestle/broker/step"
)

// The long-lived structs of each package. A signed counter in one of them can drift, and a
// slice can grow forever. Maps need no entry, because the simulator finds their leftovers by
// reflection (footprint.Remains).
var longLived = map[string][]string{
	"internal/client":    {"Clients", "connections", "operations", "admin", "Conn"},
	"internal/cluster":   {"Peers", "link"},
	"internal/consensus": {"Consensus", "Replica"},
	"internal/delivery":  {"Delivery", "Channel", "Consumer"},
	"index":              {"Cache"},
	"internal/proposal":  {"List"},
	"internal/replica":   {"Log"},
	"step":               {"Deadlines"},
	"internal/storage":   {"Writer", "File", "compaction"},
}

func TestEveryTotalIsRecounted(t *testing.T) {
	for pkg, structs := range longLived {
		recount, err := os.ReadFile(filepath.Join("..", pkg, "recount.go"))
		if err != nil {
			t.Fatal(err)
		}
		types := structTypes(t, filepath.Join("..", pkg))
		for _, name := range structs {
			if types[name] == nil {
				t.Fatalf("package %s has no struct %s", pkg, name)
			}
			for _, field := range types[name].Fields.List {
				for _, id := range field.Names {
					if canDrift(field.Type) && !regexp.MustCompile(`\.`+id.Name+`\b`).Match(recount) {
						t.Errorf("broker/%s/recount.go does not mention %s.%s: check it in Miscounted or Leftover, or list it in the comment about fields that are not totals", pkg, name, id.Name)
					}
				}
			}
		}
	}
}

func canDrift(typ ast.Expr) bool {
	switch typ := typ.(type) {
	case *ast.Ident:
		return typ.Name == "int" || typ.Name == "int64"
	case *ast.ArrayType:
		return typ.Len == nil
	}
	return false
}

// structTypes returns the struct types that the package in dir declares, by name.
func structTypes(t *testing.T, dir string) map[string]*ast.StructType {
	t.Helper()
	types := map[string]*ast.StructType{}
	paths, _ := filepath.Glob(filepath.Join(dir, "*.go"))
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			if spec, ok := node.(*ast.TypeSpec); ok {
				if s, ok := spec.Type.(*ast.StructType); ok {
					types[spec.Name.Name] = s
				}
			}
		}
	}
	return types
}

// A client that uses a new topic name for each try must not grow the node's memory during an
// outage.
func TestRefusedRequestLeavesNothing(t *testing.T) {
	c := newCluster(t, 3, step.Config{})
	c.kill(2)
	c.kill(3)
	c.pass(10 * second)
	n := c.nodes[1]
	n.dial().Publish("never-created", []byte("a"))
	c.pass(6 * second)
	if left := len(n.core.clients.Works); left != 0 {
		t.Errorf("%d topics still count as being waited for", left)
	}
}
