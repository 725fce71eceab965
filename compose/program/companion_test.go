package program

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"pestle/internal/testsize"
)

func TestCompanionOfARelease(t *testing.T) {
	testsize.Large(t)
	if runtime.GOOS != "linux" {
		t.Skip("the companion is a Linux program")
	}
	// The small program prints nothing on standard output, so its version is "".
	built := compile(t, write(t), []string{"CGO_ENABLED=0"})
	for _, c := range []struct{ name, place, version, failure string }{
		{name: "archive", place: "bin/pestle-chaos"},
		{name: "Debian package", place: "libexec/pestle/pestle-chaos"},
		{name: "another release", place: "bin/pestle-chaos", version: "2.0", failure: "install both from the same release"},
		{name: "none", place: "elsewhere/pestle-chaos", failure: errNoCompanion.Error()},
	} {
		prefix := t.TempDir()
		own, place := filepath.Join(prefix, "bin", "pestle"), filepath.Join(prefix, c.place)
		if err := errors.Join(
			os.MkdirAll(filepath.Dir(own), 0o755), os.WriteFile(own, []byte("#!/bin/sh\necho "+c.version+"\n"), 0o755),
			os.MkdirAll(filepath.Dir(place), 0o755), os.Symlink(built, place),
		); err != nil {
			t.Fatal(err)
		}
		got, err := companion(t.Context(), own, runtime.GOARCH)
		if c.failure == "" && (err != nil || got != place) || c.failure != "" && (err == nil || !strings.Contains(err.Error(), c.failure)) {
			t.Errorf("%s: found %q, error %v", c.name, got, err)
		}
	}
}
