package site

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"pestle/campaign/gate"
	"pestle/reports"
)

func TestADecisionLinksOnlyToTheRunsThatItJudged(t *testing.T) {
	s := &Site{folder: t.TempDir()}
	run := filepath.Join("night", "runs", "a-1", reports.ReportName)
	path := filepath.Join(s.folder, run)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	for newest, want := range map[string]string{"": run, "2027-01-01T00:00:00Z": ""} {
		d := gate.Decision{Campaigns: []gate.Judged{{Dir: "campaigns/day"}, {Dir: "campaigns/night", Newest: newest}}}
		if got := s.reportOf(d, "campaigns/night/runs/a-1"); got != want {
			t.Errorf("for a campaign from %q, the link is %q, want %q", newest, got, want)
		}
	}
}
