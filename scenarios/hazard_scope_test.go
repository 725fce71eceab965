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

func TestAPlanWithoutEpisodesNeedNotTestTheHazardsThatEpisodesBrought(t *testing.T) {
	for _, world := range []string{WorldSim, WorldProcess} {
		limits := Plan{Target: Target{Kind: "pestle", Nodes: 1}}.HazardScope(world).Limits
		for _, name := range []string{checker.HazardGracefulStop, checker.HazardDelayedMessages} {
			if limits[name] == "" {
				t.Errorf("%s has no limit in %s", name, world)
			}
		}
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

func TestContainersMustTestDiskHazardsOnlyInEpisodes(t *testing.T) {
	plan := hazardPlan(t, "compose: {allow: [power-loss]}\ntarget: {kind: nats, nodes: 3, settings: {sync_interval: always}}", WorldDocker, false)
	handwritten := plan
	handwritten.Faults = slices.Clone(plan.Faults)
	for i := range handwritten.Faults {
		handwritten.Faults[i].Episode = 0
	}
	for _, name := range []string{checker.HazardWriteError, checker.HazardSyncError, checker.HazardDirectoryLoss} {
		if why := plan.HazardScope(WorldDocker).Limits[name]; why != "" {
			t.Errorf("the episodes need not test %s: %s", name, why)
		}
		if handwritten.HazardScope(WorldDocker).Limits[name] == "" {
			t.Errorf("a plan without episodes must test %s", name)
		}
	}
}
