package campaign

import (
	"strings"
	"testing"

	"pestle/internal/gap"
	"pestle/scenarios"
	"pestle/systems/target"
)

func TestTopicsThatWereNeitherSeenNorDescribedAreAGap(t *testing.T) {
	unseen := &target.Twin{Unseen: "the brokers have none"}
	for name, c := range map[string]struct {
		twin     *target.Twin
		settings map[string]string
		isGap    bool
	}{
		"unseen":             {unseen, nil, true},
		"another setting":    {unseen, map[string]string{"compression": "s2"}, true},
		"described in part":  {unseen, map[string]string{"retention": "limits"}, true},
		"described":          {unseen, map[string]string{"storage": "file", "retention": "limits"}, false},
		"seen in part":       {&target.Twin{TopicKind: target.TopicKind{Topics: []string{"orders"}}, Unseen: "some are hidden"}, nil, false},
		"Pestle's own topic": {nil, nil, false},
	} {
		owners := target.Target{Kind: "nats", Running: make([]target.Node, 1), Settings: c.settings, Twin: c.twin}.Complete()
		gaps := twinGaps(scenarios.Plan{Target: owners})
		if (len(gaps) == 1 && gaps[0].Level() == gap.BlocksGate) != c.isGap {
			t.Errorf("%s: got %v", name, gaps)
		}
		if c.isGap && !strings.Contains(gaps[0].Switch, "target.settings.storage (file, memory)") {
			t.Errorf("%s: the advice is %q", name, gaps[0].Switch)
		}
	}
}
