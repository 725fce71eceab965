package driver

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"

	"pestle/scenarios"
	"pestle/systems"
)

// cluster implements systems.Cluster. The main loop updates it.
type cluster struct {
	site     systems.Site
	workload scenarios.Workload
	project  Project // nil unless the brokers are services of a project

	mu       sync.Mutex
	releases map[string]string // the version with which each node was last started
	retired  []systems.Node    // the nodes that have left the cluster
}

// shareCluster creates the description of the run's cluster, and gives it to the system.
func (l *runner) shareCluster() {
	l.cluster.site = systems.Site{Dir: l.Dir, Nodes: l.nodes, Discovery: l.Plan.Workload.Discovery}
	l.cluster.workload = l.Plan.Workload
	l.cluster.project, _ = l.Host.(Project)
	if host, ok := l.Host.(Upgrader); ok {
		l.cluster.site.Program = host.OwnProgram()
	}
	if aware, ok := l.system.(systems.ClusterAware); ok {
		aware.UseCluster(&l.cluster)
	}
}

// retire records that a node has left the cluster for good.
func (l *runner) retire(n systems.Node) {
	l.replaced = append(l.replaced, n)
	l.cluster.mu.Lock()
	defer l.cluster.mu.Unlock()
	l.cluster.retired = append(l.cluster.retired, n)
}

// started records that a node is being started with a release.
func (c *cluster) started(node, release string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.releases == nil {
		c.releases = map[string]string{}
	}
	c.releases[node] = release
}

// Exec runs a command in the container of a node.
func (c *cluster) Exec(ctx context.Context, n systems.Node, command systems.Command, output io.Writer) error {
	if c.project == nil {
		return fmt.Errorf("%w: %s has no container", systems.ErrUnsupported, n.Name)
	}
	return c.project.Exec(ctx, n.Name, command, output, output)
}

// Site implements systems.Cluster.
func (c *cluster) Site() systems.Site { return c.site }

// Members implements systems.Cluster.
func (c *cluster) Members() []systems.Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.site.Nodes), func(n systems.Node) bool {
		_, started := c.releases[n.Name]
		return !started || slices.Contains(c.retired, n)
	})
}

// Release implements systems.Cluster.
func (c *cluster) Release(n systems.Node) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.releases[n.Name]
}

// Workload implements systems.Cluster.
func (c *cluster) Workload() (topic string, channels []string) {
	return c.workload.Topic, c.workload.Channels()
}
