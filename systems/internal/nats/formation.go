package nats

import (
	"context"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
	"pestle/systems/internal/web"
)

// ViewCluster implements systems.ClusterViewer.
func (s System) ViewCluster(ctx context.Context, n systems.Node) string {
	if !s.ServesHTTP() {
		return viewAsClient(ctx, n)
	}
	var status struct {
		Meta *raftGroup `json:"meta_cluster"`
	}
	switch {
	case web.Get(ctx, web.Anonymous(n), "/jsz", nil, &status) != nil:
		return ""
	case status.Meta == nil:
		return "has no JetStream cluster at " + n.TCP
	case status.Meta.Leader == "":
		return "knows no leader of JetStream"
	}
	return "has the JetStream leader " + status.Meta.Leader
}

// viewAsClient tells only whether a server is in any cluster. One JetStream may span several.
func viewAsClient(ctx context.Context, n systems.Node) (view string) {
	_ = withJetStream(ctx, n, func(_ context.Context, js jetstream.JetStream) error { // after an error, the view is unknown
		view = "is in a cluster"
		if js.Conn().ConnectedClusterName() == "" {
			view = "is in no cluster at " + n.TCP
		}
		return nil
	})
	return view
}
