package selftest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/selftest/bugs"
)

func TestWorse(t *testing.T) {
	kept := []Result{{Bug: "ack-before-fsync", Found: true}, {Bug: "lease-forgotten"}}
	for _, c := range []struct {
		now  Result
		want string
	}{
		{Result{Bug: "ack-before-fsync", Found: true}, ""},
		{Result{Bug: "ack-before-fsync"}, "ack-before-fsync is no longer found"},
		{Result{Bug: "lease-forgotten"}, ""},
		{Result{Bug: "ready-overrun"}, ""}, // never found before, so missing it is no regression
		{Result{Bug: "equal-timers-backwards"}, ""},
		{Result{Bug: "equal-timers-backwards", Found: true, Property: "drain", Scenario: "swarm", Seed: 7}, "false positive: the change equal-timers-backwards is harmless, but drain fails at seed 7 of swarm: "},
	} {
		got, err := Worse([]Result{c.now}, kept)
		if err != nil || strings.Join(got, "; ") != c.want {
			t.Errorf("%+v: got %q, %v, want %q", c.now, got, err, c.want)
		}
	}
}

// A restarted selftest searches only for bugs that have no result yet.
func TestRunResumes(t *testing.T) {
	dir := t.TempDir()
	want := Result{Bug: "ack-before-fsync", Found: true, Runs: 3}
	if err := write(filepath.Join(dir, "ack-before-fsync.json"), want); err != nil {
		t.Fatal(err)
	}
	var lines []string
	o := Options{Source: "no source tree, so nothing can be built", Dir: dir, Line: func(text string) { lines = append(lines, text) }}
	for _, name := range []string{"ack-before-fsync", "lease-forgotten"} {
		b, err := bugs.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		o.Bugs = append(o.Bugs, b)
	}
	got, err := Run(t.Context(), o)
	if len(got) != 1 || got[0] != want || len(lines) != 1 || err == nil || !strings.Contains(err.Error(), "lease-forgotten") {
		t.Errorf("got %+v, lines %q, error %v", got, lines, err)
	}
}

// New results replace old ones for the same bug, and the generated page no longer counts the old miss.
func TestKeep(t *testing.T) {
	source := t.TempDir()
	for _, file := range []string{recordFile, ratesPage} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(source, file)), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	const before, after = "before\n" + ratesBegin, ratesEnd + "after\n"
	if err := os.WriteFile(filepath.Join(source, ratesPage), []byte(before+"stale\n"+after), 0o644); err != nil {
		t.Fatal(err)
	}
	old := Record{Results: []Result{{Bug: "ack-before-fsync"}, {Bug: "fsync-error-ignored", Found: true}}}
	if err := old.Keep(source, []Result{{Bug: "ack-before-fsync", Found: true, UnitTests: findIt}}); err != nil {
		t.Fatal(err)
	}
	r, err := ReadRecord(source)
	if err != nil || len(r.Results) != 2 || !r.Results[0].Found || !r.Results[1].Found {
		t.Errorf("kept %+v, error %v", r, err)
	}
	page, err := os.ReadFile(filepath.Join(source, ratesPage))
	if want := "Campaigns miss 0 of the 2 "; err != nil || !strings.Contains(string(page), want) {
		t.Errorf("the page lacks %q, error %v:\n%s", want, err, page)
	}
	if !strings.HasPrefix(string(page), before) || !strings.HasSuffix(string(page), after) {
		t.Errorf("the text outside the markers has changed:\n%s", page)
	}
	if strings.Contains(string(page), "stale") {
		t.Errorf("the old results are still there:\n%s", page)
	}
}
