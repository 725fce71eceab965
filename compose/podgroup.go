package compose

import (
	"context"
	"fmt"
	"sync"
	"syscall"

	"pestle/compose/internal/holder"
	"pestle/faults"
	"pestle/internal/logtail"
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/run/inject"
)

// podGroup holds the pods of one run. It starts and signals their processes, and injects their faults.
// Each host has one, and adds how the pods are prepared and removed.
type podGroup struct {
	options Options
	engine  *Engine
	objects runObjects
	layout  driver.Layout
	pods    []*pod
	byName  map[string]*pod

	ctx        context.Context // context of all background work
	cancel     context.CancelFunc
	background sync.WaitGroup
	exits      chan driver.Exit
	dispatcher *inject.Dispatcher
	powerless  map[string]int // by process name, the number of the power-loss fault that has cut it off the network
	powerLoss  injector
	replacer   *containerReplacer // nil without a project
	disks      *diskSet
	evidence   *eventLog

	clients *pod // the supervisor of the clients that need no pod of their own; nil if there are none

	beforeStart func(*pod) error // may be nil
}

func newPodGroup(o Options) *podGroup {
	o.Progress = o.progress()
	g := &podGroup{
		options: o, byName: map[string]*pod{}, powerless: map[string]int{},
		exits: make(chan driver.Exit, 64),
	}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.disks = &diskSet{group: g}
	g.powerLoss = powerInjector{group: g}
	g.dispatcher = inject.NewDispatcher(g.ctx, callWithin)
	return g
}

func (g *podGroup) pod(process string) (*pod, error) {
	p := g.byName[process]
	if p == nil || p.process.id == "" && p.process.supervision == nil {
		return nil, fmt.Errorf("%s has no container in this run", process)
	}
	return p, nil
}

// Start starts or restarts a process.
func (g *podGroup) Start(process string) error {
	p, err := g.pod(process)
	if err == nil && g.beforeStart != nil {
		err = g.beforeStart(p)
	}
	if err != nil {
		return err
	}
	power := g.power(p)
	before := func(ctx context.Context) error {
		p.activeFaults.setLive(true) // blocks while a fault is being healed in the stopped broker's files
		return power(ctx)
	}
	up := g.startPod(p, before, func(e driver.Exit) {
		p.activeFaults.setLive(false)
		g.reportLoggedEffects(p)
		g.report(e)
	})
	if p.Role == faults.Broker {
		g.background.Go(func() { g.reinjectAfterStart(p, up) })
	}
	return nil
}

// startPod starts a pod's process, and tells the pod's disks of the start and of the exit.
func (g *podGroup) startPod(p *pod, first func(context.Context) error, exit func(driver.Exit)) <-chan struct{} {
	prepare := func(ctx context.Context) error {
		if err := first(ctx); err != nil {
			return err
		}
		return g.disks.wake(ctx, p)
	}
	g.background.Add(1)
	return p.process.start(g.ctx, prepare, func(e driver.Exit) {
		defer g.background.Done()
		exit(g.disks.afterExit(g.ctx, p, e))
	})
}

// reinjectAfterStart waits until a broker has started and injects its still active faults
// again.
func (g *podGroup) reinjectAfterStart(p *pod, up <-chan struct{}) {
	select {
	case <-up:
	case <-g.ctx.Done():
		return
	}
	ctx, cancel := context.WithTimeout(g.ctx, callWithin)
	defer cancel()
	if err := g.reinject(ctx, p); err != nil {
		g.report(driver.Exit{Process: p.Name, Err: err})
	}
}

// report passes an exit to the driver, unless the host is closing.
func (g *podGroup) report(e driver.Exit) {
	select {
	case g.exits <- e:
	case <-g.ctx.Done():
	}
}

// LastWords returns the tail of a process's log and reports whether the log shows a crash.
func (g *podGroup) LastWords(process string) (words string, crash bool) {
	var start int64
	if p := g.byName[process]; p != nil {
		start = p.process.logStart.Load()
	}
	return logtail.SinceOrBefore(g.objects.logPath(process), start)
}

// Signal sends a signal to a process.
func (g *podGroup) Signal(process string, s syscall.Signal) error {
	p, err := g.pod(process)
	if err != nil {
		return err
	}
	return g.signal(g.ctx, p, s)
}

func (g *podGroup) signal(ctx context.Context, p *pod, s syscall.Signal) error {
	if s != syscall.SIGKILL {
		return p.process.signal(ctx, s)
	}
	return g.disks.unblockDuring(ctx, p, func() error { return p.process.signal(ctx, s) })
}

// Tell sends one text command to a producer or consumer process.
func (g *podGroup) Tell(process, line string) error {
	p, err := g.pod(process)
	if err != nil {
		return err
	}
	return p.process.sendCommand(g.ctx, line)
}

// Exits delivers a value each time a process exits.
func (g *podGroup) Exits() <-chan driver.Exit { return g.exits }

// Actuations delivers the results of injecting and healing faults.
func (g *podGroup) Actuations() <-chan driver.Actuation { return g.dispatcher.Actuations() }

// LoseData empties the data directory of a broker. The directory itself stays:
// it is bound into a volume.
func (g *podGroup) LoseData(broker string) error {
	if p := g.byName[broker]; p != nil && len(p.disks) > 0 {
		return g.disks.apply(g.ctx, "wipe", p, (*holder.Client).Wipe)
	}
	return rundir.EmptyData(rundir.Data(g.layout.Dir, broker))
}
