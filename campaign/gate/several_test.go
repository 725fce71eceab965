package gate

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/fleet"
	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/checker"
)

func from(seed uint64) func(*Campaign) { return func(c *Campaign) { c.From = seed } }

func TestExceptionRateIncludesCampaignsWithoutTheFinding(t *testing.T) {
	campaigns := []Campaign{swarm(loses(5))}
	for i := range uint64(4) {
		campaigns = append(campaigns, swarm(from(101+100*i)))
	}
	if d := decided(t, allowing("fixed", 100), today, campaigns...); d.ExitCode != 0 {
		t.Errorf("5 of 500 runs is one in 100, but: %s", d.Reason)
	}
	for i := range campaigns[1:] {
		campaigns[i+1].Settings = []string{"target.nodes=3"}
	}
	if d := decided(t, allowing("fixed", 100), today, campaigns...); d.Results[0].Rule != ruleOutgrown {
		t.Errorf("runs with other settings lowered the rate: %s", d.Reason)
	}
}

func TestInconclusiveRunsDoNotEndAnException(t *testing.T) {
	c := swarm(func(c *Campaign) { c.Scenarios[0].Runs = result.Outcomes{Done: 100, Passed: 2, Inconclusive: 98} })
	if d := decided(t, allowing("fixed", 10), today, c); d.Results[0].Rule == ruleUnneeded {
		t.Error(d.Reason)
	}
}

func TestControlWithSeveralSettings(t *testing.T) {
	p := policy + strings.Replace(control, "memory", "memory --set about=a b", 1)
	d := decided(t, p, today, swarm(func(c *Campaign) { c.Dir = "my runs/night/" }))
	const want = "pestle campaign scenarios/swarm.yaml --seeds 50 --world sim --set target.durability=memory --set 'about=a b' --until-finding --out 'my runs/control'"
	if got := d.Results[0].Next; got != want {
		t.Errorf("next is %s, want %s", got, want)
	}
	ran := swarm(loses(1), func(c *Campaign) { c.Settings = []string{"target.durability=memory", "about=a b"} })
	if d := decided(t, p, today, swarm(), ran); d.ExitCode != 0 {
		t.Error(d.Reason)
	}
}

func TestCampaignsOfDifferentBuilds(t *testing.T) {
	read := func(c Campaign, commit, binary string) Campaign {
		dir := t.TempDir()
		id, err := json.Marshal(stored.Identity{Pestle: "pestle 1.0 (" + commit + ", go1.26 linux/amd64)", Binary: binary})
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, stored.ResultsName), id, 0o644); err != nil {
			t.Fatal(err)
		}
		c.Schema = result.Schema
		c.Scenarios[0].Hazards[0].Status = checker.HazardTested // as this release writes it
		if err := result.Write(dir, c.Campaign); err != nil {
			t.Fatal(err)
		}
		if c, err = Read(dir, fleet.Local{}); err != nil {
			t.Fatal(err)
		}
		return c
	}
	for name, c := range map[string]struct {
		commit, binary string
		shards         bool
		code           int
		text           string
	}{
		"the same":          {"commit aa", "1", true, 0, ""},
		"another commit":    {"commit bb", "2", false, 1, "commit bb of Pestle"},
		"an unknown commit": {"unknown commit", "2", false, 0, "different binaries"},
		"shards":            {"commit aa", "2", true, 3, "a different pestle binary"},
	} {
		first, second := swarm(), swarm(from(101))
		if c.shards {
			first.Shard, second.Shard = &result.Shard{Index: 1, Count: 2, From: 1, Seeds: 200}, &result.Shard{Index: 2, Count: 2, From: 1, Seeds: 200}
		}
		d := decided(t, policy, today, read(first, "commit aa", "1"), read(second, c.commit, c.binary))
		if text := d.Reason + faultLine(d); d.ExitCode != c.code || !strings.Contains(text, c.text) {
			t.Errorf("%s: exit code %d, %s", name, d.ExitCode, text)
		}
	}
}
