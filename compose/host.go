package compose

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/docker/docker/api/types/mount"
	"github.com/docker/docker/api/types/volume"

	"pestle/compose/program"
	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/run/inject"
	"pestle/run/quiet"
	"pestle/scenarios"
	"pestle/systems"
)

// The ports on which every broker listens: NSQ's default ports, one for traffic between
// brokers, and one for fault injection that is reachable only from the broker's own network
// namespace.
const (
	tcpPort     = 4150
	httpPort    = 4151
	peerPort    = 4152
	controlPort = 4159
)

// ordinaryUser is the uid that processes run as when the harness is root, the same as in
// common non-root images. A harness that is not root runs them as its own user, so that it
// can read and remove their files.
const ordinaryUser = 65532

// Options configures a Host.
type Options struct {
	Program  string       // path of the static binary for the containers; if "", it is found or built
	Progress func(string) // receives a line before each slow step and about leftovers of dead runs; may be nil
	Idle     bool         // for tests: inject nothing but still look for each fault's effects, to check that none is reported
}

// Host runs the processes of one run in Docker containers. It implements driver.Host.
type Host struct {
	options Options
	engine  *Engine
	owner   owner
	project project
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
	evidence   *eventLog
	chaosBuild bool // the brokers can inject disk, clock and power faults, even if the plan has none
}

var _ driver.Host = (*Host)(nil)

// New returns a Host for one run.
func New(o Options) *Host {
	if o.Progress == nil {
		o.Progress = func(string) {}
	}
	h := &Host{
		options: o, byName: map[string]*pod{}, powerless: map[string]int{},
		exits: make(chan driver.Exit, 64),
	}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.powerLoss = powerInjector{host: h}
	h.dispatcher = inject.NewDispatcher(h.ctx, callWithin)
	return h
}

// Prepare connects to the Docker engine and removes what killed runs left behind. It then
// creates this run's image, network, volumes and containers, and starts each process's
// sidecar agent.
func (h *Host) Prepare(ctx context.Context, l driver.Layout) error {
	if err := h.connect(ctx, program.Wanted{Plain: !needsChaosBuild(l.Plan)}); err != nil {
		return err
	}
	if other := l.Plan.Target.Program; other != "" {
		if err := program.Unfit(other, h.engine.Facts().Architecture); err != nil {
			return fmt.Errorf("the binary named by target.program cannot run in the containers: %w", err)
		}
	}
	h.layout = l
	h.chaosBuild = scenarios.Own(l.Plan.Target) && program.Unfit(h.options.Program, h.engine.Facts().Architecture) == nil
	if err := h.makeProject(ctx); err != nil {
		return err
	}
	return h.prepareWith(ctx, l, h.makePods)
}

// connect reaches the engine, removes what killed runs left behind, and finds the program for the
// containers.
func (h *Host) connect(ctx context.Context, wanted program.Wanted) (err error) {
	if h.owner, err = self(); err != nil {
		return err
	}
	if h.engine, err = Connect(ctx); err != nil {
		return err
	}
	h.tidy(ctx)
	if h.options.Program == "" {
		wanted.Arch, wanted.Progress = h.engine.Facts().Architecture, h.options.Progress
		h.options.Program, err = program.Find(ctx, wanted)
	}
	return err
}

// prepareWith gets the run's pods from a function, and names the faults that they cannot get.
func (h *Host) prepareWith(ctx context.Context, l driver.Layout, makePods func(context.Context) error) (err error) {
	h.layout = l
	if h.evidence, err = h.engine.watch(h.ctx, h.project.run, filepath.Join(l.Dir, eventsName)); err != nil {
		return err
	}
	if err := makePods(ctx); err != nil {
		return err
	}
	for _, p := range h.pods {
		if p.agent != nil {
			h.background.Go(func() { h.watchAgent(p) })
		}
	}
	named := map[faults.Kind]bool{}
	for _, f := range l.Plan.Faults {
		if by := h.injectorOf(f.Kind); by != nil && !named[f.Kind] && by.unavailable(f) != "" {
			named[f.Kind] = true
			h.options.Progress(fmt.Sprintf("note: %s faults will be left out, so the run cannot pass: %s", f.Kind, by.unavailable(f)))
		}
	}
	return nil
}

