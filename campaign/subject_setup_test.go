package campaign

import (
	"testing"

	"pestle/reports/subject"
	"pestle/scenarios"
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
