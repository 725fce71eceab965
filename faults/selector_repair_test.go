package faults

import "testing"

func TestARepairKeepsItsRolesWhileNoLeaderIsNamed(t *testing.T) {
	c := Cluster{Brokers: []string{"broker-1", "broker-2", "broker-3"}, Stale: "broker-1", Latest: "broker-3"}
	for role, want := range map[string]string{Source: "broker-3", Third: "broker-2"} {
		if got, _ := c.find(role); got != want {
			t.Errorf("%s is %s, want %s", role, got, want)
		}
	}
}
