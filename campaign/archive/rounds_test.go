package archive

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/reports"
)

// stored describes a campaign directory with 40 seeds, one run per second.
type fixture struct {
	dir      string
	from, at int64
	fails    bool   // its first seed fails
	shard    uint64 // its index among 4 shards of the seeds 1 to 160; 0 for none
	earlier  bool   // an earlier release ran it, so only campaign.json names the shard
}

func (s fixture) write(t *testing.T, folder string) {
	t.Helper()
	dir, header := filepath.Join(folder, s.dir), ""
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if s.earlier {
		if err := result.Write(dir, result.Campaign{Schema: result.Schema, Shard: &result.Shard{Index: s.shard, Count: 4, From: 1, Seeds: 160}}); err != nil {
			t.Fatal(err)
		}
	} else if s.shard > 0 {
		header = fmt.Sprintf(`,"shard":{"index":%d,"count":4,"from":1,"seeds":160}`, s.shard)
	}
	text := []byte(`{"schema":1,"pestle":"1.0","binary":"aa","settings":[],"scenarios":[{"name":"swarm","world":"process","text":"bb"}]` + header + "}\n")
	for n := range int64(40) {
		r := result.Record{Outcome: reports.Passed}
		if s.fails && n == 0 {
			r = failing("", "acked-message-lost")
		}
		r.Scenario, r.Seed, r.At, r.PlanHash, r.Judged = "swarm", uint64(s.from+n), s.at+n, fmt.Sprint(s.from+n), true
		var err error
		if text, err = result.AppendRecord(text, r); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "results.ndjson"), text, 0o644); err != nil {
		t.Fatal(err)
	}
}

// shards returns four shards that ran one after another, of which one fails.
func shards(failing uint64, at, gap int64, earlier bool) (list []fixture) {
	for i := range int64(4) {
		index := uint64(i + 1)
		list = append(list, fixture{fmt.Sprint("shard-", at, "-", index), 1 + 40*i, at + gap*i, index == failing, index, earlier})
	}
	return list
}

func stateIn(t *testing.T, folder string) string {
	t.Helper()
	a := opened(t, folder)
	if err := a.Take(folder); err != nil {
		t.Fatal(err)
	}
	lines, err := a.Lines()
	if err != nil {
		t.Fatal(err)
	}
	f := lines[0].Findings[0]
	return fmt.Sprintf("%s %d/%d +%d", f.State, f.Met, f.Of, f.Clean)
}

func TestOnlyLaterCampaignsResolveAFinding(t *testing.T) {
	const day = 86400
	for name, c := range map[string]struct {
		campaigns []fixture
		want      string
	}{
		"the first shard fails":        {shards(1, 100, day, false), "new 1/160 +0"},
		"the last shard fails":         {shards(4, 100, day, false), "new 1/160 +0"},
		"shards of an earlier release": {shards(1, 100, day, true), "new 1/160 +0"},
		"the same shards again":        {append(shards(1, 100, 100, false), shards(0, day, 100, false)...), "rare 1/160 +160"},
		"a campaign at the same time":  {[]fixture{{dir: "a", from: 1, at: 100, fails: true}, {dir: "b", from: 41, at: 110}}, "new 1/80 +0"},
		"a later campaign":             {[]fixture{{dir: "a", from: 1, at: 100, fails: true}, {dir: "b", from: 41, at: 200}}, "rare 1/40 +40"},
	} {
		folder := t.TempDir()
		for _, s := range c.campaigns {
			s.write(t, folder)
		}
		if got := stateIn(t, folder); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// The database of an earlier release does not say which campaigns are shards.
func TestShardsInTheDatabaseOfAnEarlierRelease(t *testing.T) {
	for name, c := range map[string]struct {
		gap     int64
		deleted bool
		want    string
	}{
		"with the directories":          {86400, false, "new 1/160 +0"},
		"without, one after the other":  {100, true, "new 1/160 +0"},
		"without, like one every night": {86400, true, "rare 1/40 +120"},
	} {
		folder, list := t.TempDir(), shards(1, 100, c.gap, true)
		for _, s := range list {
			s.write(t, folder)
		}
		stateIn(t, folder)
		if _, err := opened(t, folder).db.Exec("DROP TABLE origin; DROP TABLE decision"); err != nil {
			t.Fatal(err)
		}
		for _, s := range list {
			if c.deleted && os.RemoveAll(filepath.Join(folder, s.dir)) != nil {
				t.Fatal("cannot remove", s.dir)
			}
		}
		if got := stateIn(t, folder); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// pestle run --seed 1..21 writes one directory for each seed.
func TestASeriesOfSingleRunsIsOneCampaign(t *testing.T) {
	runs := history("x" + strings.Repeat(" .", 20))
	for i := range runs {
		runs[i].whole, runs[i].seed = unknownWhole, int64(i)
	}
	if _, f := trackFindings(runs, nil); f[0].State != New || f[0].Of != 21 {
		t.Errorf("%+v, want a new finding in 1 of 21 runs", f[0])
	}
}
