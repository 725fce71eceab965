package scenarios

import (
	"slices"
	"strings"
	"testing"

	"pestle/faults"
)

func parseFilePoints(lines ...string) (Scenario, error) {
	return Parse("a.yaml", []byte("name: a\ntarget: {nodes: 3}\nfaults:\n  - {for: 1s, "+strings.Join(lines, "}\n  - {for: 1s, ")+"}\n"), nil)
}

func TestMistakesInFilePoints(t *testing.T) {
	for line, want := range map[string]string{
		"kind: kill, target: broker, after: {point: rename}":                            "or a file operation and a pattern",
		"kind: kill, target: broker, after: {point: move a}":                            `"move" is no file operation; allowed: open, read,`,
		"kind: kill, target: broker, after: {point: 'open '}":                           "needs a pattern",
		"kind: kill, target: broker, after: {point: open /data/a}":                      "the end of a path in the data directory",
		"kind: kill, target: broker, after: {point: rename a b}":                        "cannot have white space",
		"kind: kill, target: broker, after: {point: open a, delay: 0s..1s}":             "faults.0.after.delay is set, but",
		"kind: kill, target: broker, aim: 1ms, after: {point: open a}":                  "faults.0.aim is set, but",
		"kind: kill, target: broker, group: g, after: {point: open a}":                  "and none does",
		"kind: rolling-restart, after: {point: open a}":                                 "takes several steps",
		"kind: file-error, target: broker":                                              "needs a file operation as its trigger",
		"kind: file-error, target: broker, after: {point: journal-sync}":                "needs a file operation as its trigger",
		"kind: file-error, target: brokers, after: {point: open a}":                     "one call of one broker fails",
		"kind: file-error, target: broker-1, after: {point: open a, process: broker-2}": "a call of its own target",
		"kind: disk-full, target: broker, after: {point: open a}":                       "only these operations: create, write, allocate",
		"kind: fsync-error, target: broker, count: 1..2, after: {point: sync a}":        "faults.0.count must be left out",
		"kind: disk-read-error, target: broker, rate: 5%..100%, after: {point: read a}": "faults.0.rate must be left out",
		"kind: kill, target: broker, after: {point: 'sync-dir {messages}'}":             "a directory holds no messages",
		"kind: disk-full, target: broker, files: '{messages}', after: {point: write a}": "faults.0.files must be left out",
		"kind: disk-full, target: broker, files: '*.log'":                               "allowed for the fault disk-full: {messages}",
		"kind: file-damage, target: broker, files: '{messages}'":                        "needs a pattern for the end of a path",
		"kind: cut, target: broker, peer: broker, after: {point: open a, process: any}": "must know its broker in advance",
	} {
		if _, err := parseFilePoints(line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}

func TestTargetsRelativeToTheCaller(t *testing.T) {
	s, err := parseFilePoints(
		"name: a, kind: fsync-error, target: broker, after: {point: sync a, process: any}",
		"kind: kill, target: same, after: {fault: a}",
		"kind: pause, target: others, after: {fault: a}",
		"kind: partition, shape: minority, target: broker, after: {point: sync a, process: any}")
	if err != nil {
		t.Fatal(err)
	}
	p := expand(t, s, 1)
	if err := p.Validate(); err != nil {
		t.Error(err)
	}
	var targets []string
	for _, f := range p.Faults {
		targets = append(targets, f.Target)
	}
	if want := []string{"@caller", "@caller", "@bystander-1", "@bystander-2", "@caller"}; !slices.Equal(targets, want) {
		t.Errorf("the targets are %v, want %v", targets, want)
	}
}

func TestOtherWorldsRefuseOrLeaveOutAFilePoint(t *testing.T) {
	required, errRequired := parseFilePoints("kind: kill, target: broker, after: {point: sync a}")
	optional, errOptional := parseFilePoints("kind: file-error, target: broker, chance: 99.9%, after: {point: sync a}")
	if err := firstError(errRequired, errOptional); err != nil {
		t.Fatal(err)
	}
	for _, world := range []string{WorldSim, WorldDocker, WorldVM} {
		if required.RunsIn(world) == nil {
			t.Errorf("%s accepts the scenario", world)
		}
		if expand(t, required, 1).RunsIn(world) == nil {
			t.Errorf("%s accepts the plan", world)
		}
		p := expand(t, optional.In(world), 1)
		if err := firstError(optional.RunsIn(world), p.RunsIn(world)); err != nil {
			t.Error(err)
		}
		if !slices.Contains(p.Omitted, "faults at file operations") {
			t.Errorf("%s: the plan says that it leaves out %q", world, p.Omitted)
		}
	}
}

func TestFaultsCanBeAimedAtMessageFiles(t *testing.T) {
	for _, line := range []string{"kind: disk-full", "kind: disk-write-short, count: 2", "kind: fsync-error, count: 2"} {
		s, err := parseFilePoints(line + ", target: broker, files: '{messages}'")
		if err != nil {
			t.Fatal(err)
		}
		p := expand(t, s, 1)
		if got := p.Faults[0].Files; got != faults.MessageFiles {
			t.Errorf("%s: the plan has the files %q", line, got)
		}
		if err := firstError(p.Validate(), p.RunsIn(WorldSim), p.RunsIn(WorldProcess), p.RunsIn(WorldDocker)); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
}
