package gate

import (
	"bytes"
	"encoding/xml"
	"strings"
	"testing"
	"time"

	"pestle/campaign/fleet"
	"pestle/campaign/result"
	"pestle/checker"
)

func decided(t *testing.T, policy string, day time.Time, campaigns ...Campaign) Decision {
	t.Helper()
	p, err := Parse("gate.yaml", []byte(policy))
	if err != nil {
		t.Fatal(err)
	}
	d := Decide(p, campaigns, day)
	wellFormed(t, d)
	return d
}

func TestIncompleteCampaigns(t *testing.T) {
	shard := func(index uint64) func(*Campaign) {
		return func(c *Campaign) {
			c.Shard = &result.Shard{Index: index, Count: 3, From: 1, Seeds: 300}
			c.From = c.Shard.Range().From
		}
	}
	stopped := func(how result.Ended) func(*Campaign) {
		return func(c *Campaign) { c.Ended, c.Seeds = how, 200 }
	}
	otherSettings := func(c *Campaign) { c.Settings = []string{"target.nodes=3"} }
	for name, c := range map[string]struct {
		policy    string
		campaigns []Campaign
		code      int
		reason    string
	}{
		"all shards":                {policy, []Campaign{swarm(shard(3)), swarm(shard(1)), swarm(shard(2))}, 0, ""},
		"one shard":                 {policy, []Campaign{swarm(shard(2))}, 3, "seeds 1 to 100 or seeds 201 to 300"},
		"no last shard":             {policy, []Campaign{swarm(shard(1)), swarm(shard(2))}, 3, "seeds 201 to 300"},
		"a shard of other settings": {policy, []Campaign{swarm(shard(1)), swarm(shard(2)), swarm(shard(3), otherSettings, func(c *Campaign) { c.Dir = "other" })}, 3, "seeds 201 to 300"},
		"a shard with a finding":    {policy, []Campaign{swarm(shard(1), loses(1))}, 1, lost},
		"interrupted":               {policy, []Campaign{swarm(stopped(result.EndedInterrupted))}, 3, "100 of 200 runs"},
		"stopped by its budget":     {policy, []Campaign{swarm(stopped(result.EndedBudget))}, 0, ""},
		"one shard of a control":    {policy + control, []Campaign{swarm(), swarm(unsafe, loses(1), shard(1))}, 0, ""},
	} {
		if d := decided(t, c.policy, today, c.campaigns...); d.ExitCode != c.code || !strings.Contains(d.Reason, c.reason) {
			t.Errorf("%s: exit code %d (%s), want %d (%s)", name, d.ExitCode, d.Reason, c.code, c.reason)
		}
	}
}

func TestCampaignOfFirstRelease(t *testing.T) {
	c, err := Read("../fleet/testdata/0.1.0", fleet.Local{})
	if err != nil {
		t.Fatal(err)
	}
	ran, err := time.Parse(time.RFC3339, c.Started)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []struct {
		keys      string
		daysLater int
		code      int
		reason    string
	}{
		{"faults: [{kind: kill, times: 4}]", 0, 0, ""},
		{"faults: [{kind: kill, times: 5}]", 0, 3, "took effect 4 times"},
		{"recovery: 1h", 0, 3, "did not record"},
		{"recovery: 1s", 3, 1, "3 days ago"},
		{"acks: 1", 0, 3, "did not record"},
		{"latency: 1s", 0, 3, "did not record"},
	} {
		policy := "targets: [{kind: pestle, seeds: 2, properties: [no-data-loss], " + withoutHazards + ", " + want.keys + "}]\n"
		if d := decided(t, policy, ran.AddDate(0, 0, want.daysLater), c); d.ExitCode != want.code || !strings.Contains(d.Reason, want.reason) {
			t.Errorf("%s: exit code %d (%s), want %d (%s)", want.keys, d.ExitCode, d.Reason, want.code, want.reason)
		}
	}
}

// GitLab shows the body of a JUnit failure and not its message.
func TestReportsForServices(t *testing.T) {
	d := decided(t, policy, today, swarm(loses(3)))
	var junit, sarif bytes.Buffer
	var parsed suites
	for _, err := range []error{JUnit(&junit, d), xml.Unmarshal(junit.Bytes(), &parsed), SARIF(&sarif, d)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if body := parsed.Suites[0].Cases[0].Failure.Text; !strings.Contains(body, lost) || !strings.Contains(body, "pestle run swarm --seed 9") {
		t.Errorf("the JUnit body lacks the finding or its command: %q", body)
	}
	if strings.Contains(sarif.String(), "pkg.go.dev") {
		t.Error("SARIF links to pkg.go.dev, which has no page for this module")
	}
}

func TestTheSummaryCountsTheChecksThatItLeavesOut(t *testing.T) {
	ofService := func(c *Campaign) { c.Scenarios[0].Hazards = []checker.Hazard{} }
	demanding := policy + "    faults: [{kind: pause}, {kind: stop}, {kind: reset}, {kind: cut}, {kind: power-loss}, {kind: wipe}]\n"
	var b strings.Builder
	must(t, SummaryWithReport(&b, decided(t, demanding, today, swarm(ofService)), "gate/gate.html"))
	for _, want := range []string{"6 of ", "also       3 more are not shown here.\n", "report     gate/gate.html\n"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("the summary lacks %q:\n%s", want, &b)
		}
	}
}
