package scenarios

import (
	"strings"
	"testing"
)

// rebalancesIn lists the main faults of the episodes that strike a member. A + marks a new coordinator.
func rebalancesIn(t *testing.T, p Plan) string {
	t.Helper()
	if _, err := ParsePlan(p.Canonical()); err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, e := range p.Episodes {
		if e.Rebalances() {
			names = append(names, string(e.Blow)+map[bool]string{true: "+"}[e.Details.NewCoordinator])
		}
	}
	return strings.Join(names, " ")
}

func TestSeedsTakeTurnsWithTheChangeOfTheCoordinator(t *testing.T) {
	for i, want := range []string{"pause stop+", "stop pause+", "stop pause kill+", "pause stop+"} {
		if got := rebalancesIn(t, expand(t, mustParse(t, threeKafkas), uint64(i+1))); got != want {
			t.Errorf("seed %d: %q, want %q", i+1, got, want)
		}
	}
	for setting, want := range map[string]string{
		"target.nodes=1": "stop pause", "groups=crash": "stop pause", "target.settings.group_protocol=share": "", "target.kind=nats": "",
	} {
		if got := rebalancesIn(t, expand(t, mustParse(t, threeKafkas, setting), 1)); got != want {
			t.Errorf("%s: %q, want %q", setting, got, want)
		}
	}
}

func TestListedRebalances(t *testing.T) {
	const listed = "target: {kind: kafka, nodes: 3}\nepisodes: [{blow: kill, victim: member, new_coordinator: on}, {blow: stop, victim: member}]"
	if got := rebalancesIn(t, expand(t, mustParse(t, listed), 1)); got != "kill+ stop" {
		t.Errorf("the episodes are %q", got)
	}
	for setting, want := range map[string]string{
		"target.kind=nats":              "do not share partitions",
		"target.nodes=1":                "needs a cluster",
		"episodes.0.blow=power-loss":    "or the same with a kill or a pause",
		"episodes.0.victim=leader":      "applies only to victim: member",
		"episodes.0.channel=unheard-of": "no channel unheard-of with several consumers",
	} {
		if _, err := parseLines(listed, setting); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", setting, err, want)
		}
	}
}
