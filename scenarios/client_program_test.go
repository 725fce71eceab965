package scenarios

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func withClient(client string) []byte {
	return []byte("name: own\nworkload:\n  client: " + client + "\n")
}

func TestClientProgramIsInThePlan(t *testing.T) {
	source := withClient(`{command: [python3, client.py, 5], env: {A: 1}, settings: {retry: yes}, start_within: 90s}`)
	source = append(source, "\nfaults: []\n"...)
	s, err := Parse("/a/s.yaml", source, []string{"workload.client.env.B=x"})
	if err != nil {
		t.Fatal(err)
	}
	plan := expand(t, s, 1)
	want := &ClientProgram{
		Command: []string{"python3", "client.py", "5"}, Dir: "/a", StartWithin: 90 * second,
		Env: map[string]string{"A": "1", "B": "x"}, Settings: map[string]string{"retry": "yes"},
	}
	stored, err := ParsePlan(plan.Canonical())
	if err != nil || !reflect.DeepEqual(stored.Workload.Program, want) {
		t.Fatalf("the stored plan has %+v, %v; want %+v", stored.Workload.Program, err, want)
	}
	if !slices.Equal(s.Worlds, []string{WorldProcess}) {
		t.Errorf("worlds %v, want only process", s.Worlds)
	}
	for _, world := range []string{WorldSim, WorldDocker} {
		for _, err := range []error{s.RunsIn(world), plan.RunsIn(world)} {
			if err == nil || !strings.Contains(err.Error(), "your client program; use --world process") {
				t.Errorf("%s: %v", world, err)
			}
		}
	}
	moved, _ := Parse("/b/s.yaml", source, []string{"workload.client.env.B=x"})
	other, _ := Parse("/a/s.yaml", source, nil)
	if expand(t, moved, 1).Hash() != plan.Hash() || expand(t, other, 1).Hash() == plan.Hash() || plan.Workload.Program.Dir != "/a" {
		t.Error("the hash must cover the program, but not its directory")
	}
}

func TestClientProgramMistakes(t *testing.T) {
	for client, want := range map[string]string{
		`{}`:                                   `key "command" is missing in workload.client`,
		`{comand: [a]}`:                        `did you mean "command"`,
		`{command: python3 client.py}`:         "write a list with a program and its arguments",
		`{command: []}`:                        "has 0 items",
		`[python3, client.py]`:                 "or a mapping with the key command",
		`command`:                              "or a mapping with the key command",
		`{command: [a], env: [A=1]}`:           "workload.client.env must be a mapping",
		`{command: [a], env: {A=B: 1}}`:        "a name cannot contain =",
		`{command: [a], settings: {a: [1]}}`:   "workload.client.settings.a must be a single value",
		"{command: [a]}\n  discovery: lookupd": "workload.discovery cannot be used with workload.client.command",
		"{command: [a]}\nworlds: [sim]":        "cannot run your client program",

		"{command: [a]}\nfeatures: {hang-ups: 50%}": "features.hang-ups cannot be used with workload.client command",
	} {
		if _, err := Parse("s.yaml", withClient(client), nil); err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "s.yaml:") {
			t.Errorf("%s: %v; want %q", client, err, want)
		}
	}
}

func TestStoredPlanNeedsAWholeClientProgram(t *testing.T) {
	s, _ := Parse("/a/s.yaml", withClient(`{command: [a]}`), nil)
	text := string(expand(t, s, 1).Canonical())
	for old, changed := range map[string]string{`"command":["a"]`: `"command":[]`, `"dir":"/a"`: `"dir":"a"`, `"client":"command",`: ""} {
		if _, err := ParsePlan([]byte(strings.Replace(text, old, changed, 1))); err == nil || !strings.Contains(err.Error(), "program") {
			t.Errorf("without %s: %v", old, err)
		}
	}
}

// Any system's general scenario accepts a program from the command line.
func TestClientProgramOnTheCommandLine(t *testing.T) {
	here, _ := os.Getwd()
	for _, system := range []string{"activemq", "beanstalkd-safe", "kafka", "nats", "nsq", "rabbitmq", "rabbitmq-stream-safe", "redis"} {
		s, err := Load(filepath.Join("targets", system), []string{"workload.client.command=[./client]"})
		if err != nil {
			t.Fatal(err)
		}
		plan := expand(t, s, 1)
		if err := plan.RunsIn(WorldProcess); err != nil || plan.Workload.Program.Dir != here {
			t.Errorf("%s: %v, in %s", system, err, plan.Workload.Program.Dir)
		}
	}
}

func TestFeaturesBeyondTheProtocolAreLeftOutWithANote(t *testing.T) {
	s, err := Parse("s.yaml", []byte("name: own\nfeatures: {hang-ups: 100%, batches: 100%}\n"), []string{"workload.client.command=[./client]"})
	if err != nil {
		t.Fatal(err)
	}
	plan := expand(t, s, 1)
	if !slices.Equal(plan.Omitted, []string{"features.hang-ups"}) || !slices.Equal(plan.Features, []string{"batches"}) {
		t.Errorf("the plan has %v and leaves out %v", plan.Features, plan.Omitted)
	}
	if notes := strings.Join(s.Notes(), "\n"); !strings.Contains(notes, "leave them out: features.hang-ups") {
		t.Errorf("the notes do not name the feature:\n%s", notes)
	}
}
