package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pestle/internal/testsize"
)

// function returns a function that has each statement on a line of its own.
func function(name string, statements ...string) string {
	return fmt.Sprintf("func %s() {\n%s\n}\n", name, strings.Join(statements, "\n"))
}

func TestWhichHeadersHideAnAction(t *testing.T) {
	for statement, want := range map[string]int{
		"if ready() {}":                              0,
		"if n := size(); n > 0 {}":                   0,
		"if v, ok := m[k]; ok {}":                    0,
		"if a, b := f(), g(); a < b {}":              0,
		"if err = save(); err != nil {}":             0,
		"if n, err = save(); err != nil {}":          0,
		"switch n := size(); n {}":                   0,
		"switch n := size(); { case n > 0: }":        0,
		"switch v := x.(type) {}":                    0,
		"switch x := f(); x.(type) {}":               0,
		"for i := 0; i < n; i++ {}":                  0,
		"if save(); done {}":                         1,
		"if n++; n > 3 {}":                           1,
		"if n += 2; n > 3 {}":                        1,
		"if n = size(); n > 3 {}":                    1,
		"if c <- 1; done {}":                         1,
		"if t.ready = !t.ready; t.ready {}":          1,
		"if t.n, err = save(); err != nil {}":        1,
		"if n, err = 1, save(); err != nil {}":       1,
		"if err = save(); done {}":                   1,
		"if n := save(); done {}":                    1,
		"if n := save(); t.n > 0 {}":                 1,
		"if a, b := f(), g(); a {}":                  1,
		"if a {} else if save(); b {}":               1,
		"switch save(); { case done: }":              1,
		"switch n := save(); { case done: f(n) }":    1,
		"switch save(); x.(type) {}":                 1,
		"go func() { if f(); a { if g(); b {} } }()": 2,
	} {
		found, err := find("a.go", []byte("package a\n"+function("f", statement)))
		if err != nil {
			t.Fatal(err)
		}
		if len(found) != want {
			t.Errorf("%s: found %v, want %d", statement, found, want)
		}
	}
}

const oldHeader, newHeader = "if save(); done {}", "if load(); done {}"

// released returns a clone whose release has oldHeader in line 3 of old.go. A commit follows it.
func released(t *testing.T) clone {
	c := clone(t.TempDir())
	run(t, c, "init")
	write(t, c, "old.go", function("old", oldHeader))
	commit(t, c)
	write(t, c, "docs/upgrading.md", fmt.Sprintf("| %s | `%s` |\n", lastExempt, run(t, c, "rev-parse", "HEAD")))
	commit(t, c)
	return c
}

func run(t *testing.T, c clone, arguments ...string) string {
	t.Helper()
	out, err := c.git("", arguments...)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

func commit(t *testing.T, c clone) {
	t.Helper()
	run(t, c, "add", ".")
	run(t, c, "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--no-gpg-sign", "--allow-empty", "--message=test")
}

// write writes a file after a line with a package clause. It deletes the file if text is "".
func write(t *testing.T, c clone, name, text string) {
	t.Helper()
	path := filepath.Join(string(c), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	var err error
	if text == "" {
		err = os.Remove(path)
	} else {
		err = os.WriteFile(path, []byte("package a\n"+text), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func reportOf(t *testing.T, c clone) (text string, found int) {
	t.Helper()
	var out strings.Builder
	found, err := report(&out, string(c))
	if err != nil {
		t.Fatal(err)
	}
	return out.String(), found
}

func TestOnlyNewHeadersAreReported(t *testing.T) {
	testsize.Slow(t)
	type files = map[string]string
	place := regexp.MustCompile(`(?m)^[^:]+:\d+`)
	for name, change := range map[string]struct {
		files files
		want  string
	}{
		"nothing":               {nil, ""},
		"another line":          {files{"old.go": function("old", "f()", oldHeader)}, ""},
		"a renamed file":        {files{"old.go": "", "b/new.go": function("old", oldHeader)}, ""},
		"a split file":          {files{"old.go": function("old"), "new.go": function("part", oldHeader)}, ""},
		"test data":             {files{"b/testdata/new.go": function("f", newHeader)}, ""},
		"an added header":       {files{"old.go": function("old", oldHeader, newHeader)}, "old.go:4"},
		"a changed header":      {files{"old.go": function("old", newHeader)}, "old.go:3"},
		"a new file":            {files{"b/a new.go": function("f", newHeader)}, "b/a new.go:3"},
		"a copy in a new file":  {files{"new.go": function("f", oldHeader)}, "new.go:3"},
		"a copy above":          {files{"old.go": function("f", oldHeader) + function("old", oldHeader)}, "old.go:3"},
		"renamed, with another": {files{"old.go": "", "new.go": function("old", oldHeader, newHeader)}, "new.go:4"},
	} {
		t.Run(name, func(t *testing.T) {
			c := released(t)
			for name, text := range change.files {
				write(t, c, name, text)
			}
			for _, state := range []string{"uncommitted", "committed"} {
				text, found := reportOf(t, c)
				places := place.FindAllString(text, -1)
				if got := strings.Join(places, " "); got != change.want {
					t.Errorf("%s: got %q, want %q", state, text, change.want)
				}
				if found != len(places) {
					t.Errorf("%s: %d findings were counted in %q", state, found, text)
				}
				commit(t, c)
			}
		})
	}
}

func TestAShallowCloneGetsOneLine(t *testing.T) {
	shallow := clone(t.TempDir())
	run(t, shallow, "clone", "--depth=1", "file://"+string(released(t)), ".")

	const want = "No header was checked, because this clone lacks release 0.5.0; if it is shallow, run git fetch --unshallow.\n"
	if got, _ := reportOf(t, shallow); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
