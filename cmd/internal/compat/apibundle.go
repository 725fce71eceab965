package compat

import (
	"fmt"
	"go/token"
	"go/types"
	"maps"
	"path"
	"slices"
	"strings"
)

// The export data of a package repeats every type that the package refers to. A recording
// therefore exports one made-up package, the bundle, which refers to the names of all others.
const (
	bundlePath = "bundle"
	// The names in the bundle are "Of PACKAGE NAME". The capital letter makes them exported.
	bundledName = "Of %s %s"
)

// bundle returns a package with an object for each exported name in the list.
func bundle(list []*types.Package) *types.Package {
	all := types.NewPackage(bundlePath, bundlePath)
	for _, p := range list {
		for _, name := range p.Scope().Names() {
			if token.IsExported(name) {
				all.Scope().Insert(copyObject(p.Scope().Lookup(name), all, fmt.Sprintf(bundledName, p.Path(), name)))
			}
		}
	}
	return all
}

// unbundle reverses bundle. imports has the packages that reading the bundle's export data created.
func unbundle(all *types.Package, imports map[string]*types.Package) []*types.Package {
	found := map[string]*types.Package{}
	for _, bundled := range all.Scope().Names() {
		words := strings.Fields(bundled)
		from, name := words[1], words[2]
		if imports[from] == nil {
			imports[from] = types.NewPackage(from, path.Base(from))
		}
		p := imports[from]
		found[from] = p
		if p.Scope().Lookup(name) == nil { // a type is already in its own package
			p.Scope().Insert(copyObject(all.Scope().Lookup(bundled), p, name))
		}
	}
	return slices.Collect(maps.Values(found))
}

// copyObject declares an object under another name in another package. A type becomes a variable
// of that type, which makes the export data declare the type in its own package.
func copyObject(object types.Object, into *types.Package, name string) types.Object {
	switch object := object.(type) {
	case *types.Const:
		return types.NewConst(token.NoPos, into, name, object.Type(), object.Val())
	case *types.Func:
		return types.NewFunc(token.NoPos, into, name, object.Signature())
	}
	return types.NewVar(token.NoPos, into, name, object.Type())
}
