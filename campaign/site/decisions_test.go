package site_test

import (
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"pestle/campaign/archive"
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/reports"
	"pestle/reports/page/pagetest"
)

func fetch(t *testing.T, address string, want int) string {
	t.Helper()
	got, err := http.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer got.Body.Close()
	text, err := io.ReadAll(got.Body)
	if err != nil || got.StatusCode != want {
		t.Fatalf("%s: status %d, error %v", address, got.StatusCode, err)
	}
	return string(text)
}

// A decision is listed once, whether it is in history.db, in a directory, or in both.
func TestDecisionsAreLinked(t *testing.T) {
	const red = `{"schema":1,"status":"fail","reason":"lost <b>it","policy":"gate.yaml","campaigns":[{"dir":"campaigns/night"}]}`
	folder := t.TempDir()
	write(t, filepath.Join(folder, "night", reports.ReportName), "the report")
	write(t, filepath.Join(folder, "gate", "gate.json"), red)
	write(t, filepath.Join(folder, "other", "gate.json"), strings.Replace(red, "fail", "pass", 1))
	write(t, filepath.Join(folder, "torn", "gate.json"), red[:20])
	a, err := archive.Open(folder)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(a.AddDecision(archive.Decision{At: time.Now().Add(time.Hour), JSON: []byte(red)}), a.Close()); err != nil {
		t.Fatal(err)
	}
	server := open(t, folder, "")
	front := fetch(t, server.URL, http.StatusOK)
	links := regexp.MustCompile(`href="\./(\?gate=\w+)">(\w+)`).FindAllStringSubmatch(front, -1)
	if len(links) != 2 || links[0][2] != "red" || links[1][2] != "green" || !strings.Contains(front, "lost &lt;b&gt;it") || !strings.Contains(front, "torn/gate.json") {
		t.Fatalf("links %q in\n%s", links, front)
	}
	if page := fetch(t, server.URL+"/"+links[0][1], http.StatusOK); !strings.Contains(page, "<h1>red</h1>") || !strings.Contains(page, `href="./night/report.html"`) {
		t.Errorf("the decision's page is\n%s", page)
	}
	fetch(t, server.URL+"/?gate=0", http.StatusNotFound)
}

func TestTheChartDrawsOnlyRunsThatDidNotPass(t *testing.T) {
	folder := t.TempDir()
	write(t, filepath.Join(folder, "a", stored.ResultsName), identity+ran(t, 1, true)+strings.Replace(ran(t, 2, false), `"pass"`, `"inconclusive"`, 1)+ran(t, 3, false)+ran(t, 4, false))
	write(t, filepath.Join(folder, "b", stored.ResultsName), identity+ran(t, 5, false))
	got := ""
	for _, e := range pagetest.Parse(t, []byte(fetch(t, open(t, folder, "").URL, http.StatusOK))) {
		if class := e.Attrs["class"]; e.Name == "rect" && class != "hover" && class != "base" {
			got += class + " " + e.Attrs["height"] + " "
		}
	}
	if want := "undecided 25.00% failed 25.00% undecided 0.00% failed 0.00% "; got != want {
		t.Errorf("the bars are %s, want %s", got, want)
	}
}

func TestAStoppedCampaignIsNoPass(t *testing.T) {
	folder := t.TempDir()
	dir := filepath.Join(folder, "night")
	write(t, filepath.Join(dir, stored.ResultsName), identity)
	write(t, filepath.Join(dir, reports.ReportName), "the report")
	if err := result.Write(dir, result.Campaign{Schema: result.Schema, Status: reports.HarnessError, Error: "not installed"}); err != nil {
		t.Fatal(err)
	}
	if text := pagetest.Text(fetch(t, open(t, folder, "").URL, http.StatusOK)); !strings.Contains(text, "harness error night orders in sim: not installed") {
		t.Error(text)
	}
}

func TestAPassingCampaignIsListedWithItsGaps(t *testing.T) {
	folder := t.TempDir()
	dir := filepath.Join(folder, "night")
	write(t, filepath.Join(dir, stored.ResultsName), identity)
	scenario := result.Scenario{Runs: result.Outcomes{Done: 1}, Hazards: reports.Hazards{{Name: "power-loss", Status: checker.HazardUntested}}}
	if err := result.Write(dir, result.Campaign{Schema: result.Schema, Status: reports.Passed, Scenarios: []result.Scenario{scenario}}); err != nil {
		t.Fatal(err)
	}
	if text := pagetest.Text(fetch(t, open(t, folder, "").URL, http.StatusOK)); !strings.Contains(text, "not tested: power-loss") {
		t.Error(text)
	}
}
