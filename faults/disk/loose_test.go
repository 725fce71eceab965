package disk

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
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

// A broker cuts a half-written record off its log after a crash, and the machine then loses power.
func TestATruncationLeavesNoZerosInPlaceOfUnsyncedData(t *testing.T) {
	path, loose := filepath.Join(t.TempDir(), "log"), NewLoose()
	created, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	file, backing, err := loose.Open(created)
	if err != nil {
		t.Fatal(err)
	}
	_, first := file.WriteAt([]byte("synced;"), 0)
	flushed := file.Sync()
	_, second := file.WriteAt([]byte("unsynced;ha"), 7)
	truncated := backing.Truncate(16)
	loose.Resized(file.Number(), 16)
	_, lost := loose.LoseWrites(faults.ModelUntorn, 1)
	left, err := os.ReadFile(path)
	if err := errors.Join(first, flushed, second, truncated, lost, err); err != nil {
		t.Fatal(err)
	}
	if string(left) != "synced;" {
		t.Errorf("the file holds %q", left)
	}
}

// looseWithFiles returns a Loose that has had some files opened and closed, and their directory.
func looseWithFiles(tb testing.TB, count int) (l *Loose, dir string) {
	l = NewLoose()
	tb.Cleanup(l.Detach)
	dir = tb.TempDir()
	for i := range count {
		created, err := os.Create(filepath.Join(dir, strconv.Itoa(i)))
		if err != nil {
			tb.Fatal(err)
		}
		f, _, err := l.Open(created)
		if err != nil {
			tb.Fatal(err)
		}
		l.Close(f)
	}
	return l, dir
}

func TestARemovedFileIsForgottenSoonAmongManyOthers(t *testing.T) {
	const count, operations = 10 * checksPerOperation, 10
	l, dir := looseWithFiles(t, count)
	for range operations {
		err := l.Change(false, func() error { return os.RemoveAll(filepath.Join(dir, "0")) })
		if err != nil {
			t.Fatal(err)
		}
	}
	if got := len(l.files); got != count-1 {
		t.Errorf("%d files are open, want %d", got, count-1)
	}
}

// BenchmarkChange should take about as long with many files as with few.
func BenchmarkChange(b *testing.B) {
	for _, count := range []int{50, 900} {
		b.Run(strconv.Itoa(count), func(b *testing.B) {
			l, _ := looseWithFiles(b, count)
			for b.Loop() {
				_ = l.Change(false, func() error { return nil })
			}
		})
	}
}

func TestFilesOnlyKeepsTheFailedSyncForAFile(t *testing.T) {
	loose := NewLoose()
	created, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	file, _, err := loose.Open(created)
	if err != nil {
		t.Fatal(err)
	}
	_, written := file.WriteAt([]byte("message"), 0)
	imposed := loose.Impose(faults.Fault{Ref: 1, Kind: faults.FsyncError, Count: 1, Action: faults.ActionFilesOnly}, 1)
	if err := errors.Join(written, imposed); err != nil {
		t.Fatal(err)
	}
	if loose.FailsDirectorySync() {
		t.Error("the sync of a directory fails")
	}
	if file.Sync() == nil {
		t.Error("the sync of the file succeeds")
	}
}
