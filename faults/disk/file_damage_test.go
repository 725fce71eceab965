package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"pestle/faults"
)

func TestFileDamageHitsOnlyTheDataOfMatchingFiles(t *testing.T) {
	data := []byte("stored data")
	content := append(bytes.Clone(data), make([]byte, 1<<17)...) // mostly preallocated
	matches := map[string]bool{"a/msgs/1.blk": true, "a/msgs/index": false, "a/1.blk": false, "1.blk": false}
	for action, resizes := range map[string]bool{"": false, faults.ActionZero: false, faults.ActionTruncate: true, faults.ActionDelete: true} {
		dir, files := t.TempDir(), fstest.MapFS{}
		for name := range matches {
			files[name] = &fstest.MapFile{Data: content}
		}
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		if _, err := DamageFiles(dir, faults.Fault{Files: "*.snap"}, 1); !errors.Is(err, ErrNoFile) {
			t.Errorf("without a matching file: %v", err)
		}
		if _, err := DamageFiles(dir, faults.Fault{Files: "*.snap|msgs/*.blk", Action: action, Count: 3}, 1); err != nil {
			t.Fatal(err)
		}
		for name, hit := range matches {
			got, _ := os.ReadFile(filepath.Join(dir, name)) // a deleted file counts as empty
			if bytes.HasPrefix(got, data) == hit || (len(got) != len(content)) != (hit && resizes) {
				t.Errorf("action %q: %s has %d bytes, and begins with %.11q", action, name, len(got), got)
			}
		}
	}
}
