package systems

import "context"

// ClusterViewer is a System whose nodes can say which cluster they belong to. A run starts only once
// its nodes agree, and a setup error quotes their views.
type ClusterViewer interface {
	// ViewCluster returns a phrase that follows the node's name, such as "has the members a, b". It is
	// the same on all nodes of one settled cluster, and on no others. It is "" if the node does not tell.
	ViewCluster(ctx context.Context, n Node) string
}
