package scenarios

import (
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/internal/appnote"
)

const withApplication = `
name: app
application:
  command: [./service, "{addresses}"]
  env: {MODE: safe}
  instances: 2
  effects: {topic: out}
  guarantee: exactly-once
`

func applicationPlan(t *testing.T, file string, settings ...string) Plan {
	t.Helper()
	s, err := Parse(file, []byte(withApplication), settings)
	if err != nil {
		t.Fatal(err)
	}
	p, err := Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestPlanWithAnApplication(t *testing.T) {
	p, err := ParsePlan(applicationPlan(t, "/a/app.yaml").Canonical())
	if err != nil {
		t.Fatal(err)
	}
	if a := p.Workload.Application; a.Dir != "/a" || a.Env["MODE"] != "safe" || !slices.Contains(p.Workload.Channels(), "app") {
		t.Errorf("application %+v, channels %v", a, p.Workload.Channels())
	}
	if want := []string{checker.NoLostEffects, checker.NoRepeatedEffects, checker.NoPhantomEffects, checker.ApplicationProgress}; !slices.Equal(p.Properties, want) {
		t.Errorf("properties %v, want %v", p.Properties, want)
	}
	aimed := 0
	for _, f := range p.Faults {
		if f.Aim > 0 && strings.HasPrefix(f.Target, "application-") {
			aimed++
		}
	}
	if aimed == 0 {
		t.Error("no default fault is aimed at the application")
	}
	if p.Hash() != applicationPlan(t, "/b/app.yaml").Hash() {
		t.Error("the plan's hash depends on the scenario's directory")
	}
	if p.RunsIn(WorldSim) == nil || p.RunsIn(WorldDocker) == nil || p.RunsIn(WorldProcess) != nil {
		t.Error("the plan must run only with real processes on this machine")
	}
	if listed := applicationPlan(t, "/a/app.yaml", "properties=[drain]").Properties; !slices.Contains(listed, checker.NoLostEffects) {
		t.Errorf("a list of properties has replaced the application's: %v", listed)
	}
}

func TestAnEditedPlanCannotCutThePowerOfAnApplication(t *testing.T) {
	p := applicationPlan(t, "app.yaml", "faults=[{kind: power-loss, target: broker, for: 1s}]")
	p.Faults[0].Target, p.Faults[0].Away = "application-1", 0
	_, err := ParsePlan(p.Canonical())
	if err == nil || !strings.Contains(err.Error(), "the target is application-1, but "+whoLosesPower) {
		t.Errorf("got the error %v", err)
	}
}

func TestDeclaredBySaysWhoCreatesTheTopics(t *testing.T) {
	for who, adopted := range map[string]bool{"pestle": false, "service": true} {
		if got := applicationPlan(t, "app.yaml", "application.declared_by="+who).Target.Adopted; got != adopted {
			t.Errorf("with %s, the topics are adopted: %t", who, got)
		}
	}
}

func TestMistakesInAnApplication(t *testing.T) {
	for setting, want := range map[string]string{
		"application.effects.command=[ls]": "application.effects must have exactly one",
		"application.effects.topic=orders": "other than workload.topic",
		"application.channel=ordered":      "not in workload.channels",
		"application.input=no id":          "must be text that contains {id}",
		`application.input="{id}0"`:        "no digit next to it",
		"features.operators=50%":           "cannot be used with an application",
		"workload.consume=after-chaos":     "reads the topic throughout",
		"faults.0.target=application-3":    "application-2",
		"worlds=[sim]":                     "cannot start your application",
	} {
		if _, err := Parse("app.yaml", []byte(withApplication), []string{setting}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want an error with %q", setting, err, want)
		}
	}
}

func TestPromisesByClassOfFault(t *testing.T) {
	settings := []string{"application.guarantee=at-least-once", "application.promises.crash=[]", "application.promises.deployment=[no-loss, no-repeat, recovery]"}
	p, err := ParsePlan(applicationPlan(t, "/a/app.yaml", settings...).Canonical())
	if err != nil {
		t.Fatal(err)
	}
	for class, want := range map[appnote.Class]string{
		appnote.Crash: "", appnote.Deployment: "no-loss no-repeat recovery", appnote.Outage: "no-loss recovery", appnote.BadInput: "no-loss recovery",
	} {
		if got := strings.Join(p.Service().PromisesFor(class), " "); got != want {
			t.Errorf("%s promises %q, want %q", class, got, want)
		}
	}
	if !slices.Contains(p.Properties, checker.NoRepeatedEffects) {
		t.Errorf("repeats do not count: %v", p.Properties)
	}
	if len(p.Omissions) != 1 || p.Omissions[0].Switch != "--set 'application.promises.crash=[no-loss, recovery]'" {
		t.Errorf("the omissions are %+v", p.Omissions)
	}
}

func TestMistakesInPromisesAndDeadLetters(t *testing.T) {
	for setting, want := range map[string]string{
		"application.promises=[crash]":                       "must be a mapping",
		"application.promises.crashes=[]":                    "is no class of faults",
		"application.promises.crash=recovery":                "must be a list of promises",
		"application.promises.crash=[no-los]":                `unknown promise "no-los"`,
		"application.dead_letters={}":                        "exactly one of",
		"application.dead_letters={topic: a, command: [ls]}": "exactly one of",
		"application.dead_letters.topic=out":                 "a topic other than",
	} {
		if _, err := Parse("/a/app.yaml", []byte(withApplication), []string{setting}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", setting, err, want)
		}
	}
}

func TestProcessMayBeNamedConsumer(t *testing.T) {
	p := applicationPlan(t, "/a/app.yaml", "application.processes=[{name: consumer, command: [./worker]}]", "faults=[{kind: kill, target: consumer, for: 1s}]")
	if len(p.Faults) != 1 || p.Faults[0].Target != "application-consumer-1" {
		t.Errorf("the faults are %+v", p.Faults)
	}
}
