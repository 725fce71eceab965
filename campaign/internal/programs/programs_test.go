package programs

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/reports/subject"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if os.MkdirAll(filepath.Dir(path), 0o755) != nil || os.WriteFile(path, []byte(text), 0o644) != nil || os.Chmod(path, 0o644) != nil {
		t.Fatalf("cannot write %s", path)
	}
}

func execute(t *testing.T, dir, line string) {
	t.Helper()
	cmd := exec.Command("sh", "-c", line)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", line, err, out)
	}
}

var checkoutFiles = strings.Fields(`README.md app/main.sh app/unused.py app/rules/plan.json app/config.yaml app/.hidden app/db-password
	app/store.db lib/util.py lib/__pycache__/util.cpython-310.pyc`)

// newCheckout returns the directory of an application, in a project that is the working directory.
func newCheckout(t *testing.T) string {
	root := t.TempDir()
	t.Chdir(root)
	for _, name := range checkoutFiles {
		write(t, filepath.Join(root, name), name)
	}
	return filepath.Join(root, "app")
}

// observe returns the subject of a shell line.
func observe(t *testing.T, dir, line string) (s subject.Subject) {
	if runtime.GOOS != "linux" {
		t.Skip("opened files are observed on Linux")
	}
	scan := NewScan(&s, dir, "", nil)
	scan.AddCommands(nil, []string{"sh", "main.sh"})
	finish := scan.Observe("")
	time.Sleep(20 * time.Millisecond) // the times of files are this coarse
	execute(t, dir, line)
	finish()
	return s
}

// noticed returns the files whose edit changes the subject.
func noticed(t *testing.T, dir string, before subject.Subject) string {
	var list []string
	for _, name := range checkoutFiles {
		path := filepath.Join(dir, "..", name)
		write(t, path, "edited")
		var now subject.Subject
		NewScan(&now, dir, "", nil).Refresh(before.Parts)
		if len(now.ChangesSince(before)) > 0 {
			list = append(list, name)
		}
		write(t, path, name)
	}
	return strings.Join(list, " ")
}

const service = "cat main.sh rules/plan.json config.yaml .hidden db-password ../lib/__pycache__/* store.db >out.log; echo 1 >>store.db"

func TestTheSubjectIsWhatARunHasRead(t *testing.T) {
	dir := newCheckout(t)
	s := observe(t, dir, service)
	if got, want := noticed(t, dir, s), "app/main.sh app/rules/plan.json app/config.yaml app/.hidden lib/util.py"; got != want {
		t.Errorf("edits of %q are noticed, want %q", got, want)
	}
	if !strings.Contains(s.Caveat(), "db-password") {
		t.Errorf("the caveat does not name the file that was not read: %q", s.Caveat())
	}
	if elsewhere := observe(t, newCheckout(t), service); elsewhere.Digest() != s.Digest() {
		t.Errorf("another checkout has the parts %v, and this one %v", elsewhere.Parts, s.Parts)
	}
}

func TestGitsListStandsForWhatCannotBeObserved(t *testing.T) {
	dir := newCheckout(t)
	execute(t, ".", "git init -q && git add app/main.sh app/unused.py lib/util.py")
	var listed subject.Subject
	NewScan(&listed, dir, "", nil).AddListed("")
	write(t, filepath.Join(dir, "built"), "program")
	const all = "app/main.sh app/unused.py lib/util.py"
	for _, c := range []struct {
		subject subject.Subject
		want    string
	}{{listed, all}, {observe(t, dir, "cat built"), all}, {observe(t, dir, "cat main.sh"), "app/main.sh"}} {
		if got := noticed(t, dir, c.subject); got != c.want {
			t.Errorf("edits of %q are noticed, want %q", got, c.want)
		}
	}
}

func TestALongListIsFoldedAndStillNoticesAnEdit(t *testing.T) {
	dir := newCheckout(t)
	for i := range maxParts {
		write(t, filepath.Join("many", strings.Repeat("d/", i%10), time.Duration(i).String()), "x")
	}
	var s subject.Subject
	NewScan(&s, dir, "", nil).AddListed("")
	if len(s.Parts) > len(checkoutFiles) {
		t.Errorf("the subject has %d parts", len(s.Parts))
	}
	if got := noticed(t, dir, s); !strings.HasSuffix(got, "app/store.db lib/util.py") {
		t.Errorf("edits of %q are noticed", got)
	}
}

func FuzzTheInterpreterComesFromTheText(f *testing.F) {
	f.Add("#!/usr/bin/env -S A=1 python3 -u\nopen('a/b.json')")
	f.Fuzz(func(t *testing.T, text string) {
		if name := interpreterOf([]byte(text)); !strings.Contains(text, name) {
			t.Errorf("%q is not in %q", name, text)
		}
	})
}

// changesAfter returns what a shell line changes in the subject.
func changesAfter(t *testing.T, dir, line string, before subject.Subject) string {
	execute(t, dir, line)
	var now subject.Subject
	NewScan(&now, dir, "", nil).Refresh(before.Parts)
	return now.ChangesSince(before).String()
}

func TestANewFileCountsWhereARunHasReadAllOfItsKind(t *testing.T) {
	dir := newCheckout(t)
	execute(t, dir, "mkdir plugins some && touch plugins/a.py some/used.py some/unused.py")
	s := observe(t, dir, "cat main.sh plugins/*.py some/used.py")
	if got := changesAfter(t, dir, "touch other.sh plugins/README.md some/new.py", s); got != "" {
		t.Errorf("after unrelated files were added: %s", got)
	}
	if got := changesAfter(t, dir, "touch plugins/b.py", s); got != "the set of files plugins/*.py changed" {
		t.Errorf("after a plugin was added: %q", got)
	}
}

