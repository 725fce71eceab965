package scenarios

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/history"
	"pestle/services"
)

const withTwoEffects = `name: shop
target: {kind: rabbitmq, nodes: 1}
workload: {topic: orders}
application:
  command: [./shop]
  queue: shop
  effects:
    - {name: row, command: [./list], guarantee: exactly-once}
    - {name: event, topic: bills, queue: billed}
faults: standard
`

func planWithTwoEffects(t *testing.T, settings ...string) Plan {
	t.Helper()
	s, err := Parse("/a/app.yaml", []byte(withTwoEffects), settings)
	if err != nil {
		t.Fatal(err)
	}
	p, err := ParsePlan(expand(t, s, 1).Canonical())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestAStoredPlanKeepsAListOfEffects(t *testing.T) {
	p := planWithTwoEffects(t)
	want := []services.Effect{
		{Name: "row", List: []string{"./list"}, Guarantee: history.EffectsExactlyOnce},
		{Name: "event", Output: "bills", Guarantee: history.EffectsAtLeastOnce},
	}
	if diff := cmp.Diff(want, p.Service().Effects()); diff != "" {
		t.Error(diff)
	}
	if got := p.Target.NamesOf("bills").Queue; got != "billed" {
		t.Errorf("the events are read from the queue %q", got)
	}
	if !p.Service().RepeatsCount() {
		t.Error("repeats do not count, although one effect is exactly-once")
	}
}

func TestAnEffectHasTheApplicationsGuaranteeByDefault(t *testing.T) {
	p := planWithTwoEffects(t, "application.guarantee=once-per-copy")
	if got := p.Service().Effects()[1].Guarantee; got != history.EffectsOncePerCopy {
		t.Errorf("the guarantee is %s", got)
	}
}

func TestOneMappingAddsNoListToThePlan(t *testing.T) {
	if stored := applicationPlan(t, "/a/app.yaml").Canonical(); bytes.Contains(stored, []byte(`"effects"`)) {
		t.Errorf("the plan has changed: %s", stored)
	}
}

func TestMistakesInAListOfEffects(t *testing.T) {
	for setting, want := range map[string]string{
		"application.effects=[]":                             "application.effects is an empty list; add an item",
		"application.effects=rows":                           "a mapping of keys, or a list of such mappings",
		"application.effects.1={topic: bills}":               `key "name" is missing in application.effects.1; write`,
		"application.effects.1.name=row":                     "application.effects.1.name is row, which is the name of an earlier effect; give",
		"application.effects.1={name: event}":                "application.effects.1 must have exactly one of the keys",
		"application.effects.0={name: row, topic: bills}":    "application.effects.1.topic is also the topic of the effect row",
		"application.effects.event.topic=orders":             "application.effects.1.topic is \"orders\"; it must be a topic other than",
		"application.effects.event.queue=shop":               "application.effects.1.queue is also application.queue",
		"application.effects.row.queue=rows":                 "applies only with application.effects.0.topic",
		"application.effects.event.subject=a":                "application.effects.1.subject does not apply to rabbitmq",
		"application.effects.row.service=db":                 "has no Compose project",
		"application.effects.1={name: mail, calls: MAIL *}":  "application.effects.1.calls needs a Compose project",
		"application.dead_letters.topic=bills":               "application.dead_letters.topic is \"bills\"",
		"application.effects={name: row, command: [./list]}": `unknown key "name" in application.effects`,
	} {
		if _, err := Parse("app.yaml", []byte(withTwoEffects), []string{setting}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v; want an error with %q", setting, err, want)
		}
	}
}

func TestEachEffectOfAProjectIsListedInItsService(t *testing.T) {
	p, err := projectPlan("stack.yaml", `application.effects=[{name: mail, calls: "MAIL *", guarantee: at-least-once},
		{name: row, service: db, command: [list], guarantee: exactly-once}, {name: key, service: cache, command: [list]}]`)
	if err != nil {
		t.Fatal(err)
	}
	a := p.Workload.Application
	if a.ListIn != "db" {
		t.Errorf("application.prepare runs in %q", a.ListIn)
	}
	if !slices.ContainsFunc(a.Processes, func(s services.Service) bool { return s.Store && s.Compose == "cache" }) {
		t.Errorf("the service of the last effect is no store: %+v", a.Processes)
	}
}

func TestMailInAListMustBeAllowedToRepeat(t *testing.T) {
	_, err := projectPlan("stack.yaml", "application.guarantee=exactly-once", `application.effects=[{name: mail, calls: "MAIL *"}]`)
	if err == nil || !strings.Contains(err.Error(), "give this effect the guarantee at-least-once") {
		t.Errorf("got the error %v", err)
	}
}
