package disk

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"pestle/faults"
)

func TestPowerLossKeepsASyncedExtension(t *testing.T) {
	const size = 1 << 20
	path, loose := filepath.Join(t.TempDir(), "log"), NewLoose()
	created, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	file, backing, err := loose.Open(created)
	if err != nil {
		t.Fatal(err)
	}
	_, header := file.WriteAt([]byte("header"), 0)
	extended := backing.Truncate(size)
	loose.Resized(file.Number(), size)
	flushed := file.Sync()
	_, unsynced := file.WriteAt([]byte("unsynced"), 8192)
	_, lost := loose.LoseWrites(faults.ModelUntorn, 1)
	info, err := os.Stat(path)
	if err := errors.Join(header, extended, flushed, unsynced, lost, err); err != nil {
		t.Fatal(err)
	}
	if info.Size() != size {
		t.Errorf("the file has %d bytes, want %d", info.Size(), size)
	}
}
