package kafka

import (
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

// membersOnly is a cluster of which a test needs only the members.
type membersOnly struct {
	systems.Cluster
	nodes []systems.Node
}

func (c membersOnly) Members() []systems.Node { return c.nodes }

// A separate controller is not upgraded, and would refuse the levels that the brokers support.
func TestNoFeatureIsRaisedWithASeparateController(t *testing.T) {
	s := New(target.Target{Kind: "kafka", Settings: map[string]string{"controller": "apart"}}.Complete())
	n := systems.Node{Name: "broker-1"} // it has no address, so any request fails
	s.UseCluster(membersOnly{nodes: []systems.Node{n}})
	change := systems.Change{Kind: target.Finalize}
	if err := s.RequestChange(t.Context(), n, change); err != nil || !s.ChangeComplete(t.Context(), nil, change) {
		t.Errorf("finalizing did not complete at once; error %v", err)
	}
}
