package archive

import (
	"bufio"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"modernc.org/sqlite"

	"pestle/campaign/result"
	"pestle/internal/testsize"
	"pestle/reports"
)

// history builds runs from a compact notation with one word per campaign and one character
// per run: "." is a clean run, "x" shows finding x, "?" is inconclusive and "!" is a harness error.
func history(picture string) []run {
	var runs []run
	for i, campaign := range strings.Fields(picture) {
		for j, letter := range campaign {
			r := run{
				campaign: int64(i), whole: fmt.Sprint(i), seed: int64(j), part: Part{Dir: fmt.Sprint("night-", i+1), At: int64(i)}, inputs: fmt.Sprint(i, j), outcome: reports.Passed, simulated: true,
			}
			switch letter {
			case '.':
			case '?':
				r.outcome = reports.Inconclusive
			case '!':
				r.outcome = reports.HarnessError
			default:
				r.outcome, r.findings = reports.Failed, []string{string(letter)}
			}
			runs = append(runs, r)
		}
	}
	return runs
}

// A distinct failure is classified by the runs in which it occurred.
func TestStates(t *testing.T) {
	clean := func(n int) string { return strings.Repeat(".", n) }
	for _, c := range []struct{ name, runs, want string }{
		{"nothing", "... ...", ""},
		{"in the first campaign", "..x", "x new 1/3 +0"},
		{"in the newest only", "... .x. ", "x new 1/6 +0"},
		{"met again", "x.. ..x", "x ongoing 2/6 +0"},
		{"back after long", "x" + clean(99) + " .x", "x ongoing 2/102 +0"},
		{"back after it was resolved", "xx xx .... x", "x returned 5/9 +0"},
		{"back before it was resolved", "x... . x", "x ongoing 2/6 +0"},
		{"still there after its return", "xx .... x x", "x ongoing 4/8 +0"},
		{"too few clean runs", clean(9) + "x " + clean(35), "x rare 1/10 +35, 1 more"},
		{"clean for long enough", clean(9) + "x " + clean(36), "x resolved 1/10 +36"},
		{"a broken harness is no clean run", clean(9) + "x " + clean(35) + "!!!", "x rare 1/10 +35, 1 more"},
		{"new ones first", "ab..b ..a..c", "c new 1/11 +0; a ongoing 2/11 +0; b rare 2/5 +6"},
		{"the failing seed comes first", "x" + clean(19) + " .", "x rare 1/20 +1"},
		{"the failing seed comes last", clean(19) + "x .", "x rare 1/20 +1"},
	} {
		_, findings := trackFindings(history(c.runs), nil)
		var got []string
		for _, f := range findings {
			text := fmt.Sprintf("%s %s %d/%d +%d", f.Fingerprint, f.State, f.Met, f.Of, f.Clean)
			if f.State == Rare && f.More == 1 {
				text += ", 1 more"
			}
			got = append(got, text)
		}
		if diff := cmp.Diff(c.want, strings.Join(got, "; ")); diff != "" {
			t.Errorf("%s:\n%s", c.name, diff)
		}
	}
}

// Repeating the same simulations with the same binary adds no evidence.
func TestRepeatedRunsAreNotClean(t *testing.T) {
	runs := history("x... .... ....")
	for i := range runs {
		if i >= 4 {
			runs[i].inputs = fmt.Sprint(i % 4)
		}
	}
	_, findings := trackFindings(runs, nil)
	if f := findings[0]; f.Clean != 4 {
		t.Errorf("%d clean runs, want the 4 of the second campaign", f.Clean)
	}
	runs[0].simulated = false
	for i := range runs {
		runs[i].simulated = false
	}
	if _, findings = trackFindings(runs, nil); findings[0].Clean != 8 {
		t.Errorf("%d clean runs of real processes, want all 8", findings[0].Clean)
	}
}

