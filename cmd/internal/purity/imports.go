package purity

import (
	"go/ast"
	"go/types"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/tools/go/ast/edge"
	"golang.org/x/tools/go/ast/inspector"
)

// allowedImports are the standard packages that deterministic code may import: pure
// functions and plain data. Package time is not among them, not even for Duration.
// Deterministic code counts nanoseconds in int64, so that it cannot reach a clock.
var allowedImports = []string{
	"bytes",
	"cmp",
	"container/heap",
	"container/list",
	"crypto/sha256",
	"encoding/binary",
	"encoding/hex",
	"encoding/json",
	"encoding/json/jsontext",
	"errors",
	"fmt",
	"hash/crc32",
	"io",
	"iter",
	"maps",
	"math",
	"math/bits",
	"path",
	"slices",
	"sort",
	"strconv",
	"strings",
	"unicode",
	"unicode/utf8",
}

// raftImports are the only third-party packages that deterministic code may import. etcd's
// raft is a state machine with no clock, goroutines, files or visible map order. Its only
// randomness, the election timeout, comes from crypto/rand.Reader, which the simulator
// replaces during a run.
var raftImports = []string{
	"go.etcd.io/raft/v3",
	"go.etcd.io/raft/v3/raftpb",
	"go.etcd.io/raft/v3/tracker",
	"google.golang.org/protobuf/proto",
}

// refusedNames maps the impure members of allowed packages to a suggested alternative.
var refusedNames = map[string]string{
	"encoding/binary.NativeEndian": "use an explicit byte order",
	"fmt.Print":                    "return the text to the caller instead of printing it",
	"fmt.Printf":                   "return the text to the caller instead of printing it",
	"fmt.Println":                  "return the text to the caller instead of printing it",
	"fmt.Scan":                     "have the caller pass the bytes in instead of reading standard input",
	"fmt.Scanf":                    "have the caller pass the bytes in instead of reading standard input",
	"fmt.Scanln":                   "have the caller pass the bytes in instead of reading standard input",
	"io.Pipe":                      "it waits for another goroutine: use a bytes.Buffer",
	"iter.Pull":                    "it runs a coroutine: range over the sequence",
	"iter.Pull2":                   "it runs a coroutine: range over the sequence",
}

// mapOrderNames are the functions that iterate over a map in random order.
var mapOrderNames = []string{"maps.All", "maps.DeleteFunc", "maps.EqualFunc", "maps.Keys", "maps.Values"}

// checkImports reports imports that are not on the allow-list.
func (f *file) checkImports(parsed *ast.File) {
	for _, spec := range parsed.Imports {
		path, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			continue // the compiler reports it
		}
		if _, ring0 := f.rings.find(path); ring0 || slices.Contains(allowedImports, path) || slices.Contains(raftImports, path) {
			continue
		}
		f.report(spec.Pos(), "deterministic code in ring 0 must not import %s: %s", path, insteadOf(path))
	}
}

// insteadOf suggests an alternative to importing path.
func insteadOf(path string) string {
	switch first, _, _ := strings.Cut(path, "/"); {
	case path == "time":
		return "take the time as an argument, in int64 nanoseconds"
	case strings.HasSuffix(path, "/rand") || path == "math/rand/v2":
		return "use a seeded generator (package history/random) that the caller passes in"
	case first == "os" || first == "net" || first == "io" || first == "syscall" || first == "log":
		return "return a description of the operation (an effect), so that the caller performs it"
	case first == "sync" || path == "context":
		return "deterministic (ring 0) code runs on one goroutine"
	default:
		return "the package is not in ring 0 and not on the allow list in cmd/internal/purity/imports.go"
	}
}

// checkUses reports uses of forbidden names from otherwise allowed packages, such as
// fmt.Print.
func (f *file) checkUses() {
	for cursor := range f.root.Preorder((*ast.Ident)(nil)) {
		ident := cursor.Node().(*ast.Ident)
		obj := f.pass.TypesInfo.Uses[ident]
		if obj == nil || obj.Pkg() == nil {
			continue
		}
		if row, ok := f.rings.find(obj.Pkg().Path()); ok {
			declared := f.pass.Fset.Position(obj.Pos()).Filename
			if obj.Pos().IsValid() && row.isDriver(declared) {
				f.report(ident.Pos(), "%s is declared in a driver file, which may do I/O: deterministic code in ring 0 must not use it", ident.Name)
			}
			continue
		}
		if obj.Parent() != obj.Pkg().Scope() {
			continue
		}
		name := obj.Pkg().Path() + "." + obj.Name()
		if instead, refused := refusedNames[name]; refused {
			f.report(ident.Pos(), "deterministic code in ring 0 must not use %s: %s", name, instead)
		}
		if slices.Contains(mapOrderNames, name) && !f.isSorted(cursor) && !f.isExempt(orderFree, ident.Pos()) {
			f.report(ident.Pos(), "%s follows the map's random order: put slices.Sorted around it, or say why order cannot matter with %sorderfree", name, directivePrefix)
		}
	}
}

// isSorted reports whether the maps function at the cursor is called as the argument of
// slices.Sorted, as in slices.Sorted(maps.Keys(m)).
func (f *file) isSorted(cursor inspector.Cursor) bool {
	if kind, _ := cursor.ParentEdge(); kind == edge.SelectorExpr_Sel {
		cursor = cursor.Parent()
	}
	if kind, _ := cursor.ParentEdge(); kind != edge.CallExpr_Fun {
		return false
	}
	cursor = cursor.Parent()
	if kind, _ := cursor.ParentEdge(); kind != edge.CallExpr_Args {
		return false
	}
	return f.calls(cursor.Parent().Node().(*ast.CallExpr), "slices", "Sorted")
}

// calls reports whether call invokes the package-level function path.name.
func (f *file) calls(call *ast.CallExpr, path, name string) bool {
	obj := f.callee(call)
	return obj != nil && obj.Pkg() != nil && obj.Pkg().Path() == path && obj.Name() == name &&
		obj.Parent() == obj.Pkg().Scope()
}

// callee returns the object that call names as its function, or nil if the function is not
// given by name.
func (f *file) callee(call *ast.CallExpr) types.Object {
	switch fun := ast.Unparen(call.Fun).(type) {
	case *ast.Ident:
		return f.pass.TypesInfo.Uses[fun]
	case *ast.SelectorExpr:
		return f.pass.TypesInfo.Uses[fun.Sel]
	}
	return nil
}
