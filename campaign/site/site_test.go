package site_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/campaign/result"
	"pestle/campaign/site"
	"pestle/campaign/stored"
	"pestle/checker"
	"pestle/reports"
	"pestle/reports/page/pagetest"
)

const identity = `{"schema":1,"pestle":"0.1.0","binary":"00","settings":[],"scenarios":[{"name":"orders","world":"sim","text":"00"}]}` + "\n"

// write creates a file and its parent directories.
func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// ran returns the results.ndjson line for one run.
func ran(t *testing.T, seed uint64, fails bool) string {
	t.Helper()
	r := result.Record{Scenario: "orders", Seed: seed, Outcome: reports.Passed, Judged: true, At: 1_780_000_000 + int64(seed), PlanHash: fmt.Sprint(seed)}
	if fails {
		r.Outcome = reports.Failed
		r.NotPassed = map[string]checker.Status{checker.NoDataLoss: checker.Fail}
		r.Violations = []result.Violation{{Property: checker.NoDataLoss, Cause: "acked and lost", Detail: "producer-1-2 <b>is gone"}}
	}
	text, err := result.AppendRecord(nil, r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func open(t *testing.T, folder, token string) *httptest.Server {
	t.Helper()
	s, err := site.Open(folder, token)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(s)
	t.Cleanup(func() {
		server.Close()
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return server
}

// finish writes the summary and the report of a failed campaign. Their times are older than its records, as
// they can be in a copy.
func finish(t *testing.T, dir string, runs int64) {
	t.Helper()
	write(t, filepath.Join(dir, reports.ReportName), "the report")
	summary := result.Campaign{Schema: result.Schema, Status: reports.Failed, From: 1, Seeds: uint64(runs), Runs: result.Outcomes{Done: runs}}
	earlier := time.Now().Add(-time.Hour)
	err := errors.Join(result.Write(dir, summary), os.Chtimes(filepath.Join(dir, reports.ReportName), earlier, earlier))
	if err != nil {
		t.Fatal(err)
	}
}

// The page shows a running campaign as it grows. Once its summary exists, the campaign is
// listed as finished, and its failure appears in the trend across campaigns.
func TestAGrowingCampaign(t *testing.T) {
	t.Run("as served", func(t *testing.T) {
		followCampaign(t, func(url string) string { return fetch(t, url, http.StatusOK) })
	})
	t.Run("in a browser", func(t *testing.T) {
		followCampaign(t, func(url string) string { return pagetest.Open(t, url).DOM })
	})
}

// followCampaign checks the page that load returns at each stage of a campaign.
func followCampaign(t *testing.T, load func(url string) string) {
	folder := t.TempDir()
	records := filepath.Join(folder, "tonight", stored.ResultsName)
	server := open(t, folder, "")
	write(t, records, identity+ran(t, 1, false))
	has := func(wants ...string) {
		t.Helper()
		text := pagetest.Text(load(server.URL + "/"))
		for _, want := range wants {
			if !strings.Contains(text, want) {
				t.Errorf("%q is not in the page:\n%s", want, text)
			}
		}
	}
	has("tonight is running: orders in sim", "1 finished 1 passed", "No findings so far.")
	write(t, records, identity+ran(t, 1, false)+ran(t, 2, true))
	has("2 finished 1 passed 1 failed", "1 finding so far", "no-data-loss acked and lost in 1 of the runs producer-1-2 <b>is gone pestle run orders --world sim --seed 2", "new no-data-loss acked and lost 1 of 2")
	finish(t, filepath.Join(folder, "tonight"), 2)
	has("No campaign is running.", "fail tonight orders in sim: 1 of 2 runs failed")
}

// Output of the system under test must not execute in the browser, and no path may escape
// the folder.
func TestOnlyReportsArePages(t *testing.T) {
	folder := t.TempDir()
	write(t, filepath.Join(folder, "run", "logs", "broker-1.log"), "<html><script>alert(1)</script>")
	write(t, filepath.Join(folder, "run", "report.html"), "<html>")
	write(t, filepath.Join(folder, "run", "plan.json"), "{}")
	write(t, filepath.Join(folder, "run", "data", "application", "orders.db"), "secret")
	write(t, filepath.Join(folder, "data", "report.html"), "<html>")
	write(t, filepath.Join(filepath.Dir(folder), "secret"), "secret")
	if err := os.Symlink(filepath.Join(filepath.Dir(folder), "secret"), filepath.Join(folder, "way-out")); err != nil {
		t.Fatal(err)
	}
	server := open(t, folder, "")
	for _, row := range []struct {
		path, kind string
		status     int
	}{
		{"/run/logs/broker-1.log", "text/plain; charset=utf-8", 200},
		{"/run/report.html", "text/html; charset=utf-8", 200},
		{"/run/data/application/orders.db", "", 403},
		{"/data/report.html", "text/html; charset=utf-8", 200},
		{"/way-out", "", 500},
		{"/../secret", "", 404},
	} {
		got, err := http.Get(server.URL + row.path)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(got.Body)
		if got.Body.Close(); err != nil || got.StatusCode != row.status || row.kind != "" && got.Header.Get("Content-Type") != row.kind || strings.Contains(string(text), "secret") {
			t.Errorf("%s: %d, %s, %q, %v; want %d, %s", row.path, got.StatusCode, got.Header.Get("Content-Type"), text, err, row.status, row.kind)
		}
	}
}

func TestOtherSitesMayOnlyLink(t *testing.T) {
	s, err := site.Open(t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	for destination, want := range map[string]int{"document": 200, "script": 403, "iframe": 403} {
		r, w := httptest.NewRequest(http.MethodGet, "http://localhost/", nil), httptest.NewRecorder()
		r.Header.Set("Sec-Fetch-Site", "cross-site")
		r.Header.Set("Sec-Fetch-Dest", destination)
		s.ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("%s: %d, want %d", destination, w.Code, want)
		}
	}
}

// The Host header is checked to prevent DNS rebinding: another site's name could resolve to
// 127.0.0.1.
func TestAccessControl(t *testing.T) {
	for _, row := range []struct {
		name, token, host, password string
		want                        int
	}{
		{"this machine", "", "127.0.0.1:8080", "", 200},
		{"this machine by name", "", "localhost", "", 200},
		{"this machine by IPv6", "", "[::1]:8080", "", 200},
		{"another name for it", "", "evil.example:8080", "", 403},
		{"without the token", "sesame", "127.0.0.1:8080", "", 401},
		{"with a wrong token", "sesame", "queue.example", "sesam", 401},
		{"with the token", "sesame", "queue.example", "sesame", 200},
	} {
		s, err := site.Open(t.TempDir(), row.token)
		if err != nil {
			t.Fatal(err)
		}
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Host = row.host
		if row.password != "" {
			r.SetBasicAuth("anybody", row.password)
		}
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if w.Code != row.want {
			t.Errorf("%s: %d, want %d", row.name, w.Code, row.want)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}
