package program

import (
	"bytes"
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"pestle/internal/testsize"
)

// write creates the source tree of a tiny program that has Pestle's module path.
func write(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":             "module pestle\n\ngo 1.26\n",
		"cmd/pestle/main.go": "package main\n\nfunc main() { println(\"ground\") }\n",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// compile builds the tiny program with the given environment and flags, and returns its
// path. Like Find, it passes -trimpath, so that Go's runtime is compiled only once.
func compile(t *testing.T, source string, env []string, args ...string) string {
	t.Helper()
	out := filepath.Join(t.TempDir(), "program")
	cmd := exec.Command("go", append(append([]string{"build", "-trimpath", "-buildvcs=false", "-ldflags=-s", "-o", out}, args...), "./cmd/pestle")...)
	cmd.Dir, cmd.Env = source, append(os.Environ(), env...)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, output)
	}
	return out
}

// edited returns the path of a copy of a program in which a text is replaced by another of the
// same length.
func edited(t *testing.T, path, from, to string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	out := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(out, bytes.ReplaceAll(data, []byte(from), []byte(to)), 0o644); err != nil {
		t.Fatal(err)
	}
	return out
}

// Each of these builds compiles Go's runtime again.
func TestOtherKindsOfBuildAreUnfit(t *testing.T) {
	testsize.Full(t)
	source := write(t)
	for want, path := range map[string]string{
		"is built for darwin": compile(t, source, []string{"CGO_ENABLED=0", "GOOS=darwin", "GOARCH=amd64"}),
		"not static":          compile(t, source, []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=amd64"}, "-buildmode=pie", "-ldflags=-linkmode=internal"),
	} {
		if err := Unfit(path, "amd64"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want %q", err, want)
		}
	}
}

func TestUnfitSaysWhatIsWrong(t *testing.T) {
	testsize.Large(t)
	source := write(t)
	built := compile(t, source, []string{"CGO_ENABLED=0", "GOOS=linux"})
	// The first bytes of an ELF program header are its type and its flags.
	header := func(kind elf.ProgType) string { return string([]byte{byte(kind), 0, 0, 0, byte(elf.PF_R), 0, 0, 0}) }
	for _, c := range []struct {
		name, path, arch, want string
	}{
		{"the right one", built, runtime.GOARCH, ""},
		{"for another machine", built, "mips", "is built for " + runtime.GOARCH},
		{"for another system", edited(t, built, "GOOS=linux", "GOOS=plan9"), runtime.GOARCH, "is built for plan9"},
		{"with a loader", edited(t, built, header(elf.PT_PHDR), header(elf.PT_INTERP)), runtime.GOARCH, "not static"},
		{"another program", os.Args[0], runtime.GOARCH, "program.test"},
		{"no program", filepath.Join(source, "go.mod"), "amd64", "go.mod"},
	} {
		err := Unfit(c.path, c.arch)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v; want %q", c.name, err, c.want)
		}
	}
}

func TestFindBuildsFromWorkingDirectory(t *testing.T) {
	testsize.Large(t)
	cache, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOCACHE", strings.TrimSpace(string(cache))) // by default, it would move with XDG_CACHE_HOME
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Chdir(filepath.Join(write(t), "cmd"))
	var lines []string
	path, err := Find(t.Context(), Wanted{Arch: runtime.GOARCH, Progress: func(s string) { lines = append(lines, s) }})
	if err != nil {
		t.Fatal(err)
	}
	if err := Unfit(path, runtime.GOARCH); err != nil {
		t.Error(err)
	}
	if len(lines) != 1 || !strings.Contains(lines[0], "building") {
		t.Errorf("progress: %q", lines)
	}
}

func TestFindWithoutSourceSaysHowToBuild(t *testing.T) {
	if isRoot(filepath.Dir(os.Args[0])) {
		t.Fatal("the test program lies in a source tree")
	}
	t.Chdir(t.TempDir())
	_, err := Find(t.Context(), Wanted{Arch: "arm64"})
	if err == nil || !strings.Contains(err.Error(), "GOARCH=arm64 go build") {
		t.Errorf("the error does not say how to build: %v", err)
	}
}
