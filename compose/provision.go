package compose

import (
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"github.com/docker/docker/api/types/mount"

	"pestle/compose/internal/placement"
	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/run/quiet"
	"pestle/scenarios"
	"pestle/systems"
)

// This file creates the pods of a group.

// The ports on which every broker listens: NSQ's default ports, one for traffic between
// brokers, and one for fault injection that is reachable only from the broker's own network
// namespace.
const (
	tcpPort     = 4150
	httpPort    = 4151
	peerPort    = 4152
	controlPort = 4159
)

// oneThread is the variable that makes a client cheaper. With more threads, Go wakes a second one for
// each message, which then finds no work. Brokers keep all threads, because their races are under test.
const oneThread = "GOMAXPROCS=1"

// stepWithin is the timeout for one step of Prepare.
const stepWithin = 3 * time.Minute

// uncancelable returns a context for a step that must finish even if the run is canceled.
// Docker completes abandoned requests anyway, so it could create an object after the
// cleanup has run.
func uncancelable(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), stepWithin)
}

// prepareWith gets the run's pods from a function, and names the faults that they cannot get.
func (g *podGroup) prepareWith(ctx context.Context, l driver.Layout, makePods func(context.Context) error) (err error) {
	g.layout, g.objects.secrets = l, l.Secrets
	g.evidence, err = g.engine.watch(g.ctx, g.objects.run, filepath.Join(l.Dir, eventsName))
	if err != nil {
		return err
	}
	if err := makePods(ctx); err != nil {
		return err
	}
	for _, p := range g.pods {
		if p.agent != nil {
			g.watchAgent(p)
		}
	}
	g.background.Go(g.disks.watchHolder)
	named := map[faults.Kind]bool{}
	for _, f := range l.Plan.Faults {
		if by := g.injectorOf(f.Kind); by != nil && !named[f.Kind] && by.unavailable(f) != "" {
			named[f.Kind] = true
			g.options.Progress(fmt.Sprintf("note: %s faults will be left out, so the run cannot pass: %s", f.Kind, by.unavailable(f)))
		}
	}
	return nil
}

// watchAgent fails the run if a process's sidecar agent, which injects network faults,
// exits unexpectedly. The network would keep working, so the run would otherwise reach a
// verdict without those faults.
func (g *podGroup) watchAgent(p *pod) {
	ctx, cancel := context.WithCancel(g.ctx)
	p.unwatch = cancel
	exited := p.agent.Done()
	g.background.Go(func() {
		select {
		case <-exited:
		case <-ctx.Done():
		}
		if ctx.Err() == nil {
			g.reportAgentExit(p)
		}
	})
}

func (g *podGroup) reportAgentExit(p *pod) {
	how := g.objects.howItEnded(g.ctx, p.owner)
	words, _ := driver.LastWords(p.log.Name())
	g.report(driver.Exit{Process: p.Name, Err: fmt.Errorf("the network agent of container %s exited unexpectedly (%s); its log ends: %s",
		g.objects.name(p.Name), how, words)})
}

// makePods assigns every process an address and creates its containers.
func (g *podGroup) makePods(ctx context.Context) error {
	for n, process := range g.layout.Processes {
		address, err := g.objects.subnet.Pod(n)
		if err != nil {
			return err
		}
		pod := &pod{Process: process, place: g.placeOf(process), address: address}
		g.pods = append(g.pods, pod)
		g.byName[process.Name] = pod
	}
	site := driver.Site{Program: programPath, Dir: runPath, Address: g.Address, Quiet: stopFaultsPath}
	installed := site
	installed.Dir = g.layout.Dir
	if !scenarios.Own(g.layout.Plan.Target) {
		if err := g.prepareInstalled(ctx, installed); err != nil {
			return err
		}
		if err := g.addInstalledDisks(ctx); err != nil {
			return err
		}
	}
	var steps []func(context.Context) error
	for _, p := range g.pods {
		switch {
		case g.isInstalled(p.Process):
			steps = append(steps, func(ctx context.Context) error { return g.makeInstalledPod(ctx, p, installed) })
		case p.place != placement.Shared:
			steps = append(steps, func(ctx context.Context) error { return g.makeOwnPod(ctx, p, site) })
		}
	}
	steps = append(steps, func(ctx context.Context) error {
		return g.superviseClients(ctx, func(p *pod) (systems.Command, error) { return g.commandOf(p, site) })
	})
	return parallel(steps, func(step func(context.Context) error) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		ctx, cancel := uncancelable(ctx)
		defer cancel()
		return step(ctx)
	})
}

