package datadir

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"pestle/broker/core"
	"pestle/broker/step"
)

// restoreInto restores a backup that has five messages.
func restoreInto(t *testing.T, fs FS) error {
	t.Helper()
	data, err := os.ReadFile("../../internal/backup/testdata/version1.backup")
	if err != nil {
		t.Fatal(err)
	}
	b, err := InspectBackup(bytes.NewReader(data), func(int64, int64) {})
	if err != nil {
		t.Fatal(err)
	}
	return Restore(t.Context(), fs, step.Config{FileSize: 16 << 10}, b, bytes.NewReader(data), func(int64, int64) {})
}

// recoveredMessages returns the number of messages with which a broker starts on the files.
func recoveredMessages(files map[string][]byte) (messages int, err error) {
	r := core.NewRecovery(step.Config{FileSize: 16 << 10})
	if err := New(newMemFS(files), nil).Load(r); err != nil {
		return 0, err
	}
	c, err := r.Finish(step.Time{}, &step.Effects{})
	if err != nil {
		return 0, err
	}
	for _, g := range c.Groups {
		for _, p := range g.Partitions {
			messages += p.Messages.Count()
		}
	}
	return messages, nil
}

// Whichever write of a restore fails, the directory is either untouched or complete, or the
// broker refuses to start on it until the restore is repeated.
func TestInterruptedRestoreNeverServes(t *testing.T) {
	for _, failure := range []error{errCrash, syscall.ENOSPC} {
		for n := 1; ; n++ {
			fs := newMemFS(nil)
			fs.failAt, fs.failure = n, failure
			err := restoreInto(t, fs)
			if fs.changes >= n && !errors.Is(err, failure) {
				t.Fatalf("write %d failed with %v, and the restore returned %v", n, failure, err)
			}
			for _, files := range []map[string][]byte{
				fs.content(), fs.afterPowerLoss(func(int) bool { return false }), fs.afterPowerLoss(func(i int) bool { return i == len(fs.pending)-1 }),
			} {
				messages, refusal := recoveredMessages(files)
				if err != nil && (len(files) == 0 || refusal != nil && strings.Contains(refusal.Error(), "run pestle broker restore again")) {
					again := newMemFS(files)
					if err := restoreInto(t, again); err != nil {
						t.Fatalf("after %v at write %d, the next restore fails: %v", failure, n, err)
					}
					messages, refusal = recoveredMessages(again.content())
				}
				if messages != 5 {
					t.Fatalf("after %v at write %d, a broker starts with %d messages: %v", failure, n, messages, refusal)
				}
			}
			if err == nil {
				break
			}
		}
	}
}

func TestRestoreKeepsExistingData(t *testing.T) {
	for _, name := range []string{FileName(1), "notes.txt"} {
		before := map[string][]byte{name: []byte("data")}
		fs := newMemFS(before)
		if err := restoreInto(t, fs); err == nil || !strings.Contains(err.Error(), name) || !sameFiles(fs.content(), before) {
			t.Errorf("a restore next to %s returned %v", name, err)
		}
	}
}
