package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
)

func listedPlan(t *testing.T, text string) Plan {
	t.Helper()
	s, err := Parse("mine.yaml", []byte("name: mine\nworlds: [process]\n"+text), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := Expand(s, 1)
	if err == nil {
		err = plan.Validate()
	}
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func TestAListedEpisodeIsThePlansOnlyFault(t *testing.T) {
	plan := listedPlan(t, "target: {kind: redis}\nepisodes: [{blow: power-loss, model: total}]")
	var got []string
	for _, f := range plan.Faults {
		got = append(got, fmt.Sprint(f.Kind, " ", f.Target, " ", f.Model, " optional=", f.Maybe))
	}
	want := []string{"kill consumer-ordered-1  optional=true", "power-loss broker-1 total optional=false"}
	if !slices.Equal(got, want) {
		t.Errorf("the faults are %q, want %q", got, want)
	}
}

func TestListedEpisodesEndWithAQuietWindowOnlyIfProgressIsChecked(t *testing.T) {
	for properties, want := range map[string]int{"[no-data-loss]": 0, "[producer-progress]": 1} {
		plan := listedPlan(t, "episodes: [{blow: kill}]\nproperties: "+properties)
		if got := len(plan.Phases.Quiet); got != want {
			t.Errorf("%s: %d quiet windows, want %d", properties, got, want)
		}
	}
}

func TestAListedEpisodeThatCannotRunIsRefused(t *testing.T) {
	const cluster = "target: {nodes: 3}\n"
	for text, want := range map[string]string{
		"episodes: []":                                                               "add an item, or write a number",
		"episodes: [{queue: held}]":                                                  "blow",
		"episodes: [{blow: kill}]\nfaults: hazards":                                  "faults: hazards draws the episodes",
		"episodes: [{blow: kill, victim: leader}]":                                   "episodes.0.victim is leader, but the target has one broker",
		"episodes: [{blow: kill, impairment: partition}]":                            "episodes.0.impairment is partition, but the target has one broker",
		"episodes: [{blow: kill, channel: other}]":                                   "episodes.0.channel is other; allowed: ordered, shared",
		"episodes: [{blow: kill, queue: delayed}]":                                   "no message is delayed",
		"episodes: [{blow: kill, moment: after}]":                                    "the parts do not fit together",
		"episodes: [{blow: kill, model: total}]":                                     "episodes.0.model applies only to a power loss",
		"episodes: [{blow: stop, moment: in-recovery, again: at-start}]":             "needs a kill or a power loss",
		"episodes: [{queue: held, blow: kill, victim: consumer}, {blow: kill}]":      "make this the last episode",
		"episodes: [{queue: held, blow: pause, victim: consumer, channel: ordered}]": "has no other consumer that could take over",
		cluster + "episodes: [{blow: kill, victim: one, broker: 4}]":                 "the cluster has 3 brokers",
		cluster + "episodes: [{blow: kill}, {blow: stop, error: full-disk}]":         "episodes.1.error applies only to impairment: failing-writes",
		cluster + "episodes: [{queue: waiting, blow: power-loss, victim: consumer}]": "only a channel can be added",
	} {
		_, err := Parse("mine.yaml", []byte("name: mine\n"+text), nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: the error is %v, want one with %q", text, err, want)
		}
	}
}

func TestADrawnEpisodeRecordsTheModelOfItsPowerLoss(t *testing.T) {
	plan := hazardPlan(t, "", WorldProcess, true)
	for i, e := range plan.Episodes {
		first := slices.IndexFunc(plan.Faults, func(f faults.Fault) bool { return f.Episode == i+1 && f.Kind == faults.PowerLoss })
		if first >= 0 && plan.Faults[first].Model != e.Details.Model {
			t.Errorf("episode %d has the model %q, and its power loss %q", i+1, e.Details.Model, plan.Faults[first].Model)
		}
	}
}

func TestListedEpisodesHaveTheNewParts(t *testing.T) {
	const text = `name: mine
target: {nodes: 3}
episodes:
  - {impairment: half-open-connections, blow: none}
  - {impairment: failing-writes, blow: none, victim: leader}
  - {impairment: failing-reads, error: some-reads, blow: kill, chained: on}
  - {queue: large, messages: 3000, blow: stop}
`
	s, err := Parse("mine.yaml", []byte(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan := expand(t, s.In(WorldSim), 1)
	for i, want := range []string{
		"half-open connections, with held messages",
		"failing writes of the leader without a restart, with held messages",
		"a kill of all brokers and a restart during failing reads, with waiting messages",
		"a graceful stop of all brokers, with a large backlog",
	} {
		if got := plan.Episodes[i].Describe(); got != want {
			t.Errorf("episode %d is %q, want %q", i+1, got, want)
		}
	}
	if !plan.Episodes[2].Details.Chained || plan.Episodes[3].Details.Messages != 3000 {
		t.Errorf("the episodes are %+v", plan.Episodes)
	}
}
