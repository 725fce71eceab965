package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/cmd/internal/purity"
)

// Every package and file named in the list of deterministic packages must exist, so that a
// rename cannot disable the checks.
func TestStaticTableMatchesTree(t *testing.T) {
	for _, p := range purity.Pestle {
		dir := filepath.Join("../..", strings.TrimPrefix(p.Path, "pestle/"))
		if files, _ := filepath.Glob(filepath.Join(dir, "*.go")); len(files) == 0 {
			t.Errorf("cmd/internal/purity/rings.go: there is no package %s: rename it in the table, or remove it", p.Path)
		}
		for _, name := range p.Drivers {
			if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
				t.Errorf("cmd/internal/purity/rings.go: %s has no driver file %s: remove it from the table", p.Path, name)
			}
		}
	}
}

// closure lists the standard packages that the deterministic packages import directly or
// indirectly, except Go's internal ones. Those that may not be imported directly are
// dependencies of fmt, encoding/json or crypto/sha256.
var closure = []string{
	"bytes", "cmp", "container/heap", "crypto", "crypto/cipher", "crypto/fips140", "crypto/sha256",
	"crypto/subtle", "encoding", "encoding/base64", "encoding/binary", "encoding/hex", "encoding/json",
	"errors", "fmt", "hash", "hash/crc32", "io", "io/fs", "iter", "maps", "math", "math/bits", "os",
	"path", "reflect", "runtime", "slices", "sort", "strconv", "strings", "sync", "sync/atomic",
	"syscall", "time", "unicode", "unicode/utf16", "unicode/utf8", "unsafe",
}

// A deterministic package may depend, even indirectly, only on other deterministic packages
// and on the standard packages listed in closure. Packages that also contain I/O files, and
// their importers, are exempt; for them the analyzer checks each file's imports instead.
func TestStaticImportClosure(t *testing.T) {
	dependOnTree(t)
	var pure, mixed []string
	for _, p := range purity.Pestle {
		if len(p.Drivers) == 0 {
			pure = append(pure, p.Path)
		} else {
			mixed = append(mixed, p.Path)
		}
	}
	byRight := imports(t, mixed)
	for _, i := range imports(t, pure) {
		switch {
		case slices.Contains(byRight, i):
		case i.standard:
			if !isInternal(i.path) && !slices.Contains(closure, i.path) {
				t.Errorf("ring 0 reaches the standard package %s: find who imports it with \"go list -deps\", or list it here if it is harmless", i.path)
			}
		case !slices.Contains(pure, i.path):
			t.Errorf("ring 0 reaches %s, which is not ring 0", i.path)
		}
	}
}

// imported is one package in a transitive import list.
type imported struct {
	path     string
	standard bool
}

// imports returns the given packages and all their dependencies.
func imports(t *testing.T, packages []string) (list []imported) {
	t.Helper()
	args := append([]string{"list", "-deps", "-f", "{{.ImportPath}} {{.Standard}}"}, packages...)
	for line := range strings.Lines(run(t, args...)) {
		path, standard, _ := strings.Cut(strings.TrimSpace(line), " ")
		list = append(list, imported{path, standard == "true"})
	}
	return list
}

// isInternal reports whether path is an internal or vendored package of the standard
// library.
func isInternal(path string) bool {
	parts := strings.Split(path, "/")
	return slices.Contains(parts, "internal") || parts[0] == "vendor"
}

// dependOnTree reads the module's directories so that changes invalidate the test cache.
// The go command tracks only files that the test itself reads, not those read by its
// subprocesses.
func dependOnTree(t *testing.T) {
	t.Helper()
	root := strings.TrimSpace(run(t, "list", "-m", "-f", "{{.Dir}}"))
	err := filepath.WalkDir(root, func(path string, entry os.DirEntry, err error) error {
		if err == nil && entry.IsDir() && (entry.Name() == ".git" || path == filepath.Join(root, "runs")) {
			return filepath.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatalf("walk the module: %v", err)
	}
}

// run runs the go command and returns its standard output.
func run(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.Command("go", args...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go %s: %v\n%s%s", strings.Join(args, " "), err, out, stderr.String())
	}
	return string(out)
}