// placeOf returns where a process runs. If the harness runs outside a container, Pestle's broker can get faults
// that are not in the plan, so each process gets a full pod.
func (g *podGroup) placeOf(p scenarios.Process) placement.Place {
	if g.hasOwnDisks() && !g.objects.contained {
		return placement.Alone
	}
	return placement.Of(g.layout.Plan, p)
}

// commandOf returns the command of a client, or of Pestle's own broker.
func (g *podGroup) commandOf(p *pod, site driver.Site) (systems.Command, error) {
	command, err := g.layout.Command(p.Process, site)
	if err != nil {
		return command, err
	}
	if p.Role != faults.Broker {
		command.Env = append(command.Env, oneThread)
	}
	return g.withControlPort(p.Process, command), nil
}

func (g *podGroup) makeOwnPod(ctx context.Context, p *pod, site driver.Site) error {
	command, err := g.commandOf(p, site)
	if err != nil {
		return err
	}
	return g.objects.makePod(ctx, p, command, g.mounts(p.Process))
}

func (g *podGroup) makeInstalledPod(ctx context.Context, p *pod, site driver.Site) error {
	command, err := g.layout.Command(p.Process, site)
	if err != nil {
		return err
	}
	mounts, err := g.installedMounts(command)
	if err != nil {
		return err
	}
	p.tmpfs = scratchDir
	return g.objects.makePod(ctx, p, installedCommand(command), append(mounts, g.diskMounts(p)...))
}

// superviseClients gives the clients that need no pod of their own to one supervisor. That is the harness
// itself if it runs in a container.
func (g *podGroup) superviseClients(ctx context.Context, commandOf func(*pod) (systems.Command, error)) (err error) {
	shared := slices.DeleteFunc(slices.Clone(g.pods), func(p *pod) bool { return p.place != placement.Shared })
	if len(shared) == 0 {
		return nil
	}
	g.clients = &pod{Process: scenarios.Process{Name: "clients"}, place: placement.Shared, address: shared[0].address, tenants: len(shared)}
	if g.objects.contained {
		g.clients.supervisor, err = startLocalSupervisor()
	} else {
		err = g.objects.startAgent(ctx, g.clients, g.mounts(g.clients.Process))
	}
	if err != nil {
		return fmt.Errorf("start the supervisor of the clients: %w", err)
	}
	for _, p := range shared {
		command, err := commandOf(p)
		if err != nil {
			return err
		}
		p.process.name, p.process.log = p.Name, g.objects.logPath(p.Name)
		p.process.secrets = g.objects.secrets
		p.process.supervision = g.objects.supervise(g.clients.supervisor, command)
	}
	return nil
}

// mounts returns the parts of the run directory to mount in a process's container.
func (g *podGroup) mounts(p scenarios.Process) []mount.Mount {
	if g.objects.contained {
		return []mount.Mount{g.objects.runVolume()}
	}
	if p.Role == faults.Broker {
		list := []mount.Mount{{Type: mount.TypeVolume, Source: g.objects.name(p.Name), Target: runPath + "/data/" + p.Name}}
		if other := g.layout.Plan.Target.Program; other != "" {
			list = append(list, mount.Mount{Type: mount.TypeBind, Source: other, Target: other, ReadOnly: true})
		}
		return list
	}
	return []mount.Mount{
		{Type: mount.TypeVolume, Source: g.objects.name("history"), Target: runPath + "/history"},
		{Type: mount.TypeVolume, Source: g.objects.name("state"), Target: runPath + "/state"},
		{Type: mount.TypeVolume, Source: g.objects.name("quiet"), Target: runPath + "/" + quiet.Dir},
		{Type: mount.TypeBind, Source: rundir.Plan(g.layout.Dir), Target: runPath + "/" + rundir.PlanName, ReadOnly: true},
	}
}

// Address returns the endpoints of a broker, numbered from 1.
func (g *podGroup) Address(broker int) systems.Endpoints {
	for _, p := range g.pods {
		if p.Number == broker {
			at := func(port uint16) string { return netip.AddrPortFrom(p.address, port).String() }
			return systems.Endpoints{Call: p.call, TCP: at(tcpPort), HTTP: at(httpPort), Peer: at(peerPort)}
		}
	}
	return systems.Endpoints{}
}
