package stack

import (
	"fmt"
	"testing"

	"pestle/scenarios"
)

func TestOnlyAServiceThatIsNotRunningGetsAContainerForItsCommand(t *testing.T) {
	m := rewritten(t, t.TempDir(), `"environment": {"DB": "queue"}`)
	for i, u := range m.Units {
		m.Units[i].Late = u.Service == "app"
	}
	m.Source.Prepare = []scenarios.ServiceCommand{{Service: "queue", Command: []string{"seed"}}, {Service: "app", Command: []string{"migrate", "up"}}}
	m.addPreparations()
	if got := m.Prepare[0].Container; got != "" {
		t.Errorf("the running service got the container %s", got)
	}
	further := m.services[m.Prepare[1].Container].(object)
	for key, want := range map[string]string{
		"entrypoint": "[migrate]", "command": "[up]", "environment": "map[DB:queue]", "network_mode": "service:service-app" + PodSuffix,
	} {
		if got := fmt.Sprint(further[key]); got != want {
			t.Errorf("%s is %s, want %s", key, got, want)
		}
	}
}
