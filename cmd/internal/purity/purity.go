// Package purity is the analyzer that keeps ring 0 deterministic. Ring 0 is the set of
// packages that must produce the same bytes for the same input, on every machine and in
// every run. This package lists those packages and the standard packages they may import.
// It never modifies code and ignores _test.go files.
//
// In a ring-0 file it reports these constructs, for these reasons:
//
//	go, select, channel types and operations     depend on the scheduler
//	imports that are neither on the allow-list   clocks, files, sockets, locks,
//	  nor ring 0                                   randomness, addresses
//	range over a map; maps.Keys and the like     the order differs in each run
//	map keys that are or hold pointers, channels have no stable sort order
//	  or interfaces
//	package-level variables, and writing to or   nodes in one process share them
//	  taking the address of one
//	floating point                               fused multiply-add differs by CPU
//	uintptr, %p, printing an address             ASLR
//	init functions, print, fmt.Print…, iter.Pull hidden order, hidden output,
//	  io.Pipe, binary.NativeEndian                 coroutines, locks, host byte order
//	anything declared in a driver file           see Package.Drivers
//
// A file outside ring 0 has only one rule: it must not write a ring-0 package's variables.
//
// # Exceptions
//
// A directive exempts the next line and must give a reason:
//
//	//det:orderfree summing is commutative
//	for _, n := range counts {
//		total += n
//	}
//	//det:table bit-reversed CRC table, never written
//	var castagnoli = crc32.MakeTable(crc32.Castagnoli)
//	//det:float only for display
//	ratio := float64(done) / float64(all)
//
// Three things need no directive: error sentinels created by errors.New or fmt.Errorf,
// interface assertions (var _ I = T{}), and slices.Sorted around maps.Keys or maps.Values.
// A directive that has no reason, has an unknown name or is unused is itself reported.
//
// The directive //det:ring0 exempts nothing. It marks the deterministic files of a package
// that also has driver files, and is reported in a file that is not ring 0.
//
// # Limits
//
// The analyzer does not follow calls through interfaces or function values, or writes to a
// table through a copy of its slice, map or pointer. It does not check that a sort's
// comparator is a total order, or that cap(), whose result depends on the Go release,
// affects only memory use. Running the same seed twice and comparing the output catches
// these cases.
//
// # Example
//
//	analyzer := purity.New(purity.Rings{
//		{Path: "example/core"},
//		{Path: "example/files", Drivers: []string{"open.go"}},
//	})
//	unitchecker.Main(analyzer)
package purity

import (
	"go/ast"
	"go/token"
	"path/filepath"
	"strings"

	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/ast/inspector"
)

// New returns an analyzer that checks that the listed packages are deterministic.
func New(rings Rings) *analysis.Analyzer {
	return &analysis.Analyzer{
		Name: "purity",
		Doc:  "report constructs that could make deterministic (ring 0) code depend on anything but its input",
		Run: func(pass *analysis.Pass) (any, error) {
			checkPackage(pass, rings)
			return nil, nil
		},
	}
}

func checkPackage(pass *analysis.Pass, rings Rings) {
	row, inRing0 := rings.find(pass.Pkg.Path())
	for _, parsed := range pass.Files {
		name := pass.Fset.Position(parsed.FileStart).Filename
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f := &file{
			pass:  pass,
			rings: rings,
			pure:  inRing0 && !row.isDriver(filepath.ToSlash(name)),
			root:  inspector.New([]*ast.File{parsed}).Root(),
		}
		f.readDirectives(parsed)
		f.checkWrites()
		if f.pure {
			f.checkImports(parsed)
			f.checkVariables(parsed)
			f.checkSyntax()
			f.checkUses()
			f.checkTypes()
			f.checkPrinting()
		}
		f.checkDirectives()
	}
	if len(pass.OtherFiles) > 0 && inRing0 {
		pass.Reportf(pass.Files[0].Package, "%s is not Go: deterministic (ring 0) packages may contain only Go files", filepath.Base(pass.OtherFiles[0]))
	}
}

// file holds the state for checking one source file.
type file struct {
	pass       *analysis.Pass
	rings      Rings
	pure       bool // the file must be deterministic
	root       inspector.Cursor
	directives []*directive
}

func (f *file) report(pos token.Pos, format string, args ...any) {
	f.pass.Reportf(pos, format, args...)
}

// line returns the line number of pos, which must be in this file.
func (f *file) line(pos token.Pos) int { return f.pass.Fset.Position(pos).Line }
