package scenarios

import (
	"strings"
	"testing"
)

func TestAMixRunsThePlansOfItsPartsInTurn(t *testing.T) {
	settings := []string{"workload.topic=other"}
	mix, err := Parse("m.yaml", []byte("name: m\nmix: [{scenario: swarm, weight: 2}, {scenario: first-light}]"), settings)
	if err != nil {
		t.Fatal(err)
	}
	for i, part := range []string{"swarm", "first-light", "swarm", "swarm", "first-light"} {
		got, err := Expand(mix, uint64(i+1))
		want, wantErr := Expand(load(t, part+".yaml", settings...), uint64(i+1))
		if want.Scenario, want.Part = "m", part; err != nil || wantErr != nil || got.Hash() != want.Hash() {
			t.Errorf("seed %d runs %s (%v, %v), want the plan of %s", i+1, got.Part, err, wantErr, part)
		}
	}
}

func TestMistakesInAMix(t *testing.T) {
	for text, want := range map[string]string{
		"mix: []":                                            "mix",
		"mix: [{scenario: swarn}]":                           "swarm",
		"mix: [{scenario: hunt}]":                            "a mix itself",
		"mix: [{scenario: swarm, weight: 0}]":                "weight",
		"faults: []\nmix: [{scenario: swarm}]":               "faults",
		"mix: [{scenario: swarm}, {scenario: targets/nats}]": "campaign of its own",
	} {
		if _, err := Parse("m.yaml", []byte("name: m\n"+text), nil); err == nil || !strings.HasPrefix(err.Error(), "m.yaml:2") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error in line 2 with %q", text, err, want)
		}
	}
}

func TestARefusedSettingNamesThePart(t *testing.T) {
	if _, err := Load("hunt.yaml", []string{"faults.long-away.chance=100%"}); err == nil || !strings.Contains(err.Error(), "part hunt-lean") {
		t.Errorf("got %v", err)
	}
}
