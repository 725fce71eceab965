package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/pkg/stdcopy"
	"github.com/docker/go-connections/nat"
	"github.com/hashicorp/yamux"

	"pestle/compose/internal/placement"
	"pestle/faults"
	"pestle/faults/agent"
	"pestle/faults/clock/vdso"
	"pestle/history/stream"
	"pestle/scenarios"
	"pestle/systems"
)

// pod is one process of the run together with its sidecar agent, which owns the network
// namespace and injects network faults.
type pod struct {
	scenarios.Process
	place     placement.Place
	address   netip.Addr   // the address that the run assigned, unless Compose created the pod
	addresses []netip.Addr // its addresses in all networks
	call      string       // host:port at which the harness reaches the broker's HTTP API

	disks map[string]int // the numbers of its disks that can lose power, by their paths in its container

	powerLoss atomic.Pointer[faults.Fault] // the power loss that its disks get once it has exited, or nil
	waking    sync.Mutex                   // keeps a kill and the next start from changing its disks' faults at once

	process      process
	pid          atomic.Int64        // the latest pid of its container on this machine, which may be out of date
	limits       container.Resources // the limits that the container has without faults
	throttled    uint64              // the container's count of throttled CPU periods before the cpu-slow fault
	activeFaults activeFaults
	clocks       vdso.Clocks       // clock faults of a third-party broker
	tmpfs        map[string]string // the options of its container's memory file systems, by path
	owner        string            // id of the agent's container, which owns the namespace; "" if there is none
	supervisor   *yamux.Session    // the session with the first process of that container; nil if that is the agent
	tenants      int               // the number of clients that share that container, or 0
	agent        *agent.Client
	unwatch      context.CancelFunc // lets the agent exit without failing the run
	report       agent.Answer       // the agent's report of the kernel's features
	stream       types.HijackedResponse
	log          *os.File // receives the agent's standard error
}

// makePod creates the containers of a pod and starts the agent. After an error, Close
// removes any containers already created.
func (o *runObjects) makePod(ctx context.Context, pod *pod, command systems.Command, mounts []mount.Mount) error {
	if pod.place != placement.Alone {
		return o.makeSupervisedPod(ctx, pod, command, mounts)
	}
	if err := o.startAgent(ctx, pod, nil); err != nil {
		return fmt.Errorf("start the network agent of %s: %w", pod.Name, err)
	}
	id, err := o.createContainer(ctx, pod, command, mounts)
	pod.process = process{engine: o.engine, name: pod.Name, id: id, log: o.logPath(pod.Name), secrets: o.secrets}
	return err
}

// makeSupervisedPod is makePod for a process that runs in the container of its agent.
func (o *runObjects) makeSupervisedPod(ctx context.Context, pod *pod, command systems.Command, mounts []mount.Mount) error {
	if err := o.startAgent(ctx, pod, mounts); err != nil {
		return fmt.Errorf("start the container of %s: %w", pod.Name, err)
	}
	pod.process = process{name: pod.Name, log: o.logPath(pod.Name), secrets: o.secrets, supervision: o.supervise(pod.supervisor, command)}
	return nil
}

// createContainer creates the container of a process that runs in Pestle's image.
func (o *runObjects) createContainer(ctx context.Context, pod *pod, command systems.Command, mounts []mount.Mount) (id string, err error) {
	made, err := o.engine.api.ContainerCreate(ctx, &container.Config{
		Image: o.image, Entrypoint: command.Args[:1], Cmd: command.Args[1:],
		Env: command.Env, User: o.user, WorkingDir: runPath, Labels: o.labels,
		OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
	}, o.hardened(container.HostConfig{
		NetworkMode: container.NetworkMode("container:" + pod.owner), Mounts: mounts, Tmpfs: pod.tmpfs,
	}), nil, nil, o.name(pod.Name))
	if err != nil {
		return "", fmt.Errorf("create the container of %s: %w", pod.Name, err)
	}
	return made.ID, nil
}

// startAgent creates and starts the container that owns a pod's network, and waits for the agent's report.
// The mounts are those of a supervised process.
func (o *runObjects) startAgent(ctx context.Context, pod *pod, mounts []mount.Mount) error {
	config := &container.Config{
		Image: o.image, Cmd: o.subnet.Command(), User: "0:0", Hostname: pod.Name, Labels: o.labels,
		OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
	}
	host := o.hardened(container.HostConfig{NetworkMode: container.NetworkMode(o.network), Mounts: mounts})
	host.LogConfig = container.LogConfig{Type: "none"} // its output is its answers
	host.CPUShares = o.engine.sharesFor(pod.tenants)
	name := o.name(pod.Name)
	if pod.place == placement.Alone {
		name += "-pod"
	} else {
		config.Cmd = supervisorCommand
	}
	if pod.place != placement.Shared {
		host.CapAdd = []string{"NET_ADMIN", "NET_RAW"}
	}
	if pod.place != placement.Alone && o.credential() != nil {
		host.CapAdd = append(host.CapAdd, "SETUID", "SETGID", "KILL") // its processes have another user
	}
	port := nat.Port(fmt.Sprintf("%d/tcp", httpPort))
	publish := pod.Number > 0 && !o.contained // the HTTP port of a broker, for the harness
	if publish {
		config.ExposedPorts = nat.PortSet{port: {}}
		host.PortBindings = nat.PortMap{port: {{HostIP: "127.0.0.1"}}}
	}
	made, err := o.engine.api.ContainerCreate(ctx, config, host, &network.NetworkingConfig{
		EndpointsConfig: map[string]*network.EndpointSettings{o.network: {
			IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: pod.address.String()},
			Aliases:    []string{pod.Name},
		}},
	}, nil, name)
	if err != nil {
		return fmt.Errorf("create the container: %w", err)
	}
	pod.owner, pod.call = made.ID, netip.AddrPortFrom(pod.address, httpPort).String()
	err = o.runAgent(ctx, pod, o.subnet.Command())
	if err == nil && publish {
		pod.call, err = o.engine.published(ctx, made.ID, port)
	}
	return err
}

