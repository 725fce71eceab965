package stored

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/rundir"
)

func TestReadVerdictRefuses(t *testing.T) {
	for _, row := range []struct{ name, text, want string }{
		{"a torn file", `{"schema":1,"status":`, "unexpected end of JSON input"},
		{"another schema", `{"schema":2,"colour":"red"}`, "the file has schema version 2, but this release of Pestle reads version 1"},
		{"an unknown key", `{"schema":1,"colour":"red"}`, `unknown field "colour"`},
		{"no object", `[]`, "cannot unmarshal array"},
	} {
		t.Run(row.name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, rundir.VerdictName)
			if err := os.WriteFile(path, []byte(row.text), 0o644); err != nil {
				t.Fatal(err)
			}
			_, err := ReadVerdict(dir)
			if err == nil {
				t.Fatal("it was read")
			}
			for _, want := range []string{path, row.want, "pestle check " + dir} {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("the error does not say %q: %v", want, err)
				}
			}
		})
	}
	if _, err := ReadVerdict(t.TempDir()); err == nil || !strings.Contains(err.Error(), "finished run?") {
		t.Errorf("a directory without a verdict: %v", err)
	}
}
