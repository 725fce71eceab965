package server

import (
	"slices"
	"testing"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

// The core cannot import package brokerapi, so both have these texts. The tests of /healthz
// cover brokerapi.HealthOK.
func TestAPIKnowsTheTextsOfTheCore(t *testing.T) {
	core := []string{step.Leader.String(), step.Healthy.String(), step.Degraded.String()}
	if api := []string{brokerapi.RoleLeader, brokerapi.StateHealthy, brokerapi.StateDegraded}; !slices.Equal(api, core) {
		t.Errorf("package brokerapi has %q, but the core has %q", api, core)
	}
	status := ClusterStatus{Health: cluster.ConflictText + "x", Groups: []GroupStatus{{State: step.Electing.String()}}}
	if got := status.Troubles(); !slices.Equal(got, []string{status.Health}) {
		t.Errorf("got %q, want only the conflict", got)
	}
}
