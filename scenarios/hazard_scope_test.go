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
