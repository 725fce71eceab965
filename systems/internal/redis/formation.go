package redis

import (
	"context"

	"pestle/systems"
)

// ViewCluster implements systems.ClusterViewer. A replica takes the replication id of its primary.
func (System) ViewCluster(ctx context.Context, n systems.Node) string {
	var role map[string]string
	err := withConn(ctx, n, func(c *conn) (err error) {
		role, err = roleOf(ctx, c)
		return err
	})
	switch {
	case err != nil || role["master_replid"] == "":
		return ""
	case role["role"] != primary && role["master_link_status"] != "up":
		return "has no link to its primary " + role["master_host"]
	}
	return "has the replication id " + role["master_replid"]
}
