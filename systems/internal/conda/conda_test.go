package conda

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Install uses whichever conda client is on PATH, and restricts it to the conda-forge
// channel.
func TestInstall(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	if err := Install(t.Context(), "there", io.Discard, "rabbitmq-server", "4.2.5"); err == nil || !strings.Contains(err.Error(), "install one of them") {
		t.Errorf("without a program it says %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "mamba"), []byte("#!/bin/sh\necho \"$@\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	var said strings.Builder
	want := "create --yes --quiet --prefix there --override-channels --channel conda-forge rabbitmq-server=4.2.5\n"
	if err := Install(t.Context(), "there", &said, "rabbitmq-server", "4.2.5"); err != nil || said.String() != want {
		t.Errorf("it calls %q, %v; want %q", said.String(), err, want)
	}
}
