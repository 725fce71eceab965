package sweep

import (
	"os"
	"path/filepath"
	"testing"

	"pestle/internal/filepoint"
	"pestle/run/internal/sweep/fileops"
)

func TestALossNeedsMessagesInAFileWithTracedWrites(t *testing.T) {
	for _, c := range []struct {
		name, content string
		calls         []filepoint.Op
		wantGap       bool
	}{
		{"a written message", "PSTL", []filepoint.Op{filepoint.Write}, false},
		{"a message in a renamed file", "PSTL", nil, false},
		{"a written message that is read through a mapping", "PSTL", []filepoint.Op{filepoint.Map, filepoint.Write}, false},
		{"a message in mapped memory", "PSTL", []filepoint.Op{filepoint.Map}, true},
		{"only a line of a log", "stored a record", []filepoint.Op{filepoint.Write}, true},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "log"), []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		r := newReach("broker-1", dir)
		for _, op := range c.calls {
			r.observe(fileops.Call{Op: op, Path: "log"})
		}
		r.survey()
		if gaps := r.gaps(); (len(gaps) > 0) != c.wantGap {
			t.Errorf("%s: the gaps are %v", c.name, gaps)
		}
	}
}
