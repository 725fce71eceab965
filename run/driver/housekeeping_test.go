package driver

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"pestle/systems"
)

func TestFileWatchCountsNewAndReplacedFiles(t *testing.T) {
	dir := t.TempDir()
	segments := fileWatch{Housekeeping: systems.Housekeeping{Files: "*.log", First: "0.log"}}
	journal := fileWatch{Housekeeping: systems.Housekeeping{Files: "journal"}}
	for _, step := range []struct {
		write                string
		pid, rolls, rewrites int
	}{{"journal", 1, 0, 0}, {"0.log", 1, 0, 0}, {"1.log", 1, 1, 0}, {"1.log", 1, 0, 0}, {"journal", 1, 0, 1}, {"journal", 2, 0, 0}, {"2.log", 3, 1, 0}} {
		scratch := filepath.Join(dir, "scratch")
		if err := errors.Join(os.WriteFile(scratch, nil, 0o600), os.Rename(scratch, filepath.Join(dir, step.write))); err != nil {
			t.Fatal(err)
		}
		if rolls, rewrites := segments.countNew(os.DirFS(dir), step.pid), journal.countNew(os.DirFS(dir), step.pid); rolls != step.rolls || rewrites != step.rewrites {
			t.Errorf("%+v: got %d rolls and %d rewrites", step, rolls, rewrites)
		}
	}
}
