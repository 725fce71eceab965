package target

import (
	"slices"
	"strings"
	"testing"
)

func TestAssumptionsUseTheVendorsWords(t *testing.T) {
	for _, c := range []struct {
		target Target
		want   string
	}{
		{Target{Kind: "kafka"}, "producers with acks=all, and consumers that commit an offset after the work"},
		{Target{Kind: "kafka", Settings: map[string]string{"acks": "leader"}}, "acks=1,"},
		{Target{Kind: "kafka", Settings: map[string]string{"transactions": "yes"}}, "isolation.level=read_committed"},
		{Target{Kind: "redis", Nodes: 3}, "WAIT 2 after each XADD"},
		{Target{Kind: "redis", Nodes: 3, Config: &Config{}}, "WAIT 2 after each XADD"},
		{Target{Kind: "redis", Nodes: 3, Settings: map[string]string{"acks": "primary"}}, "wait for the reply to XADD"},
		{Target{Kind: "redis"}, "wait for the reply to XADD"},
		{Target{Kind: "redis", Settings: map[string]string{"appendfsync": "waitaof"}}, "WAITAOF 1 0"},
		{Target{Kind: "rabbitmq"}, "persistent messages with publisher confirms"},
	} {
		if got := c.target.Assumes(); !strings.Contains(got, c.want) {
			t.Errorf("%s with %v assumes %q, want %q", c.target.Kind, c.target.Settings, got, c.want)
		}
	}
}

func TestEverySpellingMeansAChoice(t *testing.T) {
	for _, k := range Kinds() {
		for _, s := range k.Settings {
			for spelling, choice := range s.Spellings {
				if !slices.Contains(s.Choices, choice) || slices.Contains(s.Choices, spelling) {
					t.Errorf("%s: %s=%s stands for %s", k.Name, s.Name, spelling, choice)
				}
			}
		}
	}
}
