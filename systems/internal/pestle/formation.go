package pestle

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"pestle/systems"
	"pestle/systems/internal/web"
)

// ViewCluster implements systems.ClusterViewer.
func (System) ViewCluster(ctx context.Context, n systems.Node) string {
	status, err := web.Client(n).Cluster(ctx)
	if err != nil {
		return ""
	}
	if len(status.Members) < 2 { // every single node may have the same id, and no address
		return "is the only member, at " + n.TCP
	}
	var members []string
	for _, m := range status.Members {
		members = append(members, fmt.Sprintf("%d=%s", m.ID, m.Address))
	}
	slices.Sort(members)
	return "has the members " + strings.Join(members, ", ")
}
