package scenarios

import (
	"slices"
	"strings"
	"testing"
)

func TestConditionFollowsTheDrawnSetting(t *testing.T) {
	s := mustParse(t, `target: {kind: nats, settings: {storage: [file, memory]}}
faults:
  - {kind: kill, target: broker, for: 1s, with: replicas=all and storage=file}
  - {kind: pause, target: broker, for: 1s, with: storage!=file}
  - {kind: stop, target: broker, for: 1s, with: storage=file and replicas=one}
  - {kind: stop, target: broker, for: 1s, with: source!=none|limits}`)
	for seed := uint64(1); seed <= 10; seed++ {
		p := expand(t, s, seed)
		if want := map[string]string{"file": "kill", "memory": "pause"}[p.Target.Settings["storage"]]; len(p.Faults) != 1 || string(p.Faults[0].Kind) != want {
			t.Errorf("seed %d has the settings %v and the faults %+v", seed, p.Target.Settings, p.Faults)
		}
	}
}

func TestMistakesInTheWordsOfAFault(t *testing.T) {
	for keys, want := range map[string]string{
		"kind: kill, with: colour=red":       "write SETTING=VALUE",
		"kind: kill, with: storage=files":    "allowed: file, memory",
		"kind: kill, model: posix":           "does not apply to the fault kill",
		"kind: file-damage, files: ../x":     "the end of a path in the data directory",
		`kind: file-damage, files: "a|[b"`:   "the end of a path in the data directory",
		"kind: file-damage, action: shuffle": "flip, zero, truncate, delete",
	} {
		_, err := parseLines("target: {kind: nats, nodes: 3}\nfaults: [{target: broker, for: 1s, " + keys + "}]")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

// Some known bugs need a fault group together with a setting. The first seeds must have each pair.
func TestFirstSeedsCombineGroupsWithTheirSettings(t *testing.T) {
	for _, want := range []struct{ scenario, group, setting, value string }{
		{"targets/nats", "lost-writes", "sync_interval", "default"},
		{"targets/nats", "corruption", "retention", "limits"},
		{"targets/nats", "outages", "sync_interval", "best"},
		{"targets/rabbitmq", "upgrade", "dead_lettering", "at-least-once"},
	} {
		s := load(t, want.scenario)
		if !slices.ContainsFunc([]uint64{1, 2, 3, 4, 5}, func(seed uint64) bool {
			p := expand(t, s, seed)
			return slices.Contains(p.Groups, want.group) && p.Target.Settings[want.setting] == want.value
		}) {
			t.Errorf("none of the first five seeds has %+v", want)
		}
	}
}