// runAgent starts the container that owns a pod's network, and waits for the agent's report. A supervisor
// gets the agent's arguments. The container of the shared clients has no agent.
func (o *runObjects) runAgent(ctx context.Context, pod *pod, args []string) error {
	started := stream.Now()
	streams, err := o.startOwner(ctx, pod)
	if err == nil && pod.place != placement.Alone {
		pod.supervisor, err = yamux.Client(streams, tunnelConfig())
	}
	if err != nil || pod.place == placement.Shared {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	var requests io.ReadWriter = streams
	if pod.place == placement.WithAgent {
		requests, err = pod.startSupervisedAgent(ctx, args)
		if err != nil {
			return err
		}
	}
	pod.agent = agent.NewClient(requests, func(a agent.Answer) { fmt.Fprintf(pod.log, "%s: %s\n", a.Op, a.Err) })
	seen, err := o.engine.api.ContainerInspect(ctx, pod.owner)
	if err != nil {
		return fmt.Errorf("look up the container's addresses: %w", err)
	}
	for _, n := range seen.NetworkSettings.Networks {
		if address, err := netip.ParseAddr(n.IPAddress); err == nil {
			pod.addresses = append(pod.addresses, address)
		}
	}
	if pod.report, err = pod.agent.Report(ctx); err != nil {
		return err
	}
	return sameClock(started, pod.report.At, stream.Now())
}

// startOwner starts the container that owns a pod's network, and returns its standard input and output.
func (o *runObjects) startOwner(ctx context.Context, pod *pod) (_ io.ReadWriteCloser, err error) {
	pod.stream, err = o.engine.attach(ctx, pod.owner)
	if err != nil {
		return nil, fmt.Errorf("attach to the container: %w", err)
	}
	pod.log, err = os.Create(filepath.Join(o.dir, "logs", pod.Name+".agent.log"))
	if err != nil {
		return nil, fmt.Errorf("create the log file: %w", err)
	}
	out, w := io.Pipe()
	go func() {
		_, err := stdcopy.StdCopy(w, pod.log, pod.stream.Reader)
		w.CloseWithError(err)
	}()
	if err := o.engine.start(ctx, pod.owner); err != nil {
		return nil, fmt.Errorf("start the container: %w", err)
	}
	return struct {
		io.Reader
		io.WriteCloser
	}{out, pod.stream.Conn}, nil
}

// sameClock checks that a container shares this machine's monotonic clock: a time read in
// the container must lie between two times read here. Histories are merged by that clock,
// so containers on another kernel would be checked in the wrong order.
func sameClock(before, inContainer, after int64) error {
	if before <= inContainer && inContainer <= after {
		return nil
	}
	return errOtherClock
}

var errOtherClock = errors.New("the containers do not share this machine's monotonic clock: the Docker engine runs in a virtual machine (as Docker Desktop does) or on another machine, " +
	"so it cannot run a broker that is installed here; set target.image, or use --world process")

// hardened adds the restrictions common to all of the run's containers: no capabilities
// except those in h.CapAdd, a read-only root file system, and size-limited logs.
func (o *runObjects) hardened(h container.HostConfig) *container.HostConfig {
	noInit := false
	h.Init = &noInit // no init process, so signals go directly to the binary
	h.ReadonlyRootfs = true
	h.CapDrop = []string{"ALL"}
	h.SecurityOpt = []string{"no-new-privileges"}
	h.LogConfig = container.LogConfig{Type: "json-file", Config: map[string]string{"max-size": "8m", "max-file": "2"}}
	return &h
}

// published returns the host address at which a running container's port is published.
func (e *Engine) published(ctx context.Context, id string, port nat.Port) (string, error) {
	seen, err := e.api.ContainerInspect(ctx, id)
	if err != nil {
		return "", fmt.Errorf("look up the container's published port: %w", err)
	}
	for _, b := range seen.NetworkSettings.Ports[port] {
		if b.HostIP == "127.0.0.1" {
			return b.HostIP + ":" + b.HostPort, nil
		}
	}
	return "", fmt.Errorf("the Docker engine did not publish port %s", port)
}

// howItEnded returns a human-readable description of how a container exited.
func (o *runObjects) howItEnded(ctx context.Context, id string) string {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	ended, failed := o.engine.api.ContainerWait(ctx, id, container.WaitConditionNotRunning)
	select {
	case end := <-ended:
		return exitOf(int(end.StatusCode), false).How
	case err := <-failed:
		return "exit status unknown: " + err.Error()
	}
}

// close disconnects from the agent or the supervisor, which makes it exit.
func (p *pod) close() error {
	if p.supervisor != nil {
		_ = p.supervisor.Close() // it never fails
	}
	if p.stream.Conn == nil {
		return nil
	}
	p.stream.Close()
	if p.agent != nil {
		<-p.agent.Done()
	}
	if p.log == nil {
		return nil
	}
	if err := p.log.Close(); err != nil && !errors.Is(err, os.ErrClosed) {
		return fmt.Errorf("close the log of %s's network agent: %w", p.Name, err)
	}
	return nil
}
