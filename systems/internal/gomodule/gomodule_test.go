package gomodule

import (
	"os"
	"path/filepath"
	"testing"
)

// The user's current directory may be a vendored module, where Go refuses to query others.
func TestNewestInVendoredModule(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"project/go.mod":                           "module project\n\ngo 1.21\n",
		"project/vendor/modules.txt":               "",
		"proxy/example.test/broker/@v/list":        "v1.2.3\n",
		"proxy/example.test/broker/@v/v1.2.3.info": `{"Version":"v1.2.3"}`,
		"proxy/example.test/broker/@v/v1.2.3.mod":  "module example.test/broker\n",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("GOPROXY", "file://"+filepath.Join(dir, "proxy"))
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOENV", "off")
	t.Setenv("GOMODCACHE", filepath.Join(dir, "cache"))
	t.Chdir(filepath.Join(dir, "project"))
	if version, err := Newest(t.Context(), "example.test/broker"); err != nil || version != "1.2.3" {
		t.Errorf("the newest is %q, error %v; want 1.2.3", version, err)
	}
}
