package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pestle/campaign/selftest/bugs"
)

// switchName is the variable in each patched package that the linker sets to a bug's name.
const switchName = "plantedDefect"

// withoutShrinking is added to cmd/pestle. A campaign would spend a CPU-minute on each red cell.
const withoutShrinking = "package main\n\nfunc init() { shrinkCPU = 0 }\n"

// sharedBuild is a source tree with several planted bugs, of which the linker switches one on. Pestle
// is then compiled once, instead of once for each bug.
type sharedBuild struct {
	source   string
	files    map[string]string // new content, by path in the source tree
	packages []string          // the folders that have the switch
}

func newSharedBuild(source string, names []string) (*sharedBuild, error) {
	variants := map[string][]variant{}
	for _, name := range names {
		bug, err := bugs.Find(name)
		if err != nil {
			return nil, err
		}
		changed, err := bug.Apply(source)
		if err != nil {
			return nil, err
		}
		for file, text := range changed {
			variants[file] = append(variants[file], variant{name, text})
		}
	}
	b := &sharedBuild{source: source, files: map[string]string{"cmd/pestle/without_shrinking.go": withoutShrinking}}
	for _, file := range slices.Sorted(maps.Keys(variants)) {
		if err := b.add(file, variants[file]); err != nil {
			return nil, fmt.Errorf("plant the bugs in %s: %w", file, err)
		}
	}
	return b, nil
}

func (b *sharedBuild) add(file string, variants []variant) error {
	text, err := os.ReadFile(filepath.Join(b.source, file))
	if err != nil {
		return err
	}
	original, err := parseSource(string(text))
	if err != nil {
		return err
	}
	b.files[file], err = original.withVariants(variants)
	if dir := path.Dir(file); !slices.Contains(b.packages, dir) {
		b.packages = append(b.packages, dir)
		b.files[dir+"/planted_defect.go"] = fmt.Sprintf("package %s\n\nvar %s string\n", original.Name, switchName)
	}
	return err
}

// writeOverlay writes the files into dir, and returns the argument of the go command's -overlay.
func (b *sharedBuild) writeOverlay(dir string) (string, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for file, text := range b.files {
		at := filepath.Join(dir, strings.ReplaceAll(file, "/", "-"))
		replace[filepath.Join(b.source, file)] = at
		if err := os.WriteFile(at, []byte(text), 0o644); err != nil {
			return "", err
		}
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, errors.Join(err, os.WriteFile(overlay, list, 0o644))
}

// linkerFlags switches one bug on, or none for "".
func (b *sharedBuild) linkerFlags(bug string) string {
	flags := "-X pestle/internal/buildinfo.plantedBug=" + bug
	for _, dir := range b.packages {
		flags += fmt.Sprintf(" -X pestle/%s.%s=%s", dir, switchName, bug)
	}
	return flags
}

// variant is a file as one bug has changed it.
type variant struct{ bug, text string }

type sourceFile struct {
	*ast.File
	text string
}

func parseSource(text string) (sourceFile, error) {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	return sourceFile{file, text}, err
}

func (f sourceFile) between(from, to token.Pos) string {
	return f.text[from-f.FileStart : to-f.FileStart]
}

func (f sourceFile) textOf(n ast.Node) string { return f.between(n.Pos(), n.End()) }

// declarations returns all but the imports.
func (f sourceFile) declarations() []ast.Decl {
	return slices.DeleteFunc(slices.Clone(f.Decls), func(d ast.Decl) bool {
		general, ok := d.(*ast.GenDecl)
		return ok && general.Tok == token.IMPORT
	})
}

// withVariants returns the file's text, in which each function that a bug changes first checks the
// switch, and then runs that bug's body instead of its own.
func (f sourceFile) withVariants(variants []variant) (string, error) {
	insertions := map[token.Pos]string{}
	imported := map[string]bool{}
	for _, spec := range f.Imports {
		imported[f.textOf(spec)] = true
	}
	for _, v := range variants {
		patched, err := parseSource(v.text)
		if err == nil {
			err = f.addBranches(insertions, v.bug, patched)
		}
		if err != nil {
			return "", fmt.Errorf("%s: %w", v.bug, err)
		}
		for _, spec := range patched.Imports {
			if text := patched.textOf(spec); !imported[text] {
				imported[text] = true
				insertions[f.Name.End()] += "\nimport " + text
			}
		}
	}
	var merged strings.Builder
	done := f.FileStart
	for _, at := range slices.Sorted(maps.Keys(insertions)) {
		merged.WriteString(f.between(done, at) + insertions[at])
		done = at
	}
	return merged.String() + f.between(done, f.FileEnd), nil
}

var errBeyondBodies = errors.New("the patch may change only the bodies of functions")

func (f sourceFile) addBranches(insertions map[token.Pos]string, bug string, patched sourceFile) error {
	before, after := f.declarations(), patched.declarations()
	if len(before) != len(after) {
		return errBeyondBodies
	}
	for i := range before {
		if f.textOf(before[i]) == patched.textOf(after[i]) {
			continue
		}
		old, wasFunc := before[i].(*ast.FuncDecl)
		changed, isFunc := after[i].(*ast.FuncDecl)
		if !wasFunc || !isFunc || f.textOf(old.Type) != patched.textOf(changed.Type) {
			return errBeyondBodies
		}
		call := fmt.Sprintf("func() %s()\nreturn", patched.textOf(changed.Body))
		if results := old.Type.Results; results != nil {
			call = fmt.Sprintf("return func() %s %s()", f.textOf(results), patched.textOf(changed.Body))
		}
		insertions[old.Body.Lbrace+1] += fmt.Sprintf("\nif %s == %q {\n%s\n}\n", switchName, bug, call)
	}
	return nil
}
