package testcluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/testcontainers/testcontainers-go"

	"pestle/internal/direct"
)

// Cluster is a running group of brokers. Call Cleanup or Terminate to remove it.
type Cluster struct {
	id       string // value of the label on all of the cluster's objects
	settings settings
	engine   *engine
	network  clusterNetwork
	nodes    []*Node
	http     *http.Client
	tls      *certificate // nil without WithTLS

	terminating sync.Mutex
	terminated  bool // the containers and the network are gone

	mu      sync.Mutex
	cuts    []*Cut // the cuts that are not healed yet
	lastCut int    // the number of cuts so far
}

// Run starts a cluster from an image of Pestle, and returns when the cluster is healthy. If it
// fails, it removes what it has created, and its error has the end of each broker's log.
//
// A missing image is pulled only if its name has a slash, because Docker Hub has no official
// image of Pestle.
func Run(ctx context.Context, image string, opts ...testcontainers.ContainerCustomizer) (*Cluster, error) {
	return run(ctx, opts, func(c *Cluster) (string, error) { return image, c.engine.requireImage(ctx, image) })
}

// RunBinary is like Run, but needs no image and no registry. It builds an image from the
// pestle program, which Terminate removes again. program is a path, or a name to find on
// PATH. The program must be built for Linux and for the engine's architecture. If it is
// dynamically linked, the libraries that ldd lists are copied too. pestled is not enough.
// The build takes a few seconds for each cluster.
func RunBinary(ctx context.Context, program string, opts ...testcontainers.ContainerCustomizer) (*Cluster, error) {
	return run(ctx, opts, func(c *Cluster) (string, error) { return c.importImage(ctx, program) })
}

func run(ctx context.Context, opts []testcontainers.ContainerCustomizer, image func(*Cluster) (string, error)) (_ *Cluster, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("start a Pestle cluster: %w", err)
		}
	}()
	c := &Cluster{id: strings.ToLower(rand.Text()[:12])}
	if c.settings, err = newSettings(opts); err != nil {
		return nil, err
	}
	if c.engine, err = connect(ctx); err != nil {
		return nil, err
	}
	transport := direct.Transport(nil)
	transport.DisableKeepAlives = true // a fault may have broken an idle connection
	c.http = &http.Client{Transport: transport}
	c.engine.removeAbandoned(ctx)

	name, err := image(c)
	if err == nil {
		err = c.start(ctx, name)
	}
	if err != nil {
		if logs := c.logTails(ctx, startLogLines); logs != "" {
			err = fmt.Errorf("%w\n%s", err, logs)
		}
		return nil, errors.Join(err, c.Terminate(ctx))
	}
	return c, nil
}

func (c *Cluster) start(ctx context.Context, image string) error {
	for id := 1; id <= c.settings.nodes; id++ {
		c.nodes = append(c.nodes, &Node{cluster: c, id: id})
	}
	if c.settings.tls {
		if err := c.issueCertificate(); err != nil {
			return fmt.Errorf("create the TLS certificate: %w", err)
		}
	}
	if err := c.createNetwork(ctx); err != nil {
		return err
	}
	// The brokers' flags have the addresses of all agents. A new cluster forms only when all
	// of its nodes run, so they start together.
	if err := firstError(each(c.nodes, func(n *Node) error { return n.startAgent(ctx, image) })); err != nil {
		return err
	}
	if err := firstError(each(c.nodes, func(n *Node) error { return n.startBroker(ctx, image) })); err != nil {
		return err
	}
	if err := c.WaitHealthy(ctx); err != nil || len(c.settings.topics) == 0 {
		return err
	}
	for _, t := range c.settings.topics {
		if err := c.createTopic(ctx, t); err != nil {
			return err
		}
	}
	return c.WaitHealthy(ctx) // now every node knows the topics
}

func (c *Cluster) createTopic(ctx context.Context, t topic) error {
	for i, channel := range append([]string{""}, t.channels...) {
		path, query := "/topic/create", url.Values{"topic": {t.name}}
		if i > 0 {
			path, query["channel"] = "/channel/create", []string{channel}
		}
		if err := c.poll(ctx, func(ctx context.Context) error { return c.nodes[0].call(ctx, http.MethodPost, path, query, nil) }); err != nil {
			return fmt.Errorf("create the topic %q: %w", t.name, err)
		}
	}
	return nil
}

// Nodes returns the cluster's nodes, in the order of their IDs.
func (c *Cluster) Nodes() []*Node { return slices.Clone(c.nodes) }

// Node returns the node with the given ID. IDs start at 1. It panics if there is no such node.
func (c *Cluster) Node(id int) *Node {
	if id < 1 || id > len(c.nodes) {
		panic(fmt.Sprintf("testcluster: there is no node %d; the IDs are 1 to %d", id, len(c.nodes)))
	}
	return c.nodes[id-1]
}

// Addresses returns the host:port of every node for NSQ clients.
func (c *Cluster) Addresses() []string { return c.addresses((*Node).Address) }

// HTTPAddresses returns the host:port of every node's HTTP API.
func (c *Cluster) HTTPAddresses() []string { return c.addresses((*Node).HTTPAddress) }

// LookupdAddresses returns the addresses to give to a consumer in place of nsqlookupd's. They
// are the HTTP addresses, because every node answers nsqlookupd's queries.
func (c *Cluster) LookupdAddresses() []string { return c.HTTPAddresses() }

// NetworkName returns the name of the cluster's Docker network. A container that joins it
// reaches each node at Node.NetworkHost, and must be removed before the cluster.
func (c *Cluster) NetworkName() string { return c.network.Name }

func (c *Cluster) addresses(of func(*Node) string) []string {
	list := make([]string, len(c.nodes))
	for i, n := range c.nodes {
		list[i] = of(n)
	}
	return list
}

// each calls do for all nodes concurrently, and returns the errors in the same order.
func each(nodes []*Node, do func(*Node) error) []error {
	errs := make([]error, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { errs[i] = do(n) })
	}
	all.Wait()
	return errs
}

// firstError returns the first error that is not nil. It suits steps in which all nodes
// usually fail for the same reason.
func firstError(errs []error) error {
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return errs[i]
	}
	return nil
}
