package server

import (
	"errors"
	"testing"
)

func TestDeprecatedOpenDirLocksAndCreates(t *testing.T) {
	dir, err := OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	cfg := Config{FS: dir}
	lock, err := cfg.FS.Lock()
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if _, err = dir.Lock(); !errors.Is(err, ErrLocked) {
		t.Errorf("a second lock: got %v, want ErrLocked", err)
	}
	var file File
	if file, err = dir.Create("a"); err != nil {
		t.Fatal(err)
	}
	if err = file.Close(); err != nil {
		t.Error(err)
	}
}
