package rabbitmq

import (
	"context"
	"slices"
	"strings"

	"pestle/systems"
)

// ViewCluster implements systems.ClusterViewer. Only the management API tells the members.
func (s *System) ViewCluster(ctx context.Context, n systems.Node) string {
	var members []struct {
		Name    string `json:"name"`
		Running bool   `json:"running"`
	}
	if n.Call == "" || getAPI(ctx, n, "/api/nodes", &members) != nil || len(members) == 0 {
		return ""
	}
	var names []string
	for _, m := range members {
		if !m.Running {
			m.Name += " (down)"
		}
		names = append(names, m.Name)
	}
	slices.Sort(names)
	return "has the members " + strings.Join(names, ", ")
}
