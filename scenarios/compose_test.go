package scenarios

import (
	"slices"
	"strings"
	"testing"
)

const projectScenario = `
name: shop
compose: {files: [compose.yaml]}
target: {kind: kafka, running: [{service: queue_1, address: "queue:9092"}]}
workload: {topic: orders}
application:
  service: [consumer, Web.API-2]
  group: billing
  effects: {service: db, command: [psql]}
faults: standard
`

func projectPlan(file string, settings ...string) (Plan, error) {
	s, err := Parse(file, []byte(projectScenario), settings)
	if err != nil {
		return Plan{}, err
	}
	p, err := Expand(s, 1)
	if err != nil {
		return p, err
	}
	if p, err = ParsePlan(p.Canonical()); err != nil {
		return p, err
	}
	return p, p.RunsIn(s.Worlds[0])
}

func TestAnyServiceIsATargetByItsName(t *testing.T) {
	for word, want := range map[string]string{
		"queue_1": "queue_1", "broker": "queue_1", "consumer": "consumer", "Web.API-2": "Web.API-2", "db": "db",
		"zookeeper": "zookeeper", "service:producer": "producer", "producer": "",
	} {
		p, err := projectPlan("stack.yaml", `faults=[{kind: kill, for: 1s, target: "`+word+`"}]`)
		if err != nil {
			t.Errorf("%s: %v", word, err)
			continue
		}
		cast := Cast(p)
		if got := p.ServiceOf(cast[slices.IndexFunc(cast, func(each Process) bool { return each.Name == p.Faults[0].Target })]); got != want {
			t.Errorf("a fault on %s hits the service %q, want %q", word, got, want)
		}
	}
}

func TestAProjectsPlan(t *testing.T) {
	p, err := projectPlan("/a/stack.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if !p.Target.Redeclared {
		t.Error("the parsed plan does not say that the application may declare the queues")
	}
	if moved, _ := projectPlan("/b/stack.yaml"); moved.Hash() != p.Hash() {
		t.Error("the hash depends on the directory")
	}
	if topic := p.Apart("x").Workload.Topic; topic != "orders" {
		t.Errorf("the topic is %s, which the services do not read", topic)
	}
	if allowed, _ := projectPlan("stack.yaml", "compose.allow=power-loss"); len(p.Omissions) != len(allowed.Omissions)+1 {
		t.Errorf("the omissions are %v without a power loss, and %v with one", p.Omissions, allowed.Omissions)
	}
}

func TestMistakesInAProjectsScenario(t *testing.T) {
	for setting, want := range map[string]string{
		"faults=[{kind: power-loss, target: db, for: 1s}]":     "add power-loss to compose.allow",
		"faults=[{kind: disk-full, target: queue_1, for: 1s}]": "only in the test of a broker",
		"application.command=[./app]":                          "application.service",
		"application.service=queue_1":                          "already has a role",
		"application.instances=2":                              "application.processes",
		"target.running.0.kill=[kill]":                         "controls the services",
		"compose.binds={data: keep}":                           "copy or empty",
		"compose.data={db: data}":                              "absolute path",
		"compose.files=[]":                                     "list the Compose files",
		"worlds=[process]":                                     "use --world docker",
	} {
		if _, err := projectPlan("stack.yaml", setting); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", setting, err, want)
		}
	}
}

func TestAProjectsBrokersGetTimeToRestart(t *testing.T) {
	for setting, want := range map[string]int64{
		"faults=standard":                     40 * second,
		"faults=[]":                           40 * second,
		"phases.quiet={every: 40s, for: 30s}": 20 * second,
		"phases.recovery=5s":                  5 * second,
	} {
		if p, err := projectPlan("stack.yaml", setting); err != nil || p.Phases.Recovery != want {
			t.Errorf("%s: the recovery time is %d, want %d (error: %v)", setting, p.Phases.Recovery, want, err)
		}
	}
}