// report passes an exit to the driver, unless the host is closing.
func (h *Host) report(e driver.Exit) {
	select {
	case h.exits <- e:
	case <-h.ctx.Done():
	}
}

// tidyWithin is the timeout for removing the Docker objects that killed runs left behind.
const tidyWithin = 15 * time.Second

// tidy removes the Docker objects that killed runs left behind. A failure is only reported,
// because those objects do not interfere with this run.
func (h *Host) tidy(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, tidyWithin)
	defer cancel()
	swept, err := h.engine.Sweep(ctx)
	for _, r := range swept {
		h.options.Progress("removed the Docker objects left by an earlier run: " + r.Words())
	}
	if err != nil {
		h.options.Progress("could not remove the Docker objects left by an earlier run: " + err.Error())
	}
}

// watchAgent fails the run if a process's sidecar agent, which injects network faults,
// exits unexpectedly. The network would keep working, so the run would otherwise reach a
// verdict without those faults.
func (h *Host) watchAgent(p *pod) {
	select {
	case <-p.agent.Done():
	case <-h.ctx.Done():
		return
	}
	how := h.project.howItEnded(h.ctx, p.owner)
	words, _ := driver.LastWords(p.log.Name())
	h.report(driver.Exit{Process: p.Name, Err: fmt.Errorf("the network agent of container %s exited unexpectedly (%s); its log ends: %s",
		h.project.name(p.Name), how, words)})
}

// stepWithin is the timeout for one step of Prepare.
const stepWithin = 3 * time.Minute

// uncancelable returns a context for a step that must finish even if the run is canceled.
// Docker completes abandoned requests anyway, so it could create an object after the
// cleanup has run.
func uncancelable(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), stepWithin)
}

// makeProject creates the image, network and volumes that the run's containers share.
func (h *Host) makeProject(ctx context.Context) error {
	ctx, cancel := uncancelable(ctx)
	defer cancel()
	user, err := h.engine.processUser(os.Geteuid(), os.Getegid())
	if err != nil {
		return err
	}
	run := runID(h.layout.Dir)
	h.project = project{
		engine: h.engine, run: run, dir: h.layout.Dir,
		labels: h.owner.labels(run), user: user,
	}
	p := &h.project
	p.network = p.name("net")
	if err := ownDirs(h.layout); err != nil {
		return err
	}
	return parallel([]func() error{
		func() (err error) {
			p.image, err = h.engine.importImage(ctx, h.options.Program, run, p.labels)
			return err
		},
		func() (err error) {
			p.subnet, err = h.engine.makeNetwork(ctx, p.network, run, p.labels)
			return err
		},
		func() error { return h.makeVolumes(ctx) },
	}, func(step func() error) error { return step() })
}

// makeVolumes creates a bind volume for each part of the run directory that containers
// write to.
func (h *Host) makeVolumes(ctx context.Context) error {
	dirs := map[string]string{"history": "history", "state": "state", "quiet": quiet.Dir}
	for _, p := range h.layout.Processes {
		if p.Role == faults.Broker {
			dirs[p.Name] = filepath.Join(rundir.DataDir, p.Name)
		}
	}
	for name, dir := range dirs {
		_, err := h.engine.api.VolumeCreate(ctx, volume.CreateOptions{
			Name: h.project.name(name), Driver: "local", Labels: h.project.labels,
			DriverOpts: map[string]string{"type": "none", "o": "bind", "device": filepath.Join(h.layout.Dir, dir)},
		})
		if err != nil {
			return fmt.Errorf("create the volume for %s: %w", dir, err)
		}
	}
	return nil
}

