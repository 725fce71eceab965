package compat

import (
	"bytes"
	"errors"
	"fmt"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

const (
	module       = "pestle/"
	exportSuffix = ".export"
)

// isInternal reports whether other modules are barred from importing the package.
func isInternal(path string) bool { return strings.Contains(path+"/", "/internal/") }

// loadAPI returns the types of all packages of a source tree that another module can import.
func loadAPI(source string) ([]*types.Package, error) {
	all, err := packages.Load(&packages.Config{Dir: source, Mode: packages.NeedName | packages.NeedFiles}, "./...")
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(p *packages.Package) bool {
		return p.Name == "main" || len(p.GoFiles) == 0 || isInternal(p.PkgPath)
	})
	var paths []string
	for _, p := range all {
		paths = append(paths, p.PkgPath)
	}
	loaded, err := packages.Load(&packages.Config{Dir: source, Mode: packages.NeedName | packages.NeedTypes}, paths...)
	var list []*types.Package
	for _, p := range loaded {
		for _, e := range p.Errors {
			err = errors.Join(err, e)
		}
		list = append(list, p.Types)
	}
	return list, err
}

// writeAPI writes the export data of the packages into dir, as one bundle.
func writeAPI(list []*types.Package, dir string) error {
	var data bytes.Buffer
	if err := gcexportdata.Write(&data, nil, bundle(list)); err != nil {
		return fmt.Errorf("export the Go API: %w", err)
	}
	return writeFile(filepath.Join(dir, bundlePath+exportSuffix), data.Bytes())
}

// readAPI reads the packages that writeAPI wrote. The recordings up to 0.4.0 have a file for each.
func readAPI(dir string) (list []*types.Package, err error) {
	files, imports := token.NewFileSet(), map[string]*types.Package{}
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		p, err := gcexportdata.Read(bytes.NewReader(data), files, imports, strings.TrimSuffix(name, exportSuffix))
		if err != nil {
			return err
		}
		if p.Path() == bundlePath {
			list = unbundle(p, imports)
		} else {
			list = append(list, p)
		}
		return nil
	})
	return list, err
}
