package compat

import (
	"errors"
	"go/types"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

var (
	// wholePackages are promised with all their exported names.
	wholePackages = []string{"pestle/client", "pestle/compose/testcluster"}
	// shownPackages are promised as far as the manual and the examples name them.
	shownPackages = []string{
		"pestle/campaign", "pestle/checker", "pestle/faults", "pestle/history", "pestle/reports", "pestle/scenarios",
		"pestle/systems", "pestle/systems/adapter", "pestle/systems/catalog", "pestle/systems/target", "pestle/workload",
	}
)

const goKind = "go "

// addGoNames records the exported names of the packages for users, with their types.
func (f Facts) addGoNames(source string) error {
	config := &packages.Config{Dir: source, Mode: packages.NeedName | packages.NeedTypes}
	loaded, err := packages.Load(config, slices.Concat(wholePackages, shownPackages)...)
	for _, p := range loaded {
		for _, problem := range p.Errors {
			err = errors.Join(err, problem)
		}
		for _, name := range p.Types.Scope().Names() {
			f.addGoName(goKind+p.Name+".", p.Types.Scope().Lookup(name))
		}
	}
	return err
}

// addGoName records an exported name. For a type, it records the fields and methods too.
func (f Facts) addGoName(prefix string, object types.Object) {
	if !object.Exported() {
		return
	}
	key := prefix + object.Name()
	if _, isType := object.(*types.TypeName); !isType {
		f[key] = typeText(object.Type())
		return
	}
	f[key] = present
	receiver := object.Type()
	if !types.IsInterface(receiver) {
		receiver = types.NewPointer(receiver)
	}
	for method := range types.NewMethodSet(receiver).Methods() {
		f.addGoName(key+".", method.Obj())
	}
	if fields, isStruct := object.Type().Underlying().(*types.Struct); isStruct {
		for field := range fields.Fields() {
			f.addGoName(key+".", field)
		}
	}
}

// typeText describes a type without the names of parameters, which a program cannot depend on.
func typeText(t types.Type) string {
	signature, isFunction := t.(*types.Signature)
	if !isFunction {
		return types.TypeString(t, (*types.Package).Name)
	}
	list := func(tuple *types.Tuple) string {
		var texts []string
		for v := range tuple.Variables() {
			texts = append(texts, typeText(v.Type()))
		}
		return "(" + strings.Join(texts, ", ") + ")"
	}
	text := "func" + list(signature.Params()) + " " + list(signature.Results())
	if signature.Variadic() {
		return "variadic " + text
	}
	return text
}

var qualifiedName = regexp.MustCompile(`\b[a-z]+(\.[A-Z]\w*)+`)

// shownGoNames returns the names, such as "scenarios.Load", in the users' pages and the Go examples.
func shownGoNames(source string) (map[string]bool, error) {
	shown, tree := map[string]bool{}, os.DirFS(source)
	return shown, fs.WalkDir(tree, ".", func(name string, _ fs.DirEntry, err error) error {
		isUsersPage := strings.HasPrefix(name, "docs/") && path.Ext(name) == ".md" && !strings.HasPrefix(name, "docs/internals/")
		if err != nil || !isUsersPage && !isGoExample(name) {
			return err
		}
		text, err := fs.ReadFile(tree, name)
		for _, found := range qualifiedName.FindAllString(string(text), -1) {
			shown[found] = true
		}
		return err
	})
}

// isGoExample reports whether a file has the examples of a package, which go test runs.
func isGoExample(name string) bool { return path.Base(name) == "example_test.go" }

// isHiddenGoName reports whether a fact is about a Go name that users are not shown.
func isHiddenGoName(key string, shown map[string]bool) bool {
	name, isGo := strings.CutPrefix(key, goKind)
	owner, _, _ := strings.Cut(name, ".")
	isWhole := slices.ContainsFunc(wholePackages, func(p string) bool { return path.Base(p) == owner })
	return isGo && !isWhole && !shown[name]
}
