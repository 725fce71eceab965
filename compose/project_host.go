package compose

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/docker/docker/api/types/container"

	"pestle/compose/internal/placement"
	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/internal/gap"
	"pestle/internal/runclock"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/services/app"
	"pestle/systems"
)

// projectHost runs the copy of a Compose project, whose containers the launcher has created.
type projectHost struct {
	*podGroup
	*meters
	task     assignment
	services []*service
	outside  *app.StandIn // answers the calls to outside hosts, or is nil

	beforeInputs func() error // runs once, before the first producer starts, and makes the files of the first start durable
	refused      atomic.Pointer[clockRefusal]
	announced    sync.Map // the waits that the user has been told of
	failure      context.Context
	fail         context.CancelCauseFunc // ends failure with the reason why the project did not come up
}

var _ driver.Project = (*projectHost)(nil)

func newProjectHost(g *podGroup, task assignment) *projectHost {
	h := &projectHost{podGroup: g, meters: &meters{group: g}, task: task}
	h.powerLoss = diskInjector{group: g}
	h.replacer = &containerReplacer{projectHost: h, stores: map[string]store{}}
	h.disks.noFaults = task.NoDiskFaults
	h.beforeInputs = sync.OnceValue(func() error { return cmp.Or(h.refusal(), h.disks.endSetup(h.ctx)) })
	h.failure, h.fail = context.WithCancelCause(h.ctx)
	return h
}

// Prepare starts the project, except what handles the inputs. The project thus creates its own
// topics before Pestle looks for them.
func (h *projectHost) Prepare(ctx context.Context, l driver.Layout) error {
	if err := h.prepareWith(ctx, l, h.adoptPods); err != nil {
		return err
	}
	if err := h.fenceOffMachine(ctx); err != nil {
		return err
	}
	if err := h.startStandIn(ctx); err != nil {
		return err
	}
	if err := h.bringUp(ctx); err != nil {
		return err
	}
	return h.runPreparations(ctx)
}

// Pid returns 0, because the harness sees no other container's processes.
func (h *projectHost) Pid(context.Context, string) int { return 0 }

// Close ends all processes. The launcher removes their containers.
func (h *projectHost) Close() error {
	runclock.Hold() // for good, because all that follows goes through the engine
	defer h.outside.Close()
	return h.killAll()
}

// adoptPods starts the agents of the copy, and creates the containers of Pestle's clients.
func (h *projectHost) adoptPods(ctx context.Context) error {
	add := func(p scenarios.Process) *pod {
		if h.byName[p.Name] == nil {
			h.byName[p.Name] = &pod{Process: p, place: h.placeOf(p), owner: h.objects.name(p.Name) + stack.PodSuffix}
			h.pods = append(h.pods, h.byName[p.Name])
		}
		return h.byName[p.Name]
	}
	for _, p := range h.layout.Processes {
		add(p)
	}
	for _, u := range h.task.Units {
		s := newService(u, add(scenarios.Process{Name: u.Process}))
		s.pod.disks = u.Disks
		if h.services = append(h.services, s); u.Pod != u.Process {
			s.pod.owner = ""
		}
	}
	err := parallel(h.pods, func(p *pod) error {
		ctx, cancel := uncancelable(ctx)
		defer cancel()
		return h.adoptPod(ctx, p)
	})
	if err != nil {
		return briefly(err)
	}
	return h.superviseClients(ctx, h.clientCommand)
}

func (h *projectHost) adoptPod(ctx context.Context, p *pod) error {
	p.process = process{engine: h.engine, name: p.Name, log: h.objects.logPath(p.Name), secrets: h.objects.secrets}
	if p.place == placement.Shared {
		return nil
	}
	if p.owner != "" {
		if err := h.objects.runAgent(ctx, p, projectAgent); err != nil {
			return fmt.Errorf("start the network agent of %s: %w", p.Name, err)
		}
	}
	if p.place == placement.WithAgent {
		command, err := h.clientCommand(p)
		p.process.supervision = h.objects.supervise(p.supervisor, command)
		return err
	}
	p.process.id = h.objects.name(p.Name)
	if h.serviceOf(p.Name) == nil {
		return h.createClient(ctx, p)
	}
	seen, err := h.engine.api.ContainerInspect(ctx, p.process.id)
	if err == nil {
		p.limits, p.process.terminal = seen.HostConfig.Resources, seen.Config.Tty
	}
	return err
}

// clientCommand returns the command of a producer or a consumer.
func (h *projectHost) clientCommand(p *pod) (systems.Command, error) {
	command, err := h.layout.Command(p.Process, driver.Site{Program: programPath, Dir: runPath, Address: h.Address, Quiet: stopFaultsPath, Placer: h})
	command.Env = append(command.Env, h.task.Env...)
	if p.place != placement.Alone {
		command.Env = append(command.Env, oneThread)
	}
	return command, err
}

