package campaign

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/internal/textfile/texttest"
	"pestle/reports"
)

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeText(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// documentedHistory returns the example in docs/reference/file-formats.md.
func documentedHistory(t *testing.T) string {
	t.Helper()
	_, rest, _ := strings.Cut(readText(t, "../docs/reference/file-formats.md"), "```json\n")
	example, _, ok := strings.Cut(rest, "```")
	if !ok {
		t.Fatal("the page has no example history")
	}
	return example
}

func inspectText(t *testing.T, text string) Inspection {
	t.Helper()
	path := filepath.Join(t.TempDir(), "h.ndjson")
	writeText(t, path, text)
	found, err := Inspect(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestDocumentedHistory(t *testing.T) {
	example := documentedHistory(t)
	if found := inspectText(t, example); found.Outcome != reports.Passed {
		t.Errorf("the example is %s: %s", found.Outcome, found.File.Reason)
	}
	lost := regexp.MustCompile(`.*"billing".*"shop-3".*\n`).ReplaceAllString(example, "")
	if found := inspectText(t, lost); found.Outcome != reports.Failed || !strings.Contains(found.File.Reason, checker.NoDataLoss) {
		t.Errorf("without a delivery, the example is %s: %s", found.Outcome, found.File.Reason)
	}
}

const phantomLine = `{"seq":10,"t":99000000000,"src":"billing","ev":"consume","id":"shop-9","topic":"orders","channel":"invoices","pos":"9"}`

func TestCheckReadsTheLastLineInEveryEncoding(t *testing.T) {
	for name, form := range texttest.Forms("\n" + documentedHistory(t) + " \n" + phantomLine + "\n") {
		found := inspectText(t, form)
		if found.Outcome != reports.Failed || !strings.Contains(found.File.Reason, "no-phantom-messages") || found.Warnings != nil {
			t.Errorf("%s: %s (%s), warnings %q", name, found.Outcome, found.File.Reason, found.Warnings)
		}
	}
}

func TestAHistoryFileWithACutOffLineCannotPass(t *testing.T) {
	example := documentedHistory(t)
	for text, want := range map[string]reports.Outcome{
		example + phantomLine[:40]:                 reports.Inconclusive,
		example + phantomLine + "\n" + `{"seq":11`: reports.Failed,
	} {
		if found := inspectText(t, text); found.Outcome != want || len(found.Warnings) != 1 {
			t.Errorf("%s (%s), warnings %q; want %s and a warning", found.Outcome, found.File.Reason, found.Warnings, want)
		}
	}
}

func TestAnInvalidEventIsNamedByItsLineInTheFile(t *testing.T) {
	found := inspectText(t, "\n\n"+strings.Replace(documentedHistory(t), `"shop-1"`, `"a3f1"`, 1))
	if want := `h.ndjson:5: invalid event "attempt a3f1"`; found.Invalid == nil || !strings.Contains(found.Invalid.Error(), want) {
		t.Errorf("got %v, want %s", found.Invalid, want)
	}
}

func TestCheckReadsARunThatWasSavedAgain(t *testing.T) {
	dir := t.TempDir()
	plan := savedRun(t, dir, "first-light")
	if err := reports.WriteVerdict(dir, reports.VerdictFile{Schema: 1, World: WorldSim, PlanHash: plan.Hash()}); err != nil {
		t.Fatal(err)
	}
	writeText(t, filepath.Join(dir, FaultsName), "\n"+string(faults.AppendEntry(nil, faults.Entry{Ref: 1, Kind: plan.Faults[0].Kind})))
	for _, name := range []string{rundir.PlanName, reports.VerdictName, FaultsName, "history/producer-1.ndjson"} {
		path := filepath.Join(dir, name)
		for form, text := range texttest.Forms(readText(t, path)) {
			writeText(t, path, text)
			if found, err := Inspect(t.Context(), dir); err != nil || found.Warnings != nil || found.Run.PlanHash != plan.Hash() {
				t.Errorf("%s, %s: error %v, warnings %q", name, form, err, found.Warnings)
			}
		}
	}
}

func TestCheckWarnsOfADamagedFaultJournal(t *testing.T) {
	dir := t.TempDir()
	savedRun(t, dir, "first-light")
	writeText(t, filepath.Join(dir, FaultsName), "\n"+`{"ref":1,`)
	found, err := Inspect(t.Context(), dir)
	if err != nil || len(found.Warnings) != 1 || !strings.Contains(found.Warnings[0], FaultsName+":2: ") {
		t.Errorf("error %v, warnings %q; want one about line 2", err, found.Warnings)
	}
}