func TestAProjectIsObservedAlthoughItHoldsOutput(t *testing.T) {
	for _, marker := range []string{"../gate.sarif", "pyvenv.cfg"} {
		dir := newCheckout(t)
		write(t, filepath.Join(dir, marker), "")
		if got, want := noticed(t, dir, observe(t, dir, "cat config.yaml ../lib/util.py")), "app/main.sh app/config.yaml lib/util.py"; got != want {
			t.Errorf("with %s, edits of %q are noticed, want %q", marker, got, want)
		}
	}
}

func TestModulesThatAreCachedElsewhereCount(t *testing.T) {
	dir := newCheckout(t)
	t.Setenv("PYTHONPYCACHEPREFIX", t.TempDir())
	if got := noticed(t, dir, observe(t, dir, "cat main.sh")); !strings.Contains(got, "lib/util.py") {
		t.Errorf("only edits of %q are noticed", got)
	}
}

func TestAProgramBesideTheCheckoutIsTheUsersOwn(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("opened files are observed on Linux")
	}
	dir := newCheckout(t)
	execute(t, dir, "git init -q && echo >../lib/main.py")
	var s subject.Subject
	scan := NewScan(&s, dir, "", nil)
	scan.AddCommands(nil, []string{"../lib/main.py"})
	finish := scan.Observe("")
	execute(t, dir, "cat ../lib/util.py")
	finish()
	var names []string
	for _, p := range s.Parts {
		if !p.Installed {
			names = append(names, p.Name)
		}
	}
	if got, want := strings.Join(names, ", "), "file ../lib/main.py, file ../lib/util.py"; got != want {
		t.Errorf("the user's parts are %q, want %q", got, want)
	}
}

func TestCodeIsNoSecretBecauseOfItsName(t *testing.T) {
	dir := newCheckout(t)
	write(t, filepath.Join(dir, "password_reset.py"), strings.Repeat("pass\n", 100))
	s := observe(t, dir, "cat password_reset.py")
	if got := changesAfter(t, dir, "echo >>password_reset.py", s); got != "file password_reset.py changed" {
		t.Errorf("after an edit: %q", got)
	}
}

func TestTheCampaignsOutputIsNoPartOfTheSubject(t *testing.T) {
	const variable = "PROGRAMS_TEST_DIR"
	if dir := os.Getenv(variable); dir != "" { // the process below, whose parent's output is campaign.log
		time.Sleep(20 * time.Millisecond) // the times of files are this coarse, and the log must look unchanged
		for _, part := range observe(t, dir, "cat config.yaml campaign.log").Parts {
			t.Log("part:", part.Name)
		}
		return
	}
	if runtime.GOOS != "linux" {
		t.Skip("opened files are observed on Linux")
	}
	dir := newCheckout(t)
	execute(t, dir, "exec >campaign.log; ("+variable+"=$PWD exec '"+os.Args[0]+"' -test.v -test.run "+t.Name()+" >../worker.log); true")
	printed, err := os.ReadFile(filepath.Join(dir, "..", "worker.log"))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(printed), "config.yaml") {
		t.Errorf("the subject lacks the file that was read:\n%s", printed)
	}
	if strings.Contains(string(printed), "campaign.log") {
		t.Errorf("the subject has the log:\n%s", printed)
	}
}

func TestLockFilesCountAlthoughNoRunOpensThem(t *testing.T) {
	dir := newCheckout(t)
	counts := map[string]bool{"uv.lock": true, "requirements/prod.txt": true, "../package-lock.json": true, "../lib/poetry.lock": true, "../other/uv.lock": false, "store.lock": false}
	for name := range counts {
		write(t, filepath.Join(dir, name), "old")
	}
	before := observe(t, dir, service)
	for name, want := range counts {
		if changes := changesAfter(t, dir, "echo new >"+name, before); (changes != "") != want {
			t.Errorf("an edit of %s gives the changes %q", name, changes)
		}
		write(t, filepath.Join(dir, name), "old")
	}
}

func TestAPrivateSettingsFileCountsWithoutItsSecrets(t *testing.T) {
	dir := newCheckout(t)
	write(t, filepath.Join(dir, ".env"), "DB_PASSWORD=sesame\nMODE=safe\n")
	before := observe(t, dir, "cat .env")
	for text, want := range map[string]string{"DB_PASSWORD=another\nMODE=safe\n": "", "DB_PASSWORD=sesame\nMODE=fast\n": "the settings in .env changed"} {
		if got := changesAfter(t, dir, "printf '"+text+"' >.env", before); got != want {
			t.Errorf("with %q, got the changes %q, want %q", text, got, want)
		}
	}
}

func TestSettingsFilesAreThoseThatTheRunOpened(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("opened files are observed on Linux")
	}
	dir := newCheckout(t)
	scan := NewScan(new(subject.Subject), dir, "", nil)
	if all := scan.SettingsFiles(""); !slices.Contains(all, filepath.Join(dir, "config.yaml")) {
		t.Errorf("without an observation, got %q", all)
	}
	finish := scan.Observe("")
	execute(t, dir, "cat main.sh rules/plan.json db-password")
	finish()
	if got, want := scan.SettingsFiles(""), []string{filepath.Join(dir, "db-password"), filepath.Join(dir, "rules/plan.json")}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
