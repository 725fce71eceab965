package scenarios

import (
	"slices"
	"strings"
	"testing"

	"pestle/faults"
)

const withoutTarget = `
name: s
target: none
application:
  command: [worker]
  send: {command: [sender]}
  effects: {command: [list]}
faults: standard
`

func TestAPlanWithoutATargetHasNoBrokerAndNoConsumer(t *testing.T) {
	inProject := strings.Replace(withoutTarget, "command: [worker]", "service: worker", 1) + "compose: {files: [compose.yaml]}\n"
	for name, test := range map[string]struct{ source, world string }{
		"standard faults": {withoutTarget, WorldProcess},
		"default faults":  {strings.Replace(withoutTarget, "faults: standard", "", 1), WorldProcess},
		"a project":       {inProject, WorldDocker},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := Parse("s.yaml", []byte(test.source), nil)
			if err != nil {
				t.Fatal(err)
			}
			if s.Worlds[0] != test.world {
				t.Errorf("the worlds are %v", s.Worlds)
			}
			expanded, err := Expand(s, 1)
			if err != nil {
				t.Fatal(err)
			}
			p, err := ParsePlan(expanded.Canonical())
			if err != nil {
				t.Fatal(err)
			}
			if slices.ContainsFunc(Cast(p), func(p Process) bool { return p.Role == faults.Broker || p.Role == faults.Consumer }) {
				t.Errorf("the processes are %v", Cast(p))
			}
			if text := p.Timetable(); strings.Contains(text, "broker") {
				t.Errorf("the timetable names a broker:\n%s", text)
			}
		})
	}
}

func TestMistakesWithoutATarget(t *testing.T) {
	for _, test := range []struct{ old, replacement, want string }{
		{"none", "nothing", "a mapping of keys, or none"},
		{"send: {command: [sender]}", "", "add an application with the key send"},
		{"[worker]", `[worker, "{url}"]`, "application.command has {url}, which belongs to a broker"},
		{"[sender]", `[sender, "{address}"]`, "application.send has {address}"},
		{"{command: [list]}", "{topic: out}", "application.effects.topic needs a broker"},
		{"faults: standard", "workload: {topic: jobs}", "workload.topic describes a broker"},
		{"standard", "[{kind: kill, target: broker, for: 1s}]", "allowed: producer, application"},
	} {
		_, err := Parse("s.yaml", []byte(strings.Replace(withoutTarget, test.old, test.replacement, 1)), nil)
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("with %q: got %v, want %q", test.replacement, err, test.want)
		}
	}
}