func TestDifference(t *testing.T) {
	often := strings.Repeat("x.", 20)
	for _, c := range []struct{ a, b, want string }{
		{often, strings.Repeat(".", 40), "x 20 0 less"},
		{strings.Repeat(".", 40), often, "x 0 20 more"},
		{often, "x." + often, "x 20 21 same"},
		{often, strings.Repeat("?", 40), "x 20 0 same"},
		{"x..!", "y..", "x 1 0 same; y 0 1 same"},
	} {
		var got []string
		for _, d := range difference(history(c.a), history(c.b)).Findings {
			got = append(got, fmt.Sprint(d.Fingerprint, " ", d.A.K, " ", d.B.K, " ", d.Word))
		}
		if diff := cmp.Diff(c.want, strings.Join(got, "; ")); diff != "" {
			t.Errorf("%s against %s:\n%s", c.a, c.b, diff)
		}
	}
}

// writeCampaign writes a results.ndjson with the given run records, for a scenario named
// "swarm".
func writeCampaign(t *testing.T, dir string, at int64, records ...result.Record) {
	t.Helper()
	text := []byte(`{"schema":1,"pestle":"1.0","binary":"aa","settings":["a=b"],"scenarios":[{"name":"swarm","world":"sim","text":"bb"}]}` + "\n")
	for i, r := range records {
		r.Scenario, r.Seed, r.At, r.PlanHash, r.Judged = "swarm", uint64(i+1), at, fmt.Sprint(at, i), true
		var err error
		if text, err = result.AppendRecord(text, r); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "results.ndjson"), text, 0o644); err != nil {
		t.Fatal(err)
	}
}

func opened(t *testing.T, folder string) *Archive {
	t.Helper()
	a, err := Open(folder)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := a.Close(); err != nil {
			t.Error(err)
		}
	})
	return a
}

// A campaign is imported once, is updated as it grows, and stays in the archive after its
// directory is deleted or reused.
func TestTake(t *testing.T) {
	folder := t.TempDir()
	night := filepath.Join(folder, "night")
	pass := result.Record{Outcome: reports.Passed}
	fail := result.Record{Outcome: reports.Failed, Violations: []result.Violation{{Property: "no-data-loss", Cause: "lost"}}}
	expect := func(when string, want string) {
		t.Helper()
		a := opened(t, folder)
		if err := a.Take(folder); err != nil {
			t.Fatal(err)
		}
		lines, err := a.Lines()
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, l := range lines {
			text := fmt.Sprintf("%s %s %s: %d in %d, newest %d of %s", l.Scenario, l.Settings, l.World, l.Runs, l.Campaigns, l.Newest.Runs, l.Newest.Dir)
			for _, f := range l.Findings {
				text += fmt.Sprintf("; %s %s %s", f.State, f.Property, f.Cause)
			}
			got = append(got, text)
		}
		if diff := cmp.Diff(want, strings.Join(got, "\n")); diff != "" {
			t.Errorf("%s:\n%s", when, diff)
		}
	}
	expect("an empty folder", "")
	writeCampaign(t, night, 10, pass)
	expect("one run", "swarm --set a=b sim: 1 in 1, newest 1 of night")
	writeCampaign(t, night, 10, pass, fail)
	expect("it went on", "swarm --set a=b sim: 2 in 1, newest 2 of night; new no-data-loss lost")
	expect("nothing new", "swarm --set a=b sim: 2 in 1, newest 2 of night; new no-data-loss lost")
	writeCampaign(t, night, 20, fail)
	expect("another one in its place", "swarm --set a=b sim: 3 in 2, newest 1 of night; ongoing no-data-loss lost")
	if err := os.RemoveAll(night); err != nil {
		t.Fatal(err)
	}
	expect("its directory is gone", "swarm --set a=b sim: 3 in 2, newest 1 of night; ongoing no-data-loss lost")
	writeCampaign(t, filepath.Join(folder, "empty"), 30)
	expect("a campaign without a run", "swarm --set a=b sim: 3 in 2, newest 1 of night; ongoing no-data-loss lost")
}

func TestEachCauseStaysAFindingWhateverLaterRunsShow(t *testing.T) {
	folder := t.TempDir()
	both := result.Record{Outcome: reports.Failed, Violations: []result.Violation{{Property: "no-data-corruption", Cause: "torn"}, {Property: "no-data-loss", Cause: "lost"}}}
	loss := result.Record{Outcome: reports.Failed, Violations: both.Violations[1:]}
	a := opened(t, folder)
	for _, records := range [][]result.Record{{both}, {both, loss, loss}} {
		writeCampaign(t, filepath.Join(folder, "night"), 10, records...)
		if err := a.Take(folder); err != nil {
			t.Fatal(err)
		}
		lines, err := a.Lines()
		if err != nil || len(lines[0].Findings) != 2 || lines[0].Findings[0].Met != int64(len(records)) {
			t.Errorf("after %d runs: %+v, error %v; want both causes, and the loss in every run", len(records), lines, err)
		}
	}
}