// makePods assigns every process an address and creates its containers.
func (h *Host) makePods(ctx context.Context) error {
	for n, process := range h.layout.Processes {
		address, err := h.project.subnet.Pod(n)
		if err != nil {
			return err
		}
		pod := &pod{Process: process, address: address}
		h.pods = append(h.pods, pod)
		h.byName[process.Name] = pod
	}
	site := driver.Site{
		Program: programPath, Dir: runPath, Address: h.Address,
		Flags: h.brokerFlags(), Quiet: stopFaultsPath,
	}
	installed := site
	installed.Dir, installed.Flags = h.layout.Dir, nil
	if !scenarios.Own(h.layout.Plan.Target) {
		if err := h.prepareInstalled(ctx, installed); err != nil {
			return err
		}
	}
	return parallel(h.pods, func(p *pod) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		ctx, cancel := uncancelable(ctx)
		defer cancel()
		if !h.isInstalled(p.Process) {
			command, err := h.layout.Command(p.Process, site)
			if err != nil {
				return err
			}
			return h.project.makePod(ctx, p, command, h.mounts(p.Process))
		}
		command, err := h.layout.Command(p.Process, installed)
		if err != nil {
			return err
		}
		mounts, err := h.installedMounts(command)
		if err != nil {
			return err
		}
		return h.project.makePod(ctx, p, installedCommand(command), mounts)
	})
}

// mounts returns the parts of the run directory to mount in a process's container.
func (h *Host) mounts(p scenarios.Process) []mount.Mount {
	if h.project.contained {
		return []mount.Mount{h.project.runVolume()}
	}
	if p.Role == faults.Broker {
		list := []mount.Mount{{Type: mount.TypeVolume, Source: h.project.name(p.Name), Target: runPath + "/data/" + p.Name}}
		if other := h.layout.Plan.Target.Program; other != "" {
			list = append(list, mount.Mount{Type: mount.TypeBind, Source: other, Target: other, ReadOnly: true})
		}
		return list
	}
	return []mount.Mount{
		{Type: mount.TypeVolume, Source: h.project.name("history"), Target: runPath + "/history"},
		{Type: mount.TypeVolume, Source: h.project.name("state"), Target: runPath + "/state"},
		{Type: mount.TypeVolume, Source: h.project.name("quiet"), Target: runPath + "/" + quiet.Dir},
		{Type: mount.TypeBind, Source: rundir.Plan(h.layout.Dir), Target: runPath + "/" + rundir.PlanName, ReadOnly: true},
	}
}

// Address returns the endpoints of a broker, numbered from 1.
func (h *Host) Address(broker int) systems.Endpoints {
	for _, p := range h.pods {
		if p.Number == broker {
			at := func(port uint16) string { return netip.AddrPortFrom(p.address, port).String() }
			return systems.Endpoints{Call: p.call, TCP: at(tcpPort), HTTP: at(httpPort), Peer: at(peerPort)}
		}
	}
	return systems.Endpoints{}
}

func (h *Host) pod(process string) (*pod, error) {
	p := h.byName[process]
	if p == nil || p.process.id == "" {
		return nil, fmt.Errorf("%s has no container in this run", process)
	}
	return p, nil
}

// Start starts or restarts a process.
func (h *Host) Start(process string) error {
	p, err := h.pod(process)
	if err != nil {
		return err
	}
	power := h.power(p)
	before := func(ctx context.Context) error {
		p.activeFaults.setLive(true) // blocks while a fault is being healed in the stopped broker's files
		return power(ctx)
	}
	h.background.Add(1)
	up := p.process.start(h.ctx, before, func(e driver.Exit) {
		defer h.background.Done()
		p.activeFaults.setLive(false)
		h.reportLoggedEffects(p)
		h.report(e)
	})
	if p.Role == faults.Broker {
		h.background.Go(func() { h.reinjectAfterStart(p, up) })
	}
	return nil
}

