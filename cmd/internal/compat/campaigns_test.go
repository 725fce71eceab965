package compat

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

type campaignFile struct {
	ExitCode int `json:"exit_code"`
	Runs     struct{ Done, Pass, Fail, Inconclusive int }
	Findings []struct{ Property string }
}

var (
	storedTime    = regexp.MustCompile(`"(started|newest)": ?"20[^"]*"`)
	storedSeconds = regexp.MustCompile(`"at":[0-9]{10},"judged"`)
)

// makeRecent changes the date of a stored campaign to today, because pestle gate rejects
// old results.
func makeRecent(t *testing.T, dir string) {
	now := time.Now().UTC()
	for _, name := range []string{"campaign.json", "results.ndjson"} {
		text := must(os.ReadFile(filepath.Join(dir, name)))(t)
		text = storedTime.ReplaceAll(text, []byte(`"$1": "`+now.Format(time.RFC3339)+`"`))
		text = storedSeconds.ReplaceAll(text, fmt.Appendf(nil, `"at":%d,"judged"`, now.Unix()))
		if err := writeFile(filepath.Join(dir, name), text); err != nil {
			t.Fatal(err)
		}
	}
}

// checkCampaigns checks that the current build can run pestle gate, merge and serve on the
// campaign directories that an earlier release wrote.
func (r *release) checkCampaigns(t *testing.T) {
	dir := r.unpack(t, storedPart)
	merges := map[string]string{"campaigns/green": "campaigns/green", "campaigns/red": "campaigns/red"}
	if exists(filepath.Join(dir, "shards")) {
		merges["shards/one shards/two"] = "campaigns/green"
	}
	for parts, whole := range merges {
		for _, part := range strings.Fields(parts) {
			makeRecent(t, filepath.Join(dir, part))
		}
		then := readJSON[campaignFile](t, dir, whole, "campaign.json")
		arguments := "merge " + parts + " --out merged/" + filepath.Base(parts) + " --json"
		if out, ok := r.run(dir, arguments, then.ExitCode); ok {
			if now := decode[campaignFile](t, out.JSON()); !reflect.DeepEqual(now, then) {
				r.broken("stored pestle "+arguments, "the campaign was %+v and is now %+v", then, now)
			}
		}
	}
	// Releases without the pestle gate command did not record every measurement that
	// gate.yaml requires.
	if r.has("decision") {
		r.runGreenGate(t, dir, "gate --policy gate.yaml campaigns/green campaigns/red")
	}
	r.runGreenGate(t, dir, "gate --policy strict.yaml campaigns/green")
	r.runGreenGate(t, dir, "gate --policy strict.yaml merged/green")
	r.run(dir, "gate --policy strict.yaml campaigns/red", 1)

	s := must(r.now.start(dir, "serve campaigns --listen 127.0.0.1:0"))(t)
	for path, want := range map[string]string{"/": "no-data-loss", "/red/report.html": "no-data-loss", "/green/campaign.json": `"pass"`} {
		if status, body, err := s.request("GET " + path); status != http.StatusOK || !bytes.Contains(body, []byte(want)) {
			r.broken("stored serve "+path, "want a page with %s, got status %d, %v", want, status, err)
		}
	}
	if err := s.stop(); err != nil {
		t.Error(err)
	}
}

// historyLine is one scenario with its settings in the output of pestle history.
type historyLine struct {
	Settings     string
	Runs, Passed int
	Findings     []struct{ Fingerprint, Property, State, First, Last string }
}

// checkHistory tests pestle history in two ways: it imports the release's campaigns into a
// new history.db, and it opens the release's own history.db without the campaign
// directories.
func (r *release) checkHistory(t *testing.T) {
	dir := r.unpack(t, storedPart)
	folders := []string{"campaigns"}
	if r.has("campaigns/history.db") {
		folders = append(folders, "database")
		if err := os.Mkdir(filepath.Join(dir, "database"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(filepath.Join(dir, "campaigns", "history.db"), filepath.Join(dir, "database", "history.db")); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{`"": 2 of 2 passed`, `"--set target.durability=memory": 0 of 2 passed no-data-loss`}
	for _, folder := range folders {
		out, ok := r.run(dir, "history "+folder+" --json", 0)
		if !ok {
			continue
		}
		var got []string
		for _, line := range decode[[]historyLine](t, out.JSON()) {
			text := fmt.Sprintf("%q: %d of %d passed", line.Settings, line.Passed, line.Runs)
			for _, f := range line.Findings {
				text += " " + f.Property
			}
			got = append(got, text)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			r.broken("stored history "+folder, "got %v, want %v", got, want)
		}
	}
}
