package scenarios

import (
	"slices"
	"testing"

	"pestle/checker"
)

func TestDelayedMessagesApplyOnlyWhereAMessageCanBeDelayed(t *testing.T) {
	for text, applies := range map[string]bool{
		"target: {kind: pestle}": true,
		"target: {kind: nats}":   true, // it can only requeue with a delay
		"target: {kind: redis}":  false,
	} {
		scope := hazardPlan(t, text, WorldProcess, true).HazardScope(WorldProcess)
		if got := !slices.Contains(scope.Inapplicable, checker.HazardDelayedMessages); got != applies {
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
		{"listed faults", WorldSim, checker.HazardGracefulStop, own, checker.Lack{Needs: checker.NeedsEpisodes, Switch: "--set faults=hazards"}},
		{"no read of the replicas", WorldSim, checker.HazardReplicaRead, own, checker.Lack{Needs: checker.NeedsEpisodes, Switch: "--set faults=hazards"}},
		{"no root", WorldProcess, checker.HazardPartition, hazardPlan(t, nats, WorldProcess, false), checker.Lack{Needs: checker.NeedsRoot}},
		{
			"no permission", WorldDocker, checker.HazardSyncError, hazardPlan(t, nats, WorldDocker, true),
			checker.Lack{Needs: checker.NeedsPermission, Switch: "--set compose.allow=power-loss"},
		},
		{"only chance", WorldDocker, checker.HazardPartition, hazardPlan(t, nats, WorldDocker, true), checker.Lack{Needs: checker.NeedsSeeds}},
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
	for _, name := range []string{checker.HazardRedelivery, checker.HazardGracefulStop, checker.HazardDelayedMessages} {
		plan.Target.Description.Promises.Not[name] = "by design"
		want := "The system file does not promise to survive " + name + ": by design."
		if got := plan.HazardScope(WorldProcess).Limits[name]; got != want {
			t.Errorf("the limit is %q, want %q", got, want)
		}
	}
}
