package fleet

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/internal/testsize"
	"pestle/internal/textfile/texttest"
	"pestle/reports"
)

func sampleIdentity() stored.Identity {
	return stored.Identity{
		Schema: stored.RecordSchema, Pestle: "pestle 1", Binary: "aaaa", Settings: []string{"a=b"},
		Scenarios: []stored.Scenario{{Name: "tiny", World: "sim", Text: "1111"}},
	}
}

// reopen opens and closes the results file in dir, and returns its records.
func reopen(t *testing.T, dir string) []result.Record {
	t.Helper()
	l, records, err := openResults(dir, sampleIdentity())
	if err != nil {
		t.Fatal(err)
	}
	shut(t, l)
	return records
}

func shut(t *testing.T, l *resultsFile) {
	t.Helper()
	if err := l.close(); err != nil {
		t.Error(err)
	}
}

// written creates a campaign directory with records for the seeds, and returns the
// directory and its results file.
func written(t *testing.T, seeds ...uint64) (dir, path string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "campaign")
	l, _, err := openResults(dir, sampleIdentity())
	if err != nil {
		t.Fatal(err)
	}
	defer shut(t, l)
	for _, seed := range seeds {
		if err := l.add(result.Record{Scenario: "tiny", Seed: seed, Outcome: reports.Passed}); err != nil {
			t.Fatal(err)
		}
	}
	return dir, filepath.Join(dir, stored.ResultsName)
}

// Wherever the last line is torn, the complete lines before it are kept and new records can
// be appended.
func TestTornLine(t *testing.T) {
	testsize.Slow(t)
	dir, path := written(t, 1, 2, 3)
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for cut := range len(whole) {
		if err := os.WriteFile(path, whole[:cut], 0o600); err != nil {
			t.Fatal(err)
		}
		l, records, err := openResults(dir, sampleIdentity())
		if err != nil {
			t.Fatalf("cut after %d bytes: %v", cut, err)
		}
		if err := l.add(result.Record{Scenario: "tiny", Seed: 9, Outcome: reports.Passed}); err != nil {
			t.Fatal(err)
		}
		shut(t, l)
		want := max(0, strings.Count(string(whole[:cut+1]), "\n")-1) // a line that lacks only its newline counts
		if again := reopen(t, dir); len(records) != want || len(again) != want+1 || again[want].Seed != 9 {
			t.Fatalf("cut after %d bytes: %d records, want %d; with another one %+v", cut, len(records), want, again)
		}
	}
}

// A results file that an editor saved again keeps all its records and accepts new ones.
func TestResultsSavedAgain(t *testing.T) {
	dir, path := written(t, 1, 2)
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for name, form := range texttest.Forms(strings.Replace(string(whole), "\n", "\n \n", 1)) {
		if err := os.WriteFile(path, []byte(form), 0o600); err != nil {
			t.Fatal(err)
		}
		l, records, err := openResults(dir, sampleIdentity())
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if err := l.add(result.Record{Scenario: "tiny", Seed: 9, Outcome: reports.Passed}); err != nil {
			t.Fatal(err)
		}
		shut(t, l)
		if again := reopen(t, dir); len(records) != 2 || len(again) != 3 {
			t.Errorf("%s: %d records, and %d after adding one", name, len(records), len(again))
		}
	}
}

// A damaged line that is not a torn last line causes an error with the line number.
func TestDamagedLine(t *testing.T) {
	_, path := written(t, 1, 2, 3)
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ from, to, want string }{
		{`"seed":2`, `"seed":x`, "line 3: record: invalid character 'x'"},
		{`{"schema":1`, `{"scheme":1`, `line 1: invalid campaign header: json: unknown field "scheme"`},
		{"\n", "", "line 1: invalid campaign header"},
	} {
		if err := os.WriteFile(path, []byte(strings.Replace(string(whole), c.from, c.to, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, _, err := openResults(filepath.Dir(path), sampleIdentity()); err == nil || !strings.Contains(err.Error(), path+": "+c.want) {
			t.Errorf("%q for %q: error %v, want one with %q", c.to, c.from, err, c.want)
		}
	}
}

// Opening another campaign's directory fails with an error that names the difference.
func TestAnotherCampaign(t *testing.T) {
	dir, _ := written(t, 1)
	for _, c := range []struct {
		want   string
		change func(*stored.Identity)
	}{
		{"format version 1, but this build writes version 2", func(id *stored.Identity) { id.Schema = 2 }},
		{"a different build of Pestle (pestle 1, aaaa; this one is pestle 2, aaaa)", func(id *stored.Identity) { id.Pestle = "pestle 2" }},
		{"a different build of Pestle (pestle 1, aaaa; this one is pestle 1, bbbb)", func(id *stored.Identity) { id.Binary = "bbbb" }},
		{`that campaign had the settings ["a=b"], not []`, func(id *stored.Identity) { id.Settings = nil }},
		{"the number of scenarios in that campaign was 1, not 2", func(id *stored.Identity) { id.Scenarios = append(id.Scenarios, stored.Scenario{}) }},
		{"that campaign ran tiny with --world sim, not small with --world sim", func(id *stored.Identity) { id.Scenarios[0].Name = "small" }},
		{"that campaign ran tiny with --world sim, not tiny with --world process", func(id *stored.Identity) { id.Scenarios[0].World = "process" }},
		{"a different version of the scenario file of tiny", func(id *stored.Identity) { id.Scenarios[0].Text = "2222" }},
	} {
		id := sampleIdentity()
		c.change(&id)
		_, _, err := openResults(dir, id)
		if !errors.Is(err, stored.ErrInUse) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("error %v, want one with %q", err, c.want)
		}
	}
	if records := reopen(t, dir); len(records) != 1 {
		t.Errorf("after the refusals there are %d records, want 1", len(records))
	}
}

// A campaign refuses a directory that another campaign has locked, or that holds unrelated
// files.
func TestDirectoryInUse(t *testing.T) {
	dir, _ := written(t, 1)
	l, _, err := openResults(dir, sampleIdentity())
	if err != nil {
		t.Fatal(err)
	}
	defer shut(t, l)
	if _, _, err := openResults(dir, sampleIdentity()); !errors.Is(err, stored.ErrInUse) || !strings.Contains(err.Error(), "another campaign is running") {
		t.Errorf("while it is open: %v", err)
	}

	foreign := t.TempDir()
	if err := os.WriteFile(filepath.Join(foreign, "file"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := openResults(foreign, sampleIdentity()); !errors.Is(err, stored.ErrInUse) || !strings.Contains(err.Error(), "not empty") {
		t.Errorf("in another's directory: %v", err)
	}
	if _, err := os.Stat(filepath.Join(foreign, stored.ResultsName)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("it left something there: %v", err)
	}
}
