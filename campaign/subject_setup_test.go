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
