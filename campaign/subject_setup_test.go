package campaign

import (
	"testing"

	"pestle/scenarios"
)

func TestASubjectTellsSetupsApart(t *testing.T) {
	const scenario = "name: orders\ntarget: {kind: pestle}\nfaults: []\napplication: {command: [serve], effects: {command: [list]}}\n"
	setupWith := func(settings ...string) string {
		s, err := scenarios.Parse("orders.yaml", []byte(scenario), settings)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := scenarios.Expand(s.In(WorldProcess), 1)
		if err != nil {
			t.Fatal(err)
		}
		return SubjectOf(plan, WorldProcess).Setup
	}
	for setting, isSame := range map[string]bool{
		"faults=[{kind: kill, target: broker, for: 1s}]": true, "workload.producers.rate=7/s": true,
		"application.env.MODE=fast": false, "application.command=[serve, fast]": false, "target.flags=[--max-msg-size=4096]": false,
	} {
		if got := setupWith(setting) == setupWith(); got != isSame {
			t.Errorf("with %s, the setup is the same: %t", setting, got)
		}
	}
}
