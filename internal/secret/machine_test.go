package secret

import (
	"os"
	"path/filepath"
	"testing"

	"pestle/internal/textfile/texttest"
)

func TestSecretsAreLearnedFromFilesInEveryEncoding(t *testing.T) {
	const value = "zq9-value"
	for form, content := range texttest.Forms("DB_PW=" + value + "\nMODE=fast\n") {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, ".env"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		for name, search := range map[string]func(*Finder){
			"SearchFile":       func(f *Finder) { f.SearchFile(content) },
			"SearchEnvFiles":   func(f *Finder) { f.SearchEnvFiles(dir) },
			"SearchUsualFiles": func(f *Finder) { f.SearchUsualFiles(dir) },
			"AddFile":          func(f *Finder) { f.AddFile(texttest.Forms(value + "\n")[form]) },
		} {
			var f Finder
			search(&f)
			if got := NewHider(f.Known(), "").Quoted(value + " fast"); got != Hidden+" fast" {
				t.Errorf("%s, %s: got %q", form, name, got)
			}
		}
	}
}

func TestDecodingChangesNoDigest(t *testing.T) {
	var f Finder
	f.SearchFile(texttest.Forms("DB_PW=zq9-value\n")["UTF-16LE"])
	if got := f.ForDigest("").Replace("zq9-value"); got != "zq9-value" {
		t.Errorf("got %q", got)
	}
}
