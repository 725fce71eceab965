package target

import (
	"slices"
	"strings"
	"testing"
)

func TestEveryRiskNamesChoicesOfASetting(t *testing.T) {
	for _, k := range Kinds() {
		for _, r := range k.risks {
			at := slices.IndexFunc(k.Settings, func(s Setting) bool { return s.Name == r.setting })
			if at < 0 {
				t.Fatalf("%s has no setting %s", k.Name, r.setting)
			}
			for _, value := range r.values {
				if !slices.Contains(k.Settings[at].Choices, value) {
					t.Errorf("%s has no %s=%s", k.Name, r.setting, value)
				}
			}
			if !slices.Contains(k.Settings[at].Choices, r.remedy) && !strings.HasSuffix(r.remedy, ".") {
				t.Errorf("%s: the remedy %q is neither a choice nor a sentence", k.Name, r.remedy)
			}
			if slices.Contains(k.Settings[at].Choices, r.remedy) && r.change == "" {
				t.Errorf("%s: the risk of %s does not say what to change in production", k.Name, r.setting)
			}
		}
	}
}

func TestLossySettings(t *testing.T) {
	for name, c := range map[string]struct {
		target Target
		outage Outage
		want   int
	}{
		"nsqd's defaults":                 {Target{Kind: "nsq"}, BrokerEnded, 1},
		"nsqd without queues in memory":   {Target{Kind: "nsq", Flags: []string{"--mem-queue-size", "0"}}, BrokerEnded, 0},
		"an nsqd whose flags are unknown": {Target{Kind: "nsq", Running: []Node{{}}}, BrokerEnded, 0},
		"Kafka after one power loss":      {Target{Kind: "kafka", Nodes: 3}, PowerWasLost, 0},
		"Kafka after a blackout":          {Target{Kind: "kafka", Nodes: 3}, Blackout, 1},
	} {
		if got := c.target.LossySettings(c.outage); len(got) != c.want {
			t.Errorf("%s: %q, want %d", name, got, c.want)
		}
	}
}
