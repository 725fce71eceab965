package relocate

import (
	"bytes"
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestAProgramLoadsOnlyItsOwnCopies(t *testing.T) {
	program, err := os.ReadFile("/bin/sh")
	if err != nil {
		t.Fatal(err)
	}
	loads := func() []string {
		file, err := elf.NewFile(bytes.NewReader(program))
		if err != nil || file.Section(".interp") == nil {
			t.Skip("/bin/sh is not dynamically linked")
		}
		loader, _ := file.Section(".interp").Data()
		needed, _ := file.ImportedLibraries()
		return append(needed, string(bytes.TrimRight(loader, "\x00")))
	}
	before, files, libraries := loads(), map[string][]byte{}, map[string]string{}
	if addLibraries(files, bytes.Clone(program), nil) == nil {
		t.Error("a missing library is no error")
	}
	for _, name := range before[:len(before)-1] {
		libraries[name] = "relocate.go"
	}
	if err := addLibraries(files, program, libraries); err != nil {
		t.Fatal(err)
	}
	for _, name := range loads() {
		if files[name] == nil {
			t.Errorf("it loads %s, which is not among its files", name)
		}
	}
}

func TestTheLoaderReadsNoListOfTheImage(t *testing.T) {
	loader := []byte("code\x00/etc/ld.so.preload\x00more")
	got := withoutPreloadFile(loader)
	if bytes.Contains(got, []byte("/etc/")) {
		t.Errorf("the loader still has %q", got)
	}
	if len(got) != len(loader) {
		t.Errorf("the loader's size has changed from %d to %d, which breaks its addresses", len(loader), len(got))
	}
}

func TestAProgramRunsWithoutItsSections(t *testing.T) {
	program, err := os.ReadFile("/bin/sh")
	if err != nil {
		t.Fatal(err)
	}
	short := withoutSections(bytes.Clone(program))
	if len(short) >= len(program) {
		t.Errorf("it still has %d of %d bytes", len(short), len(program))
	}
	path := filepath.Join(t.TempDir(), "sh")
	if err := os.WriteFile(path, short, 0o700); err != nil {
		t.Fatal(err)
	}
	if output, err := exec.Command(path, "-c", "true").CombinedOutput(); err != nil {
		t.Errorf("it fails: %v: %s", err, output)
	}
}
