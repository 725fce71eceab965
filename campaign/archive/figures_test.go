package archive

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/campaign/result"
	"pestle/reports"
	"pestle/reports/figures"
	"pestle/reports/subject"
)

func TestAComparisonHasOnlyTheNewFiguresAndSaysWhatWouldDecide(t *testing.T) {
	folder := t.TempDir()
	old := result.Record{Outcome: reports.Passed, Recovery: &result.Slowest{Took: 8_800_000}, Latency: 8_800_000}
	lossy := failing("", "acked-message-lost")
	lossy.SetFigures(&figures.Figures{Acked: 100, Sending: 2e9, Lost: 5, Recovery: &figures.Outage{Wait: 7e9, Counted: 4e9}})
	writeCampaign(t, filepath.Join(folder, "a"), 10, old, old, old)
	writeCampaign(t, filepath.Join(folder, "b"), 20, lossy, lossy, lossy)
	a := opened(t, folder)
	if err := a.Take(folder); err != nil {
		t.Fatal(err)
	}
	changes, err := a.Compare("a", "b")
	var b strings.Builder
	if err != nil || Differences(&b, "a", "b", changes) != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(b.String()), " ")
	for _, want := range []string{"lost not measured 15", "outage not measured 7.00 s", "throughput not measured 50/s", "policy not measured 4.00 s", "4 seeds of each would decide"} {
		if !strings.Contains(text, want) {
			t.Errorf("the comparison lacks %q:\n%s", want, b.String())
		}
	}
	if old := changes[0].A; old.Recovery != 0 || old.Latency != 0 {
		t.Errorf("the old campaign has %+v", old)
	}
}

func TestDifferencesNameEachSettingOnce(t *testing.T) {
	one := subject.Subject{System: "redis", Version: "7.0", Settings: []string{"appendfsync=always", "nodes=1"}, Parts: []subject.Part{{Name: "program redis", Digest: "1", Installed: true}}}
	other := subject.Subject{System: "redis", Version: "7.0", Upgrades: []string{"8.0"}, Settings: []string{"appendfsync=no", "nodes=1"}, Parts: one.Parts}
	a, b := describeSubject(one, other), describeSubject(other, one)
	addOverrides(b, "--set target.settings.appendfsync=no --set phases.chaos=1m")
	want := []Setting{{"appendfsync", "always", "no"}, {"phases.chaos", "not set", "1m"}, {"release", "redis 7.0", "redis 7.0, upgraded to 8.0"}}
	if diff := cmp.Diff(want, unequal(a, b)); diff != "" {
		t.Error(diff)
	}
}
