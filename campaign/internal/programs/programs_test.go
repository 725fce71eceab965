package programs

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/reports/subject"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	mode := os.FileMode(0o644)
	if strings.Contains(path, "/bin/") {
		mode = 0o755
	}
	if os.MkdirAll(filepath.Dir(path), 0o755) != nil || os.WriteFile(path, []byte(text), mode) != nil || os.Chmod(path, mode) != nil {
		t.Fatalf("cannot write %s", path)
	}
}

// scanCheckout scans a new checkout in which one file has an additional line.
func scanCheckout(t *testing.T, edited string) (s subject.Subject) {
	dir := filepath.Join(t.TempDir(), "app")
	files := map[string]string{
		"app.py": `open("rules.json"), "gate.yaml"`, "store.py": "x", "lib/deep/db.py": "x", "rules.json": "{}", "app.toml": "x", "prices.dat": "x",
		"../shared/util.py": "x", "../tools/list": "#!/usr/bin/env ruby\n", "../tools/rows.rb": "x", "../bin/python3": "x", "../bin/ruby": "x",
		"gate.yaml": "targets: [{properties: []}]", "runs/1/plan.json": "{}", "login.conf": "x", "db-password": "x",
	}
	files[edited] += "\n# edited"
	for name, text := range files {
		write(t, filepath.Join(dir, name), text)
	}
	if err := os.Symlink("..", filepath.Join(dir, "lib/cycle")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Join(dir, "../bin"))
	for _, name := range searchPaths {
		t.Setenv(name, "")
	}
	scan := Scan{Subject: &s, Dir: dir, Sources: true, Secrets: []string{filepath.Join(dir, "login.conf")}}
	scan.AddCommands(map[string]string{"PYTHONPATH": "{here}/../shared"},
		[]string{"sh", "-c", "exec python3 app.py --prices=prices.dat login.conf db-password"}, []string{"../tools/list"})
	return s
}

func TestOnlyFilesThatDecideWhatACommandDoesAreHashed(t *testing.T) {
	before := scanCheckout(t, "README.md")
	for edited, want := range map[string]string{
		"app.py": "file app.py changed", "store.py": "file store.py changed", "new.py": "file new.py was added",
		"lib/deep/db.py": "code in lib/ changed", "rules.json": "file rules.json changed", "app.toml": "file app.toml changed",
		"prices.dat": "file prices.dat changed", "../shared/util.py": "file ../shared/util.py changed", "../tools/rows.rb": "file ../tools/rows.rb changed",
		"../bin/python3": "program python3 changed", "../bin/ruby": "program ruby changed",

		"gate.yaml": "", "out.txt": "", "result.json": "", "runs/1/broker.conf": "", ".git/hook.sh": "", "login.conf": "", "db-password": "",
	} {
		if got := scanCheckout(t, edited).ChangesSince(before).String(); got != want {
			t.Errorf("after an edit of %s: %q, want %q", edited, got, want)
		}
	}
	if !strings.Contains(before.Caveat(), "private files") {
		t.Errorf("the caveat does not name the files that were not read: %q", before.Caveat())
	}
}

func FuzzNamesComeFromTheText(f *testing.F) {
	f.Add("#!/usr/bin/env -S A=1 python3 -u\nopen('a/b.json')")
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range append(mentionsIn([]byte(text)), interpreterOf([]byte(text))) {
			if !strings.Contains(text, name) {
				t.Errorf("%q is not in %q", name, text)
			}
		}
	})
}
