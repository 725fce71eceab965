package rundir

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestACopyHasTheSameFilesAndOthersCanReadThem(t *testing.T) {
	from, run := t.TempDir(), t.TempDir()
	to, outside := Data(run, "broker-1"), filepath.Join(run, "outside")
	content := strings.Repeat("\x00", 100_000) + "message" + strings.Repeat("\x00", 100_000)
	err := errors.Join(
		os.Mkdir(filepath.Join(from, "topic"), 0o700), os.WriteFile(filepath.Join(from, "topic/orders:all"), []byte(content), 0o600),
		os.WriteFile(outside, nil, 0o600), os.Symlink(outside, filepath.Join(from, "link")),
		os.MkdirAll(filepath.Join(to, "stale"), 0o700), CopyData(from, to))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(filepath.Join(to, "topic/orders:all")); string(got) != content {
		t.Errorf("the copy has %d other bytes: %v", len(got), err)
	}
	if _, err := os.Stat(filepath.Join(to, "stale")); err == nil {
		t.Error("the earlier content is still there")
	}
	wantModes := func(modes map[string]os.FileMode) {
		t.Helper()
		for name, want := range modes {
			info, err := os.Stat(filepath.Join(to, name))
			if err != nil {
				t.Fatal(err)
			}
			if got := info.Mode().Perm(); got != want {
				t.Errorf("%s has the mode %v, want %v", name, got, want)
			}
		}
	}
	wantModes(map[string]os.FileMode{"topic": 0o700, "topic/orders:all": 0o600})
	ShareData(run)
	wantModes(map[string]os.FileMode{"topic": 0o755, "topic/orders:all": 0o644, "link": 0o600})
}
