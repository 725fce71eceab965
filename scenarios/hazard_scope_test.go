package scenarios

import (
	"fmt"
	"slices"
	"testing"

	"pestle/checker"
	"pestle/faults"
)

func TestDelayedMessagesApplyOnlyWhereAMessageCanBeDelayed(t *testing.T) {
	for text, applies := range map[string]bool{
		"target: {kind: pestle}": true,
		"target: {kind: nats}":   true, // it can only requeue with a delay
		"target: {kind: redis}":  false,
	} {
		scope := hazardPlan(t, text, WorldProcess, true).HazardScope(WorldProcess)
		if got := !slices.Contains(scope.Inapplicable, "delayed-messages"); got != applies {
			t.Errorf("%s: applies is %t, want %t", text, got, applies)
		}
	}
}

func TestAHazardThatAScenarioCouldTestHasNoLimit(t *testing.T) {
	const nats = "target: {kind: nats, nodes: 3, settings: {sync_interval: always}}"
	own := Plan{Target: Target{Kind: "pestle", Nodes: 3}}
	for _, c := range []struct {
		name, world, hazard string
		plan                Plan
		want                checker.Lack
	}{
		{"listed faults", WorldSim, "graceful-stop", own, checker.Lack{Needs: checker.NeedsEpisodes, Switch: "--set faults=hazards"}},
		{"no read of the replicas", WorldSim, "replica-read", own, checker.Lack{Needs: checker.NeedsEpisodes, Switch: "--set faults=hazards"}},
		{"no root", WorldProcess, "partition", hazardPlan(t, nats, WorldProcess, false), checker.Lack{Needs: checker.NeedsRoot}},
		{
			"no permission", WorldDocker, "sync-error", hazardPlan(t, nats, WorldDocker, true),
			checker.Lack{Needs: checker.NeedsPermission, Switch: "--set compose.allow=power-loss"},
		},
		{"only chance", WorldDocker, "partition", hazardPlan(t, nats, WorldDocker, true), checker.Lack{Needs: checker.NeedsSeeds}},
	} {
		scope := c.plan.HazardScope(c.world)
		if got := scope.Lacks[c.hazard]; got != c.want || scope.Limits[c.hazard] != "" {
			t.Errorf("%s: %s lacks %+v and has the limit %q, want %+v and none", c.name, c.hazard, got, scope.Limits[c.hazard], c.want)
		}
	}
}

func TestHazardFaultsOnTheCommandLineReplaceListedEpisodes(t *testing.T) {
	if _, err := Parse("s.yaml", []byte("name: s\nfaults: []\nepisodes: [{blow: kill}]"), []string{"faults=hazards"}); err != nil {
		t.Error(err)
	}
}

func TestASystemFileCanLimitAHazard(t *testing.T) {
	plan := hazardPlan(t, "target: {file: ../docs/examples/beanstalkd/system.yaml}", WorldProcess, true)
	for _, name := range []string{"redelivery", "graceful-stop", "delayed-messages"} {
		plan.Target.Description.Promises.Not[name] = "by design"
		want := "The system file does not promise to survive " + name + ": by design."
		if got := plan.HazardScope(WorldProcess).Limits[name]; got != want {
			t.Errorf("the limit is %q, want %q", got, want)
		}
	}
}

func TestAHazardOfAnExistingClusterNamesTheCommandsThatItLacks(t *testing.T) {
	const kills, stops = ", kill: [a], start: [b]", ", stop: [a], start: [b]"
	const floods = "--set 'faults=[]' --set 'episodes=[{queue: large, blow: %s}]'"
	seeds := checker.Lack{Needs: checker.NeedsSeeds}
	lacking := func(keys, arguments string) checker.Lack {
		return checker.Lack{Needs: checker.NeedsCommands, Keys: keys, Switch: arguments}
	}
	for _, c := range []struct {
		first, others, hazard string
		want                  checker.Lack
	}{
		{kills, kills + ", stop: [c]", "graceful-stop", lacking("target.running.0.stop", "")},
		{kills, stops, "cluster-crash", lacking("target.running.1.kill, target.running.2.kill", "")},
		{stops, kills, "delayed-messages", lacking("target.running.0.kill", "")},
		{"", kills, "node-crash", lacking("target.running.0.kill, target.running.0.start", "")},
		{"", stops, "long-outage", lacking("target.running.0.stop, target.running.0.start", "")},
		{stops, kills, "large-backlog", lacking("target.running.0.kill", fmt.Sprintf(floods, "kill"))},
		{stops, stops, "large-backlog", checker.Lack{Needs: checker.NeedsEpisodes, Switch: fmt.Sprintf(floods, "stop")}},
		{stops, stops, "graceful-stop", seeds},
		{stops, stops, "long-outage", seeds},
		{kills, kills, "node-crash", seeds},
		{"", "", "redelivery", seeds},
	} {
		const node = "{address: '127.0.0.1:%[1]d', http: '127.0.0.1:1%[1]d'%[2]s}, "
		text := "target: {running: [" + fmt.Sprintf(node, 1, c.first) + fmt.Sprintf(node, 2, c.others) + fmt.Sprintf(node, 3, c.others) + "]}"
		if got := hazardPlan(t, text, WorldProcess, false).HazardScope(WorldProcess).Lacks[c.hazard]; got != c.want {
			t.Errorf("%s: %s lacks %+v, want %+v", text, c.hazard, got, c.want)
		}
	}
}

func TestAShortDrainDoesNotLeaveDelayedMessagesToChance(t *testing.T) {
	const file = "name: s\nworkload: {msg_timeout: 5s}\nphases: {recovery: 2s, drain: 15s}\nfaults: "
	for _, c := range []struct {
		name, faults string
		settings     []string
		hasEpisode   bool
		advice       string
	}{
		{"the command line replaces the faults", "[]", []string{"faults=hazards"}, true, ""},
		{"the file has both", "hazards", nil, false, "--set phases.drain=1m"},
		{"the advice is followed", "hazards", []string{"phases.drain=1m"}, true, ""},
	} {
		s, err := Parse("s.yaml", []byte(file+c.faults), c.settings)
		if err != nil {
			t.Fatal(err)
		}
		p, err := Expand(s.In(WorldSim), 1)
		if err != nil {
			t.Fatal(err)
		}
		hasEpisode := slices.ContainsFunc(p.Episodes, func(e Episode) bool { return e.Queue == faults.Delayed })
		if hasEpisode != c.hasEpisode {
			t.Errorf("%s: the drain has %d ns, and an episode has delayed messages: %t", c.name, p.Phases.DrainWithin, hasEpisode)
		}
		if got := p.HazardScope(WorldSim).Lacks["delayed-messages"].Switch; got != c.advice {
			t.Errorf("%s: the advice is %q, want %q", c.name, got, c.advice)
		}
	}
}
