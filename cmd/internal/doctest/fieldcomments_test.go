package doctest

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

var (
	// seeGoName matches a pointer to Go code, which is of no use to the reader of a JSON file.
	seeGoName = regexp.MustCompile(`(?:[;,] see|\. See) (?:the function )?(?:[a-z]+\.)?[A-Z]\w*(?:\.\w+)?| \(see [A-Z][\w.]*\)`)
	goName    = regexp.MustCompile(`\bnil\b|\b(?:[a-z]+\.)?[A-Z]\w*(?:\.[A-Z]\w*)?`)
	// properNoun matches the words that stay as they are, although fields have the same names.
	properNoun = regexp.MustCompile(`^(Go|Pestle|Compose|[A-Z]+)$`)
	// leftoverName matches a Go name that has no counterpart in the JSON file.
	leftoverName = regexp.MustCompile(`\b[A-Z][a-z]+[A-Z][a-z]\w*|\w+\.[A-Z]\w*`)
)

// sourceTree reads the comments and constants of Pestle's packages on demand.
type sourceTree struct {
	t        *testing.T
	packages map[string]*sourcePackage // by import path
}

type sourcePackage struct {
	comments  map[string]string // by Type.Field
	constants map[string]string // the values of string constants, by name
}

// describeField returns a field's comment as a table cell. The names of other fields become
// their keys, and those of string constants their values.
func (s sourceTree) describeField(typ reflect.Type, name string) string {
	pkg := s.load(typ.PkgPath())
	comment := strings.Join(strings.Fields(pkg.comments[typ.Name()+"."+name]), " ")
	if comment == "" {
		return ""
	}
	// A comment may start with an ordinary word that is also a name, as in "Command that runs".
	first, rest := "", seeGoName.ReplaceAllString(comment, "")
	if word, after, _ := strings.Cut(rest, " "); !leftoverName.MatchString(word) && word != "nil" {
		first, rest = word+" ", after
	}
	text := first + goName.ReplaceAllStringFunc(rest, func(word string) string {
		if field, found := typ.FieldByName(word); found && !properNoun.MatchString(word) {
			key, _ := jsonKey(field)
			return "`" + key + "`"
		}
		if word == "nil" {
			return "absent"
		}
		return cmp.Or(pkg.constants[word], word)
	})
	if leftover := leftoverName.FindString(text); leftover != "" {
		s.t.Errorf("the comment of %s.%s is shown to users; explain %s in words, or put it after \"; see\"", typ, name, leftover)
	}
	text = strings.NewReplacer("|", `\|`, "<", "&lt;").Replace(strings.TrimRight(text, ". "))
	return strings.ToUpper(text[:1]) + text[1:] + "."
}

func (s sourceTree) load(importPath string) *sourcePackage {
	if pkg := s.packages[importPath]; pkg != nil {
		return pkg
	}
	pkg := &sourcePackage{comments: map[string]string{}, constants: map[string]string{}}
	s.packages[importPath] = pkg
	paths, err := filepath.Glob(filepath.Join("../../..", strings.TrimPrefix(importPath, "pestle/"), "*.go"))
	if err != nil || len(paths) == 0 {
		s.t.Fatalf("found no source of %s; error: %v", importPath, err)
	}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			s.t.Fatal(err)
		}
		ast.Inspect(file, pkg.record)
	}
	return pkg
}

// record notes what a top-level declaration defines. It is a visitor for ast.Inspect.
func (p *sourcePackage) record(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.FuncDecl:
		return false
	case *ast.ValueSpec:
		for i, value := range node.Values {
			if literal, ok := value.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				p.constants[node.Names[i].Name] = "`" + cmp.Or(strings.Trim(literal.Value, `"`), `""`) + "`"
			}
		}
	case *ast.TypeSpec:
		if object, ok := node.Type.(*ast.StructType); ok {
			for _, field := range object.Fields.List {
				for _, name := range field.Names {
					p.comments[node.Name.Name+"."+name.Name] = cmp.Or(field.Comment.Text(), withoutSubject(field.Doc.Text(), name.Name))
				}
			}
		}
	}
	return true
}

// withoutSubject turns "Size is the length" into "the length", and "Size limits" into "limits".
func withoutSubject(comment, name string) string {
	for _, subject := range []string{" is ", " are ", ", ", " "} {
		if rest, found := strings.CutPrefix(comment, name+subject); found {
			return rest
		}
	}
	return comment
}