// Unreadable directories are reported, and all others are imported.
func TestImportReportsUnreadableDirectories(t *testing.T) {
	folder := t.TempDir()
	writeCampaign(t, filepath.Join(folder, "b"), 10, result.Record{Outcome: reports.Passed})
	if err := os.Mkdir(filepath.Join(folder, "a"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(folder, "a", "results.ndjson"), []byte("{}}\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	a := opened(t, folder)
	if err := a.Take(folder); err == nil || !strings.Contains(err.Error(), filepath.Join(folder, "a", "results.ndjson")) {
		t.Errorf("error %v", err)
	}
	if lines, err := a.Lines(); err != nil || len(lines) != 1 {
		t.Errorf("%d lines, error %v", len(lines), err)
	}
}

// Killing an import loses nothing, because the campaign is imported again.
func TestKilledImportLosesNothing(t *testing.T) {
	testsize.Large(t)
	records := make([]result.Record, 20_000)
	if folder := os.Getenv(importFolderVar); folder != "" {
		t.Fatalf("it ended before it was killed, with the error %v", importUntil(folder, len(records)))
	}
	folder := t.TempDir()
	for i := range records {
		records[i] = result.Record{Outcome: reports.Passed}
	}
	writeCampaign(t, filepath.Join(folder, "night"), 10, records...)
	victim := exec.Command(os.Args[0], "-test.run=^TestKilledImportLosesNothing$")
	victim.Env = append(os.Environ(), importFolderVar+"="+folder)
	_, inputErr := victim.StdinPipe() // it stays open until Wait
	output, outputErr := victim.StdoutPipe()
	if err := errors.Join(inputErr, outputErr, victim.Start()); err != nil {
		t.Fatal(err)
	}
	if said, _ := bufio.NewReader(output).ReadString('\n'); said != "halted\n" || !writing(folder) {
		t.Errorf("the import is not in progress; it says %q", said)
	}
	if err := victim.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := victim.Wait(); err == nil || err.Error() != "signal: killed" {
		t.Errorf("it ended with %v", err)
	}
	a := opened(t, folder)
	if err := a.Take(folder); err != nil {
		t.Fatal(err)
	}
	lines, err := a.Lines()
	if err != nil || len(lines) != 1 || lines[0].Runs != int64(len(records)) {
		t.Errorf("%+v, error %v", lines, err)
	}
}

// importFolderVar is the environment variable that makes the test binary import a folder, as
// the subprocess to be killed.
const importFolderVar = "PESTLE_TEST_FOLDER"

// importUntil imports a folder. When it has inserted the run of a seed, it says so, and halts inside
// the transaction until its standard input ends.
func importUntil(folder string, seed int) error {
	sqlite.MustRegisterScalarFunction("halt", 0, func(*sqlite.FunctionContext, []driver.Value) (driver.Value, error) {
		fmt.Println("halted")
		return io.Copy(io.Discard, os.Stdin)
	})
	a, err := Open(folder)
	if err != nil {
		return err
	}
	a.db.SetMaxOpenConns(1) // a temporary trigger belongs to one connection
	if _, err := a.db.Exec(fmt.Sprintf("CREATE TEMP TRIGGER halting AFTER INSERT ON run WHEN NEW.seed = %d BEGIN SELECT halt(); END", seed)); err != nil {
		return err
	}
	return a.Take(folder)
}

// writing reports whether an import is in progress: the tables exist, and so does SQLite's
// journal file.
func writing(folder string) bool {
	file, err := os.Stat(filepath.Join(folder, Name))
	if err != nil || file.Size() == 0 {
		return false
	}
	journal, err := os.Stat(filepath.Join(folder, Name+"-journal"))
	return err == nil && journal.Size() > 0
}
