package fleet

import (
	"strings"
	"testing"

	"pestle/scenarios"
)

func TestACampaignNamesTheHazardsThatNeedThePermission(t *testing.T) {
	const (
		redis  = "target: {kind: redis, settings: {appendfsync: always}}"
		image  = "target: {kind: redis, image: 'redis:8', settings: {appendfsync: always}}"
		permit = "compose.allow=power-loss"
	)
	for name, c := range map[string]struct {
		target, world string
		settings      []string
		want          bool
	}{
		"an installed broker":  {redis, scenarios.WorldDocker, nil, true},
		"an image":             {image, scenarios.WorldDocker, nil, true},
		"with the permission":  {redis, scenarios.WorldDocker, []string{permit}, false},
		"an image with it":     {image, scenarios.WorldDocker, []string{permit}, false},
		"with local processes": {redis, scenarios.WorldProcess, nil, false},
	} {
		source := Source{File: "mine.yaml", Text: "name: mine\nfaults: hazards\n" + c.target, World: c.world}
		plans := source.samplePlans(c.settings)
		if plans == nil {
			t.Fatalf("%s: the scenario is invalid", name)
		}
		note := source.permissionNote(plans[0])
		isComplete := strings.Contains(note, ": power-loss, ") && strings.HasSuffix(note, "--set "+permit)
		if isComplete != c.want || !c.want && note != "" {
			t.Errorf("%s: the note is %q", name, note)
		}
	}
}
