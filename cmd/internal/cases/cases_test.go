package cases

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pestle/checker"
)

type name string

func (n name) String() string { return string(n) }

func TestPatternsSelectCasesInTheOrderOfTheList(t *testing.T) {
	all := []name{"a/sim", "a/sweep", "b/sim"}
	for _, c := range []struct {
		patterns []string
		want     []name
	}{
		{nil, all},
		{[]string{"b/sim", "*/sim"}, []name{"a/sim", "b/sim"}},
		{[]string{"a/*", "c/*"}, nil},
		{[]string{"["}, nil},
	} {
		got, err := Select(all, c.patterns)
		if !slices.Equal(got, c.want) || (err != nil) != (c.want == nil) {
			t.Errorf("%q: got %v and the error %v, want %v", c.patterns, got, err, c.want)
		}
	}
}

func TestAWrongCaseDoesNotStopTheOthers(t *testing.T) {
	var ran []name
	err := RunAll(t.Context(), []name{"wrong", "right"}, 1, func(n name) error {
		ran = append(ran, n)
		if n == "wrong" {
			return ErrWrong
		}
		return nil
	})
	if !errors.Is(err, ErrWrong) || err.Error() != "wrong: wrong result" || len(ran) != 2 {
		t.Errorf("ran %v, with the error %v", ran, err)
	}
}

func TestTheExitCodeDecidesTheStatus(t *testing.T) {
	const writesVerdict = `mkdir out; echo '{"status": "pass", "environment": {"target": "2.1"}}' >out/verdict.json; `
	for script, want := range map[string]checker.Status{"exit 0": checker.Pass, "exit 1": checker.Fail, "exit 2": "", "exit 3": checker.Inconclusive} {
		v, err := runScript(t, writesVerdict+script)
		if err != nil || v.Status != want || v.Environment.Target != "2.1" {
			t.Errorf("%s: got %+v and the error %v, want the status %q", script, v, err, want)
		}
	}
	_, err := runScript(t, "exit 64")
	if !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a run without a verdict has the error %v", err)
	}
}

// runScript runs a scenario with sh in the place of Pestle, which reads the script from the file run.
func runScript(t *testing.T, script string) (Verdict, error) {
	w := Workspace{Dir: t.TempDir(), Log: "log"}
	if err := os.WriteFile(filepath.Join(w.Dir, "run"), []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	return w.RunScenario(t.Context(), "sh", Run{Scenario: "any", Out: "out"})
}

func TestATableReplacesOnlyItsPartOfTheFile(t *testing.T) {
	const before, after = "text\n<!-- a: begin -->\n", "<!-- a: end -->\nmore text\n"
	file := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(file, []byte(before+"old\n"+after), 0o644); err != nil {
		t.Fatal(err)
	}
	addRow := func(old string) string { return old + "new\n" }
	if err := (Table{file, "a"}).Update(addRow); err != nil {
		t.Fatal(err)
	}
	if err := (Table{file, "b"}).Update(addRow); err == nil {
		t.Error("a file without the markers is accepted")
	}
	got, err := os.ReadFile(file)
	if err != nil || string(got) != before+"old\nnew\n"+after {
		t.Errorf("the file says %q, error %v", got, err)
	}
}
