package kafka

import (
	"strings"
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

// A node with the controller role is a quorum voter and has a controller listener.
func TestRoles(t *testing.T) {
	at := systems.Site{Nodes: []systems.Node{{Name: "broker-1", Number: 1, Endpoints: systems.Endpoints{TCP: "127.0.0.1:4150", Peer: "127.0.0.1:4152"}}}}
	for controller, want := range map[string][]string{
		"brokers": {"process.roles=broker,controller\n", "quorum.voters=1@127.0.0.1:4152\n", "\nlisteners=PLAINTEXT://127.0.0.1:4150,CONTROLLER://127.0.0.1:4152\n"},
		"apart":   {"process.roles=broker\n", "quorum.voters=100@127.0.0.1:4155\n", "\nlisteners=PLAINTEXT://127.0.0.1:4150\n"},
	} {
		s := New(target.Target{Kind: "kafka", Settings: map[string]string{"controller": controller}}.Complete())
		got := s.properties(at.Nodes[0], at)
		for _, n := range s.controllers(at) {
			got += s.properties(n, at)
			want = append(want, "process.roles=controller\n", "\nlisteners=CONTROLLER://127.0.0.1:4155\n")
		}
		for _, line := range want {
			if !strings.Contains(got, line) {
				t.Errorf("controller %s: no %q in\n%s", controller, line, got)
			}
		}
	}
}
