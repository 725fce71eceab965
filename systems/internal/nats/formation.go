package nats

import (
	"context"

	"pestle/systems"
	"pestle/systems/internal/web"
)

// ViewCluster implements systems.ClusterViewer. Only the monitoring port tells the leader.
func (System) ViewCluster(ctx context.Context, n systems.Node) string {
	var status struct {
		Meta *raftGroup `json:"meta_cluster"`
	}
	switch {
	case n.Call == "" || web.Get(ctx, web.Anonymous(n), "/jsz", nil, &status) != nil:
		return ""
	case status.Meta == nil:
		return "has no JetStream cluster at " + n.TCP
	case status.Meta.Leader == "":
		return "knows no leader of JetStream"
	}
	return "has the JetStream leader " + status.Meta.Leader
}
