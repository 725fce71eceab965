package archive

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/reports"
)

// summaryOf imports a folder and returns the output of "pestle history".
func summaryOf(t *testing.T, folder string) string {
	t.Helper()
	a := opened(t, folder)
	if err := a.Take(folder); err != nil {
		t.Fatal(err)
	}
	lines, err := a.Lines()
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	if err := Summary(&b, lines); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestOnlyRunsInWhichThePropertyHeldResolveAFinding(t *testing.T) {
	loss := failing("", "acked-message-lost")
	otherLoss := failing("", "missing-on-read-back")
	otherLoss.NotPassed = map[string]checker.Status{checker.NoDataLoss: checker.Fail}
	for name, c := range map[string]struct {
		later result.Record
		want  string
	}{
		"passed":         {result.Record{Outcome: reports.Passed}, "resolved  2347772a"},
		"inconclusive":   {result.Record{Outcome: reports.Inconclusive}, "rare      2347772a"},
		"not checked":    {result.Record{Outcome: reports.Passed, NotPassed: map[string]checker.Status{checker.NoDataLoss: checker.Inconclusive}}, "rare      2347772a"},
		"not applicable": {result.Record{Outcome: reports.Passed, NotPassed: map[string]checker.Status{checker.NoDataLoss: checker.NotApplicable}}, "rare      2347772a"},
		"violated":       {otherLoss, "rare      2347772a"},
	} {
		folder := t.TempDir()
		writeCampaign(t, filepath.Join(folder, "first"), 10, loss)
		writeCampaign(t, filepath.Join(folder, "second"), 20, slices.Repeat([]result.Record{c.later}, 5)...)
		if got := summaryOf(t, folder); !strings.Contains(got, c.want) {
			t.Errorf("%s: want %q in\n%s", name, c.want, got)
		}
	}
}

func TestTheBoundOnTheFailureRateCountsDistinctPassedRuns(t *testing.T) {
	for want, records := range map[string][]result.Record{
		"no failures were found, but no run passed either":                               {{Outcome: reports.Inconclusive}, {Outcome: reports.HarnessError}},
		"no findings in 1 passing run: the failure rate is at most 95.0 % (95 % confid":  {{Outcome: reports.Passed}, {Outcome: reports.Inconclusive}},
		"no findings in 100 passing runs: the failure rate is at most 2.95 % (95 % conf": slices.Repeat([]result.Record{{Outcome: reports.Passed}}, 100),
	} {
		folder := t.TempDir()
		writeCampaign(t, filepath.Join(folder, "night"), 10, records...)
		if got := summaryOf(t, folder); !strings.Contains(got, want) {
			t.Errorf("want %q in\n%s", want, got)
		}
	}
}

func TestCopiedRunsAreNotCounted(t *testing.T) {
	runs := history("... x. x.")
	for i := range runs {
		runs[i].simulated = false
	}
	for i := 5; i < 7; i++ { // the third campaign holds copies of the second one's runs, as after pestle merge
		runs[i].inputs, runs[i].part.At = runs[i-2].inputs, runs[i-2].part.At
	}
	if _, f := trackFindings(runs, nil); f[0].Met != 1 || f[0].Of != 5 {
		t.Errorf("met in %d of %d runs, want 1 of 5", f[0].Met, f[0].Of)
	}
}

func TestCompareDistinguishesDirectoriesOfOneName(t *testing.T) {
	folder := t.TempDir()
	red, green := filepath.Join(folder, "a", "night"), filepath.Join(folder, "b", "night")
	writeCampaign(t, red, 10, failing("", "acked-message-lost"))
	writeCampaign(t, green, 20, result.Record{Outcome: reports.Passed})
	a := opened(t, folder)
	for _, dir := range []string{red, green} {
		if err := a.Take(dir); err != nil {
			t.Fatal(err)
		}
	}
	changes, err := a.Compare(red, green)
	if err != nil {
		t.Fatal(err)
	}
	if c := changes[0]; c.A.Runs != 1 || c.A.Failed != 1 || c.B.Runs != 1 || c.B.Failed != 0 {
		t.Errorf("compared %+v with %+v", c.A, c.B)
	}
}
