package scenarios

import (
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/systems/target"
)

// A scenario needs only a name and a system under test.
func TestMinimalScenario(t *testing.T) {
	for _, k := range target.Kinds() {
		s, err := Parse("two.yaml", []byte("name: two\ntarget: {kind: "+k.Name+"}\n"), nil)
		if err != nil {
			t.Errorf("%s: %v", k.Name, err)
			continue
		}
		for path := range k.Lacks {
			if _, known := keys().At(path); !known {
				t.Errorf("%s lacks %s, which is no key", k.Name, path)
			}
		}
		if p := expand(t, s, 1); len(p.Workload.Consumers) < 2 || len(p.Phases.Quiet) == 0 || len(p.Episodes) < 5 || s.Worlds[0] != WorldProcess {
			t.Errorf("%s: %d consumers, %d quiet windows, %d faults in %v", k.Name, len(p.Workload.Consumers), len(p.Phases.Quiet), len(p.Faults), s.Worlds)
		}
	}
	if s, err := Parse("own.yaml", []byte("name: own\nworkload: {topic: t}\nphases: {chaos: 40s}\n"), nil); err != nil || len(expand(t, s, 1).Workload.Consumers) != 7 {
		t.Errorf("a scenario with a part of a workload and of phases: %v", err)
	}
	own := "name: own\nfaults: [{kind: stop, target: broker, for: 1s}]\n"
	if s, err := Parse("own.yaml", []byte(own), nil); err != nil || len(expand(t, s, 1).Faults) != 1 {
		t.Errorf("a scenario with a fault of its own: %v", err)
	}
}

// A scenario without the key "worlds" can run in every world that supports it.
func TestDefaultWorlds(t *testing.T) {
	const stuck = "faults: [{kind: disk-stuck, target: broker, for: 1s}]\n"
	for lines, want := range map[string][]string{
		"":                              {WorldProcess, WorldSim, WorldDocker},
		"faults: hazards\n":             {WorldSim, WorldProcess, WorldDocker},
		"episodes: 2\n":                 {WorldSim, WorldProcess, WorldDocker},
		"target: {kind: nsq}\n":         {WorldProcess, WorldDocker},
		stuck:                           {WorldSim, WorldProcess, WorldDocker},
		"target: {kind: nsq}\n" + stuck: {WorldProcess},
		"worlds: [docker]\n":            {WorldDocker},
	} {
		if s, err := Parse("s.yaml", []byte("name: s\n"+lines), nil); err != nil || !slices.Equal(s.Worlds, want) {
			t.Errorf("%q runs in %v, want %v; %v", lines, s.Worlds, want, err)
		}
	}
}

// By default, a property that the workload cannot check is not required.
func TestDefaultProperties(t *testing.T) {
	for lines, want := range map[string]bool{
		"": true,
		"workload: {defer: {share: 99%, by: 1s}}\n":  true,
		"workload: {defer: {share: 100%, by: 1s}}\n": false,
	} {
		if s, err := Parse("s.yaml", []byte("name: s\n"+lines), nil); err != nil || slices.Contains(s.properties, checker.ConsumerProgress) != want {
			t.Errorf("%q requires %v; %v", lines, s.properties, err)
		}
	}
}

// If consumers start after chaos, the default faults do not target them.
func TestDefaultFaultsWithConsumeAfterChaos(t *testing.T) {
	s, err := Parse("s.yaml", []byte("name: s\nworkload: {consume: after-chaos}\n"), nil)
	if err != nil || slices.Contains(s.properties, checker.ConsumerProgress) || len(s.faults) == 0 {
		t.Errorf("%d lines of faults, %v; %v", len(s.faults), s.properties, err)
	}
	if plan := expand(t, s.In(WorldSim), 1); !strings.Contains(kindsOnBrokers(plan), "power-loss") {
		t.Errorf("the brokers get only %s", kindsOnBrokers(plan))
	}
}

func TestTheDefaultFaultsAreHazards(t *testing.T) {
	planOf := func(lines string, settings ...string) string {
		return string(expand(t, mustParse(t, lines, settings...).In(WorldSim), 1).Canonical())
	}
	const listed = "episodes=[{blow: kill}]"
	for _, c := range []struct{ name, got, want string }{
		{"no key", planOf("about: x"), planOf("faults: hazards")},
		{"a number of episodes", planOf("episodes: 2"), planOf("faults: hazards\nepisodes: 2")},
		{"episodes from --set", planOf("about: x", listed), planOf("episodes: [{blow: kill}]")},
		{"faults from --set", planOf("about: x", "faults=[]"), planOf("faults: []")},
	} {
		if c.got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, c.got, c.want)
		}
	}
}

// One fault can trigger another. The second may target the same broker once the first fault
// has ended, or another broker at any time.
func TestOneAfterTheOther(t *testing.T) {
	const first = "name: s\ntarget: {nodes: 3}\nfaults:\n  - {name: first, kind: stop, target: broker-1, for: 4s}\n"
	for next, want := range map[string]bool{
		"{kind: stop, target: broker-2, for: 4s, after: {fault: first, delay: 5s}}":     true,
		"{kind: stop, target: broker-2, for: 4s, after: {fault: first, delay: 4900ms}}": true,
		"{kind: kill, target: broker-1, for: 1s, after: {fault: first, delay: 5s}}":     true,
		"{kind: kill, target: broker-1, for: 1s, after: {fault: first, delay: 1s}}":     false,
	} {
		s, err := Parse("s.yaml", []byte(first+"  - "+next+"\n"), nil)
		if (err == nil) != want {
			t.Errorf("%s: %v", next, err)
		}
		if want && len(expand(t, s, 1).Faults) != 2 {
			t.Errorf("%s: is not in the plan", next)
		}
	}
}
