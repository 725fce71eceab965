//go:build linux

package mount

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
)

// perform runs commands such as "write x" and "mv x y" in dir. A file's content is its first name,
// and only "append" leaves data unsynced.
func perform(t *testing.T, dir, commands string) {
	t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		words := strings.Fields(command)
		path := filepath.Join(dir, words[1])
		switch words[0] {
		case "write", "append":
			f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
			must(t, err)
			if _, err = f.WriteString(words[1]); err == nil && words[0] == "write" {
				err = f.Sync()
			}
			must(t, errors.Join(err, f.Close()))
		case "sync":
			f, err := os.Open(path)
			must(t, err)
			must(t, errors.Join(f.Sync(), f.Close()))
		case "mkdir":
			must(t, os.Mkdir(path, 0o700))
		case "rm":
			must(t, os.Remove(path))
		case "mv":
			must(t, os.Rename(path, filepath.Join(dir, words[2])))
		}
	}
}

// afterPowerLoss runs commands on a new mount, cuts its power, and lists the files with their content.
func afterPowerLoss(t *testing.T, commands, model string, seed uint64) string {
	t.Helper()
	m, _, dir := over(t)
	perform(t, dir, "rm a")
	m.TrackNames()
	perform(t, dir, commands)
	_, err := m.CutPower(model, seed)
	must(t, err)
	var files []string
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		files = append(files, name+"="+string(content))
		return err
	}))
	return strings.Join(files, " ")
}

func TestPowerLossUndoesOnlyUnsyncedNames(t *testing.T) {
	for commands, want := range map[string][]string{
		"write x":                                                   {""},
		"write x; sync .; append x":                                 {"x=x"},
		"write x; sync .; write new; mv new x":                      {"new=new x=x", "x=x"},
		"write x; sync .; write new; mv new x; sync .":              {"x=new"},
		"mkdir d; write d/x; sync d":                                {""},
		"mkdir d; write d/x; sync d; sync .; rm d/x; rm d":          {"", "d/x=d/x"},
		"mkdir d; write d/x; sync d; rm d/x; rm d; mkdir d; sync .": {""},
		"mkdir d; sync .; write x; mv x d/y; sync d":                {"d/y=x"},
		"mkdir d; write d/x; sync d; rm d/x; mv d e; sync .":        {"e/x=d/x"},
	} {
		var got []string
		for seed := range uint64(4) {
			got = append(got, afterPowerLoss(t, commands, faults.ModelUntorn, seed))
		}
		if slices.Sort(got); !slices.Equal(slices.Compact(got), want) {
			t.Errorf("%s: the files are %q, want %q", commands, got, want)
		}
	}
}

func TestPowerLossKeepsSyncedWritesAndSomeOthers(t *testing.T) {
	seen := map[string]bool{}
	for seed := uint64(0); !seen["x=x"] || !seen["x=xx"]; seed++ {
		got := afterPowerLoss(t, "write x; sync .; append x", faults.ModelPOSIX, seed)
		if seen[got] = true; !strings.HasPrefix(got, "x=x") || seed == 50 {
			t.Fatalf("the outcomes up to seed %d are %v", seed, seen)
		}
	}
}

func TestATotalPowerLossUndoesEveryChange(t *testing.T) {
	for seed := range uint64(8) {
		if got := afterPowerLoss(t, "write x; write y; write z", faults.ModelTotal, seed); got != "" {
			t.Errorf("seed %d left %q", seed, got)
		}
	}
}

func TestOnlyAFileThatIsWrittenAfterTheSetupCanBeLost(t *testing.T) {
	m, _, dir := over(t)
	m.TrackNames()
	perform(t, dir, "mkdir d; write d/settings; write d/log; mkdir e; write e/log; sync e")
	must(t, m.SyncSetup())
	perform(t, dir, "write d/log; write e/log")
	_, err := m.CutPower(faults.ModelTotal, 1)
	must(t, err)
	for name, want := range map[string]bool{"d/settings": true, "d/log": false, "e/log": true} {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: %v; want it to exist: %t", name, err, want)
		}
	}
}
