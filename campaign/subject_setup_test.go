package campaign

import (
	"reflect"
	"testing"

	"pestle/reports/subject"
	"pestle/scenarios"
	"pestle/systems/target"
)

func TestASubjectTellsSetupsApart(t *testing.T) {
	const scenario = "name: orders\ntarget: {kind: pestle}\nfaults: []\napplication: {command: [serve], effects: {command: [list]}}\n"
	subjectWith := func(settings ...string) subject.Subject {
		s, err := scenarios.Parse("orders.yaml", []byte(scenario), settings)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := scenarios.Expand(s.In(WorldProcess), 1)
		if err != nil {
			t.Fatal(err)
		}
		return SubjectOf(plan, WorldProcess)
	}
	for setting, isSame := range map[string]bool{
		"faults=[{kind: kill, target: broker, for: 1s}]": true, "workload.producers.rate=7/s": true,
		"application.env.MODE=fast": false, "application.command=[serve, fast]": false, "target.flags=[--max-msg-size=4096]": false,
		"target.tls=on": false,
	} {
		if got := subjectWith().HasSettingsOf(subjectWith(setting)); got != isSame {
			t.Errorf("with %s, the setup is the same: %t", setting, got)
		}
	}
}

func TestDrawnThresholdsMakeNoOtherConfiguration(t *testing.T) {
	configuration := func(seed uint64, settings ...string) string {
		s, err := scenarios.Parse("orders.yaml", []byte("name: orders\ntarget: {kind: kafka, nodes: 3}\nfaults: hazards\n"), settings)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := scenarios.Expand(s.In(WorldProcess), seed)
		if err != nil {
			t.Fatal(err)
		}
		return SubjectOf(plan, WorldProcess).Configuration()
	}
	if odd, even := configuration(1), configuration(2); odd != even {
		t.Errorf("seed 1 tests %q, and seed 2 tests %q", odd, even)
	}
	if stated := configuration(2, "target.settings.thresholds=low"); stated == configuration(2) {
		t.Errorf("the configuration %q lacks the scenario's own thresholds", stated)
	}
}

func TestEachFieldOfATargetIsPartOfTheConfigurationOrHasAReason(t *testing.T) {
	type T = scenarios.Target
	changes := map[string]func(*T){
		"Kind":          func(t *T) { t.Kind = "nats" },
		"Version":       func(t *T) { t.Version = "2" },
		"Nodes":         func(t *T) { t.Nodes = 3 },
		"Durability":    func(t *T) { t.Durability = "memory" },
		"Settings":      func(t *T) { t.Settings = map[string]string{"acks": "1"} },
		"Running":       func(t *T) { t.Running = []target.Node{{Service: "cache", Address: "queue:1"}} },
		"Flags":         func(t *T) { t.Flags = []string{"--fast"} },
		"Image":         func(t *T) { t.Image = "shop/redis" },
		"Config":        func(t *T) { t.Config = &target.Config{Path: "/redis.conf"} },
		"Auth":          func(t *T) { t.Auth = &target.Auth{VHost: "shop"} },
		"ExistingTopic": func(t *T) { t.ExistingTopic = "orders" },
		"Description":   func(t *T) { t.Description = &target.Description{Start: []string{"serve"}} },
		"Disk":          func(t *T) { t.Disk = target.DiskLying },
		"Plant":         func(t *T) { t.Plant = "bug" },
		"TLS":           func(t *T) { t.TLS = true },
		"Program":       func(t *T) { t.Program = "/old/pestle" },
	}
	const derived = "it follows from the application or the brokers"
	reasons := map[string]string{
		"Level": "a campaign adds the level that its scenario names", "Knobs": "Pestle draws these sizes to reach rare code",
		"ThresholdsDrawn": "it says where a setting comes from",
		"Project":         derived, "Twin": derived, "Names": derived, "Undeclared": derived, "Adopted": derived, "Redeclared": derived,
	}
	for field := range reflect.TypeFor[T]().Fields() {
		change := changes[field.Name]
		if change == nil {
			if reasons[field.Name] == "" {
				t.Errorf("decide whether Target.%s belongs to a configuration", field.Name)
			}
			continue
		}
		base := T{Kind: "redis", Version: "1", Running: []target.Node{{Service: "queue", Address: "queue:1"}}}
		if field.Name == "Version" || field.Name == "Nodes" || field.Name == "Program" {
			base.Running = nil
		}
		changed := base
		change(&changed)
		a, b := SubjectOf(scenarios.Plan{Target: base}, WorldProcess), SubjectOf(scenarios.Plan{Target: changed}, WorldProcess)
		if a.HasProgramsOf(b) && a.HasSettingsOf(b) {
			t.Errorf("a run counts for a target with another %s", field.Name)
		}
	}
}