// createClient creates the container of a producer or a consumer.
func (h *projectHost) createClient(ctx context.Context, p *pod) error {
	command, err := h.clientCommand(p)
	if err != nil {
		return err
	}
	if image := h.layout.Plan.Workload.ClientImage(); image != "" {
		return h.objects.createInClientImage(ctx, p, image, command)
	}
	if h.task.OnClock {
		p.process.pipe = commandPipe(p.Name)
	}
	if h.layout.Plan.Service().Containers().Sender != "" {
		return writeStartFile(p.Name, command)
	}
	mounts := h.mounts(p.Process)
	if h.task.OnClock {
		if err := writeStartFile(p.Name, systems.Command{Args: command.Args}); err != nil {
			return err
		}
		command.Args = following(p.Name, []string{programPath, InsideCommand, p.Name})
		clock := h.objects.programVolume()
		clock.ReadOnly = true
		mounts = append(mounts, clock)
	}
	_, err = h.objects.createContainer(ctx, p, command, mounts)
	return err
}

// serviceOf returns the container that has the name of a process, or nil for a client of Pestle's.
func (h *projectHost) serviceOf(process string) *service {
	if i := slices.IndexFunc(h.services, func(s *service) bool { return s.Process == process }); i >= 0 {
		return h.services[i]
	}
	return nil
}

// Address implements driver.Host.
func (h *projectHost) Address(broker int) systems.Endpoints {
	n, name := h.layout.Plan.Target.Running[broker-1], scenarios.BrokerName(broker)
	http := h.task.Routes[name+" "+n.HTTP]
	return systems.Endpoints{Call: http, TCP: h.task.Routes[name+" "+n.Address], HTTP: http, Known: n.Address}
}

// Place implements driver.Placer. The address has the first port that the service declares.
func (h *projectHost) Place(process string) driver.Place {
	s := h.serviceOf(process)
	if s == nil {
		return driver.Place{}
	}
	return driver.Place{Address: net.JoinHostPort(stack.HostOf(s.Pod), append(slices.Clone(s.Ports), "80")[0])}
}

// Start implements driver.Host. A service that is already running passes to the driver's control.
func (h *projectHost) Start(process string) error {
	s := h.serviceOf(process)
	switch {
	case s == nil && h.byName[process].Role == faults.Producer:
		if err := h.beforeInputs(); err != nil {
			return err
		}
		fallthrough
	case s == nil:
		return h.podGroup.Start(process)
	case s.supervised.Swap(true):
		h.launch(s, func(ctx context.Context) error { return h.disks.checkPower(ctx, s.pod) })
	default:
		h.want(s)
	}
	return nil
}

// Signal implements driver.Host. A service is paused and stopped as Compose would do it.
func (h *projectHost) Signal(process string, signal syscall.Signal) error {
	s := h.serviceOf(process)
	pausesOrResumes := signal == syscall.SIGSTOP || signal == syscall.SIGCONT
	switch {
	case s == nil && pausesOrResumes && h.layout.Plan.Workload.ClientImage() != "": // a signal would miss the client program
		return h.byName[process].process.freeze(h.ctx, signal == syscall.SIGSTOP)
	case s == nil || signal == syscall.SIGKILL:
		return h.podGroup.Signal(process, signal)
	case pausesOrResumes:
		return s.pod.process.freeze(h.ctx, signal == syscall.SIGSTOP)
	}
	if err := s.pod.process.await(h.ctx); err != nil {
		return err
	}
	s.stopping.Store(true)
	release := runclock.Hold() // the engine measures the grace period in real time
	go func() {
		defer release()
		_ = h.engine.api.ContainerStop(h.ctx, s.pod.process.id, container.StopOptions{}) // the driver notices a service that does not exit
	}()
	return nil
}

// untested returns a gap for each kind of fault that did less than the plan says.
func (h *projectHost) untested() []gap.Gap {
	list := gap.Skips(h.unwrittenDisks())
	keptRunning := func(p *pod) bool { return p.process.unfrozen.Load() }
	if slices.ContainsFunc(h.pods, keptRunning) || slices.ContainsFunc(h.services, func(s *service) bool { return keptRunning(s.pod) }) {
		list = append(list, gap.NotInjected(string(faults.Pause), h.engine.cannotFreeze()))
	}
	return list
}

// Exec implements driver.Project. The command also gets the variables of target.auth.
func (h *projectHost) Exec(ctx context.Context, in string, c systems.Command, stdout, stderr io.Writer) error {
	return h.runIn(ctx, (*process).exec, in, c, stdout, stderr)
}

// Query is like Exec, for a command that recurs.
func (h *projectHost) Query(ctx context.Context, in string, c systems.Command, stdout, stderr io.Writer) error {
	return h.runIn(ctx, (*process).query, in, c, stdout, stderr)
}

func (h *projectHost) runIn(ctx context.Context, execute executor, in string, c systems.Command, stdout, stderr io.Writer) error {
	i := slices.IndexFunc(h.services, func(s *service) bool {
		return (in == s.Process || in == faults.ServiceProcess(s.Service)) && !s.pod.process.isDown()
	})
	if i < 0 {
		return fmt.Errorf("%s is not running", strings.TrimPrefix(in, faults.ServiceProcess("")))
	}
	return execute(&h.services[i].pod.process, ctx, container.ExecOptions{Cmd: c.Args, Env: slices.Concat(h.task.Env, c.Env)}, stdout, stderr)
}

// ProcessAt implements driver.Project.
func (h *projectHost) ProcessAt(address netip.Addr) (process, service string) {
	for _, s := range h.services {
		if slices.Contains(s.pod.addresses, address.Unmap()) {
			return s.Process, s.Service
		}
	}
	return "", h.outside.HostAt(address)
}
