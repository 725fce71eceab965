package scenarios

import (
	"slices"
	"strings"
	"testing"

	"pestle/faults"
)

func TestAdministrativeFaultsReachThePlan(t *testing.T) {
	s := mustParse(t, `target: {nodes: 3}
faults:
  - {name: down, kind: kill, target: broker-1, for: 2s}
  - {kind: topics, target: broker-1, action: delete, names: colliding, count: 2, after: {fault: down}}
  - {kind: command, run: [kill, -9, "{pid}"], heal: ["true"], timeout: 5s, down: on}
  - {kind: add}
  - {kind: remove, target: broker-4}`)
	p, err := ParsePlan(expand(t, s, 1).Canonical())
	if err != nil {
		t.Fatal(err)
	}
	of := func(k faults.Kind) faults.Fault {
		return p.Faults[slices.IndexFunc(p.Faults, func(f faults.Fault) bool { return f.Kind == k })]
	}
	if f := of(faults.Topics); f.Action != faults.ActionDelete || f.Names != faults.NamesColliding || f.Count != 2 {
		t.Errorf("got %+v", f)
	}
	if f := of(faults.Command); !slices.Equal(f.Run, []string{"kill", "-9", "{pid}"}) || len(f.Heal) != 1 || f.Timeout != 5*second || !f.Down {
		t.Errorf("got %+v", f)
	}
	if f := of(faults.Remove); f.Target != "broker-4" {
		t.Errorf("got %+v", f)
	}
	if !slices.Equal(s.Worlds, []string{WorldProcess}) || p.RunsIn(WorldSim) == nil || p.RunsIn(WorldDocker) == nil {
		t.Errorf("it runs in %v", s.Worlds)
	}
}

func TestAdministrativeFaultsAreRefused(t *testing.T) {
	for lines, want := range map[string]string{
		"faults: [{kind: command}]":                                    "faults.0.run is missing",
		"faults: [{kind: command, run: [kill, {pid}]}]":                `put the item in quotes, as in "{pid}"`,
		"faults: [{kind: command, run: [rm, '{data}/x']}]":             "did you mean {data_dir}?",
		"faults: [{kind: kill, for: 1s}]":                              "faults.0.target is missing",
		"faults: [{kind: kill, target: broker, for: 1s, run: [ls]}]":   "faults.0.run does not apply to the fault kill",
		"faults: [{kind: topics, down: on}]":                           "faults.0.down does not apply to the fault topics",
		"faults: [{kind: topics, action: burn}]":                       "allowed for the fault topics: create, delete, recreate",
		"faults: [{kind: admin}]":                                      "faults.0.action is missing",
		"faults: [{kind: admin, action: step-down}]":                   "Pestle has no administrative actions for pestle",
		"faults: [{kind: reassign}]":                                   "every broker holds a replica of every topic",
		"faults: [{kind: upgrade, version: 1.2.3}]":                    "name the new binary with the key program",
		"faults: [{kind: add}, {kind: remove, target: broker-3}]":      `faults.1.target is "broker-3"`,
		"target: {kind: beanstalkd}\nfaults: [{kind: topics}]":         "cannot be used with beanstalkd",
		"worlds: [sim]\nfaults: [{kind: command, run: [ls], for: 1s}]": "--world sim cannot inject a command fault",
	} {
		if _, err := parseLines(lines); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n got %v\nwant %s", lines, err, want)
		}
	}
}
