package testcluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	tcnetwork "github.com/testcontainers/testcontainers-go/network"

	"pestle/faults/agent"
)

// The broker's ports inside a node.
const (
	tcpPort  = "4150"
	httpPort = "4151"
	peerPort = "4160"
)

// startAgent starts the container that owns the node's network namespace, and learns the
// node's addresses.
func (n *Node) startAgent(ctx context.Context, image string) (err error) {
	c := n.cluster
	ports := network.PortMap{}
	for _, port := range []string{tcpPort, httpPort} {
		ports[network.MustParsePort(port)] = []network.PortBinding{{HostIP: c.engine.publishAt()}}
	}
	n.pod, err = n.createContainer(ctx, image, agentRole,
		testcontainers.WithCmd("agent", "--subnet="+c.network.subnet.String(), "--gateway="+c.network.gateway.String()),
		testcontainers.WithExposedPorts(tcpPort, httpPort),
		tcnetwork.WithNetwork([]string{n.NetworkHost()}, c.network.DockerNetwork),
		testcontainers.WithConfigModifier(func(config *container.Config) {
			config.User, config.Hostname = "0:0", n.NetworkHost()
			config.OpenStdin, config.StdinOnce, config.AttachStdin = true, true, true
		}),
		testcontainers.WithHostConfigModifier(func(host *container.HostConfig) {
			host.CapAdd, host.PortBindings = []string{"NET_ADMIN", "NET_RAW"}, ports
		}))
	if err == nil {
		err = n.attachAndStart(ctx)
	}
	if err == nil {
		err = n.readAddresses(ctx)
	}
	if err != nil {
		return fmt.Errorf("start the network agent of %s: %w", n, err)
	}
	return nil
}

// attachAndStart connects to the agent's standard streams, starts it and waits until it is
// ready.
func (n *Node) attachAndStart(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, n.cluster.settings.timeout)
	defer cancel()
	stream, err := n.cluster.engine.api.ContainerAttach(ctx, n.pod.ID, client.ContainerAttachOptions{Stream: true, Stdin: true, Stdout: true, Stderr: true})
	if err != nil {
		return err
	}
	n.stream = stream.Conn
	answers, w := io.Pipe()
	go func() {
		var stderr strings.Builder
		_, err := stdcopy.StdCopy(w, &stderr, stream.Reader)
		if stderr.Len() > 0 {
			err = errors.New(strings.TrimSpace(stderr.String()))
		}
		w.CloseWithError(err)
	}()
	n.agent = agent.NewClient(struct {
		io.Reader
		io.Writer
	}{answers, stream.Conn}, nil)
	if err := n.pod.Start(ctx); err != nil {
		return fmt.Errorf("%w; the image must have the pestle program at %s", err, programPath)
	}
	_, err = n.agent.Report(ctx)
	return err
}

// readAddresses waits until the engine shows the node's published ports, which some engines
// do shortly after the container's start.
func (n *Node) readAddresses(ctx context.Context) error {
	c := n.cluster
	return c.poll(ctx, func(ctx context.Context) error {
		seen, err := n.pod.Inspect(ctx)
		if err != nil {
			return final{err}
		}
		published := seen.NetworkSettings.Ports
		tcp, http := published[network.MustParsePort(tcpPort)], published[network.MustParsePort(httpPort)]
		endpoint := seen.NetworkSettings.Networks[c.network.Name]
		if len(tcp) == 0 || len(http) == 0 || endpoint == nil {
			return errors.New("the Docker engine has not published the node's ports")
		}
		n.ip, n.tcpPort, n.httpPort = endpoint.IPAddress, tcp[0].HostPort, http[0].HostPort
		return nil
	})
}

// startBroker creates the broker's container in the agent's namespaces, and starts it.
func (n *Node) startBroker(ctx context.Context, image string) (err error) {
	opts := []testcontainers.ContainerCustomizer{
		testcontainers.WithCmd(n.brokerArguments()...),
		// Releases without discovery ignore these variables, but would refuse the flags.
		testcontainers.WithEnv(map[string]string{"PESTLE_BROADCAST_TCP_PORT": n.tcpPort, "PESTLE_BROADCAST_HTTP_PORT": n.httpPort}),
	}
	if n.cluster.tls != nil {
		opts = append(opts, n.cluster.tls.containerOptions()...)
	}
	opts = append(opts, testcontainers.WithCmdArgs(n.cluster.settings.flags...))
	opts = append(opts, n.cluster.settings.container...)
	n.broker, err = n.createContainer(ctx, image, brokerRole, append(opts,
		testcontainers.WithHostConfigModifier(func(host *container.HostConfig) {
			host.NetworkMode = container.NetworkMode("container:" + n.pod.ID)
			// The kernel kills the broker when the agent, the first process of this
			// namespace, exits. So no broker outlives a test process that is killed.
			host.PidMode = container.PidMode("container:" + n.pod.ID)
		}))...)
	if err != nil {
		return fmt.Errorf("create the container of %s: %w", n, err)
	}
	return n.Start(ctx)
}

func (n *Node) brokerArguments() []string {
	c := n.cluster
	args := []string{
		"broker", "--data-path=" + dataPath, "--node-id=" + strconv.Itoa(n.id),
		"--tcp-address=0.0.0.0:4150", "--http-address=0.0.0.0:4151", "--broadcast-address=" + c.engine.host,
	}
	if len(c.nodes) > 1 {
		members := c.addresses(func(m *Node) string { return fmt.Sprintf("%d=%s", m.id, net.JoinHostPort(m.ip.String(), peerPort)) })
		args = append(args, "--cluster="+strings.Join(members, ","))
	}
	return args
}

// createContainer creates one of the node's two containers, without starting it.
func (n *Node) createContainer(ctx context.Context, image, role string, opts ...testcontainers.ContainerCustomizer) (*testcontainers.DockerContainer, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	labels := n.cluster.labels()
	labels[roleLabel] = role
	return testcontainers.Run(ctx, image, append([]testcontainers.ContainerCustomizer{
		testcontainers.WithEntrypoint(programPath),
		testcontainers.WithLabels(labels),
		testcontainers.WithName(fmt.Sprintf("pestle-test-%s-%s-%d", n.cluster.id, role, n.id)),
		testcontainers.WithLogger(discard{}),
		testcontainers.WithHostConfigModifier(func(host *container.HostConfig) {
			host.CapDrop, host.SecurityOpt = []string{"ALL"}, []string{"no-new-privileges"}
		}),
		testcontainers.WithNoStart(),
	}, opts...)...)
}

// discard drops the progress lines of Testcontainers, which would be some fifty for each
// cluster.
type discard struct{}

func (discard) Printf(string, ...any) {}