// reinjectAfterStart waits until a broker has started and injects its still active faults
// again.
func (h *Host) reinjectAfterStart(p *pod, up <-chan struct{}) {
	select {
	case <-up:
	case <-h.ctx.Done():
		return
	}
	ctx, cancel := context.WithTimeout(h.ctx, callWithin)
	defer cancel()
	if err := h.reinject(ctx, p); err != nil {
		h.report(driver.Exit{Process: p.Name, Err: err})
	}
}

// LastWords returns the tail of a process's log and reports whether the log shows a crash.
func (h *Host) LastWords(process string) (words string, crash bool) {
	return driver.LastWords(h.project.logPath(process))
}

// Signal sends a signal to a process.
func (h *Host) Signal(process string, s syscall.Signal) error {
	p, err := h.pod(process)
	if err != nil {
		return err
	}
	return p.process.signal(h.ctx, s)
}

// Tell sends one text command to a producer or consumer process.
func (h *Host) Tell(process, line string) error {
	p, err := h.pod(process)
	if err != nil {
		return err
	}
	return p.process.sendCommand(h.ctx, line)
}

// Exits delivers a value each time a process exits.
func (h *Host) Exits() <-chan driver.Exit { return h.exits }

// Actuations delivers the results of injecting and healing faults.
func (h *Host) Actuations() <-chan driver.Actuation { return h.dispatcher.Actuations() }

// LoseData empties the data directory of a broker. The directory itself stays:
// it is bound into a volume.
func (h *Host) LoseData(broker string) error {
	return rundir.EmptyData(rundir.Data(h.layout.Dir, broker))
}

// closeWithin is the timeout for removing all Docker objects of a run.
const closeWithin = 4 * time.Minute

// Close removes every Docker object of the run and waits until they are gone.
func (h *Host) Close() error {
	defer h.cancel()
	if h.engine == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeWithin)
	defer cancel()
	return errors.Join(h.removeRun(ctx), h.disconnect())
}

// disconnect ends the background work, and closes the connections to the engine.
func (h *Host) disconnect() error {
	var errs []error
	h.cancel()
	for _, p := range h.pods {
		errs = append(errs, p.close())
	}
	h.background.Wait()
	if h.evidence != nil {
		errs = append(errs, h.evidence.close())
	}
	return errors.Join(append(errs, h.engine.Close())...)
}

// removeRun removes all Docker objects labelled with this run, including those created by a
// step that failed halfway.
func (h *Host) removeRun(ctx context.Context) error {
	runs, err := h.engine.Runs(ctx)
	if err != nil {
		return err
	}
	for _, r := range runs {
		if r.ID == h.project.run && r.Owner == h.project.labels[labelOwner] {
			err = errors.Join(err, h.engine.Remove(ctx, r))
		}
	}
	return err
}

// runID derives a name for Docker objects from a run directory: its base name plus a short
// hash of the full path, because base names may repeat.
func runID(dir string) string {
	const longest = 40 // container names append the process name and must still be valid host names
	base := strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9':
			return r
		case r >= 'A' && r <= 'Z':
			return r - 'A' + 'a'
		}
		return '-'
	}, filepath.Base(dir))
	if len(base) > longest {
		base = base[:longest]
	}
	if base = strings.Trim(base, "-"); base == "" {
		base = "run"
	}
	sum := sha256.Sum256([]byte(dir))
	return fmt.Sprintf("%s-%x", base, sum[:3])
}

// ownDirs makes the containers' user the owner of the directories that the processes write
// to.
func ownDirs(l driver.Layout) error {
	if os.Geteuid() != 0 {
		return nil // the containers run as this user, who already owns the directories
	}
	dirs := []string{"history", "state"}
	for _, p := range l.Processes {
		if p.Role == faults.Broker {
			dirs = append(dirs, filepath.Join(rundir.DataDir, p.Name))
		}
	}
	for _, dir := range dirs {
		if err := os.Chown(filepath.Join(l.Dir, dir), ordinaryUser, ordinaryUser); err != nil {
			return fmt.Errorf("make the containers' user the owner of %s: %w", dir, err)
		}
	}
	return nil
}
