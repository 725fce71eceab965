package hazards

import (
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func fileOf(h Hazard) string { return strings.ReplaceAll(h.Name, "-", "_") + ".go" }

// tokensOf returns the texts of the tokens of one kind in a Go file.
func tokensOf(t *testing.T, name string, kind token.Token) (texts []string) {
	t.Helper()
	source, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile(name, -1, len(source)), source, nil, 0)
	for {
		_, found, text := s.Scan()
		if found == token.EOF {
			return texts
		}
		if found == kind {
			texts = append(texts, text)
		}
	}
}

// sourceFiles lists the Go files below a directory, without tests and their data.
func sourceFiles(t *testing.T, root string) (names []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && (entry.Name() == "testdata" || entry.Name() == ".git") {
			return fs.SkipDir
		}
		if path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go") {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func TestStaticNoSourceOutsideNamesAHazard(t *testing.T) {
	// Some words also name something else: a fault, a note, an excuse, a capability or a point in the broker.
	otherMeanings := map[string][]string{
		"leader-change": {"checker/excuse_causes.go"},
		"replica-read":  {"history/replicas.go", "systems/target/capability.go"},
		"redelivery":    {"broker/step/point.go", "faults/points.go", "run/generator/aim.go"},
		"catch-up":      {"history/admin.go"},
		"redeploy":      {"faults/fault.go"},
		"rebalance":     {"scenarios/side_topics.go", "systems/internal/rabbitmq/actions.go", "systems/target/capability.go", "systems/target/rabbitmq.go"},
		"power-loss":    {"*"},
		"partition":     {"*"},
	}
	// This table has a row of expected results for each planted defect, as a test has.
	const defects = "cmd/internal/defects/rows.go"
	for _, name := range sourceFiles(t, "..") {
		if path.Dir(name) == "hazards" || name == defects {
			continue
		}
		literals := tokensOf(t, "../"+name, token.STRING)
		for _, h := range All() {
			allowed := otherMeanings[h.Name]
			mayName := slices.Contains(allowed, name) || slices.Contains(allowed, "*")
			if !mayName && slices.Contains(literals, strconv.Quote(h.Name)) {
				t.Errorf("%s names the hazard %s; add what it needs to know to hazards.Hazard, and loop over hazards.All", name, h.Name)
			}
		}
	}
}

// Since the file of a hazard exports nothing, no other package can name its hazard by a constant.
func TestStaticOnlyTheListUsesTheFileOfAHazard(t *testing.T) {
	for _, h := range All() {
		declared := declarationsOf(t, fileOf(h))
		if exported := slices.IndexFunc(declared, token.IsExported); exported >= 0 {
			t.Errorf("%s exports %s", fileOf(h), declared[exported])
		}
		for _, other := range sourceFiles(t, ".") {
			used := tokensOf(t, other, token.IDENT)
			for i, name := range declared {
				isListed := other == "list.go" && i == 0
				if other != fileOf(h) && !isListed && slices.Contains(used, name) {
					t.Errorf("%s uses %s, so %s could not be deleted alone", other, name, fileOf(h))
				}
			}
		}
	}
}

// declarationsOf returns the names that a file declares for its package.
func declarationsOf(t *testing.T, name string) (names []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.FuncDecl:
			if n.Recv == nil {
				names = append(names, n.Name.Name)
			}
			return false
		case *ast.TypeSpec:
			names = append(names, n.Name.Name)
		case *ast.ValueSpec:
			for _, id := range n.Names {
				names = append(names, id.Name)
			}
		}
		return true
	})
	return names
}

func TestEachHazardIsDescribedAndCanBeBlamed(t *testing.T) {
	disclaimers := map[Fragility]bool{}
	for _, h := range All() {
		if h.Means == "" || h.Finds == "" || h.Example == "" || h.Observe == nil {
			t.Errorf("%s lacks a sentence or its observer", h.Name)
		}
		if h.Blame.Fault == nil && h.Blame.Suspect == nil && h.Blame.Violation == nil {
			t.Errorf("no violation can occur under %s", h.Name)
		}
		if h.Disclaimer != 0 && disclaimers[h.Disclaimer] {
			t.Errorf("%s shares its disclaimer with another hazard", h.Name)
		}
		disclaimers[h.Disclaimer] = true
	}
}
