package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"pestle/faults"
	"pestle/faults/agent"
	"pestle/faults/clock/vdso"
	"pestle/faults/disk"
	"pestle/faults/proxy"
	"pestle/internal/logtail"
	"pestle/internal/ondisk"
	"pestle/internal/processgroup"
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/run/inject"
	"pestle/run/quiet"
	"pestle/scenarios"
	"pestle/systems"
)

// goneWithin is the timeout for a killed process to exit.
const goneWithin = 5 * time.Second

// Host runs the processes of one run on the local machine. It implements driver.Host.
type Host struct {
	program string // path of the Pestle binary
	layout  driver.Layout
	site    driver.Site
	spawner *spawner // nil before Prepare and after Close
	exits   chan driver.Exit

	skippedPorts int // the number of brokers whose ports on the loopback device are left unused

	external   map[string]*externalBroker // external brokers (target.running), by name
	proxy      *proxy.Proxy               // sits between the clients and the external brokers
	background sync.WaitGroup             // tracks background goroutines
	restorerMu sync.Mutex
	restorer   *restorer // process that restores external brokers after the run; nil until it is needed

	dispatcher *inject.Dispatcher
	ctx        context.Context
	cancel     context.CancelFunc

	bridge     *bridge       // nil if all processes use the loopback device
	network    agent.Network // the processes' network namespaces, and the helpers that inject faults in them
	networkErr error         // why network namespaces could not be created

	cell *cell // the brokers' mount namespace; nil unless the host confines them

	places map[string]place // of the application's instances, by name

	volumes      map[string]*inject.Volume // dedicated volumes, by broker name
	losses       ondisk.Losses             // for each broker, whether it had written messages before a power loss
	powerLossErr error                     // why power-loss faults are unavailable
	diskFaultErr error                     // why disk faults are unavailable

	mu       sync.Mutex
	children map[string]*child
	closing  bool
	synced   bool           // the brokers' volumes have been synced, which happens once, when the first client starts
	living   sync.WaitGroup // tracks the running child processes
}

// NewHost returns a Host for one run. program is the path of the Pestle binary, which
// provides both the broker and the workload.
func NewHost(program string) *Host {
	h := &Host{
		program: program, exits: make(chan driver.Exit, 64), children: map[string]*child{},
		external: map[string]*externalBroker{}, proxy: proxy.New(),
	}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.dispatcher = inject.NewDispatcher(h.ctx, answerWithin)
	return h
}

// Prepare implements driver.Host.
func (h *Host) Prepare(ctx context.Context, l driver.Layout) error {
	h.layout = l
	site := driver.Site{Program: h.program, Dir: l.Dir, Address: h.Address, Placer: h, Flags: []string{"--die-with-stdin"},
		Quiet: filepath.Join(l.Dir, quiet.Dir, quiet.LinkName)}
	h.site = site
	reach, err := h.proxyExternal()
	if err != nil {
		return err
	}
	h.spawner = newSpawner()
	if err := h.makeNetwork(ctx); err != nil {
		return err
	}
	if err := h.confine(); err != nil {
		return err
	}
	if err := h.makePlaces(); err != nil {
		return err
	}
	for _, p := range l.Processes {
		if h.external[p.Name] != nil {
			continue
		}
		if len(h.external) > 0 {
			site.Address = func(broker int) systems.Endpoints { return systems.Endpoints{TCP: reach(p.Name, broker)} }
		}
		command, err := l.Command(p, site)
		if err != nil {
			return err
		}
		if c := h.add(p.Name, command); p.Role == faults.Broker {
			c.openFiles, c.cell = l.Plan.OpenFiles, h.cell
		} else {
			c.instance = p.IsInstance()
			c.workload = !c.instance
		}
	}
	var companions []systems.Companion
	if len(h.external) == 0 {
		if companions, err = l.Prepare(ctx, site); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(l.Processes, func(p scenarios.Process) bool { return p.Role != faults.Broker }) {
		if err := os.Symlink(h.program, site.Quiet); err != nil {
			return fmt.Errorf("create the command with which a user can stop the run's faults: %w", err)
		}
	}
	h.makeVolumes()
	for _, c := range companions {
		child := h.add(c.Name, c.Command)
		child.companion, child.pod = true, c.Of
		if err := h.Start(c.Name); err != nil {
			return err
		}
	}
	return nil
}

// makeVolumes creates a dedicated volume for each broker that may get a power-loss or disk
// fault.
func (h *Host) makeVolumes() {
	loses := slices.ContainsFunc(h.layout.Plan.Faults, func(f faults.Fault) bool { return f.Kind.Spec().CutsPower })
	h.volumes = map[string]*inject.Volume{}
	for _, p := range h.layout.Processes {
		fails, posix := inject.FUSENeeds(h.layout.Plan.Faults, p.Name)
		if p.Role != faults.Broker || h.external[p.Name] != nil || !loses && !fails {
			continue
		}
		if len(h.volumes) == 0 {
			if err := h.spawner.private(); err != nil {
				h.powerLossErr, h.diskFaultErr = err, err
				return
			}
		}
		v := &inject.Volume{Dir: h.dataDir(p.Name), InNamespace: h.spawner.do, StrictSetup: h.layout.Plan.Target.Description != nil}
		h.volumes[p.Name] = v
		if loses && h.powerLossErr == nil {
			h.powerLossErr = v.AddDisk()
		}
		if fails && h.diskFaultErr == nil {
			h.diskFaultErr = v.AddFaults(posix)
		}
	}
}

func (h *Host) add(name string, command systems.Command) *child {
	c := &child{name: name, pod: name, Command: command, log: h.logOf(name)}
	h.children[name] = c
	return c
}

// Address implements driver.Host.
func (h *Host) Address(broker int) systems.Endpoints {
	if b := h.external[scenarios.BrokerName(broker)]; b != nil {
		return systems.Endpoints{Call: b.HTTP, TCP: b.Address, HTTP: b.HTTP}
	}
	for _, pod := range h.network {
		if pod.Name == scenarios.BrokerName(broker) {
			return endpointsOf(pod.Address.String(), broker)
		}
	}
	return endpointsOf(loopback(os.Getpid()), h.skippedPorts+broker)
}

func (h *Host) dataDir(broker string) string { return rundir.Data(h.layout.Dir, broker) }

// Start implements driver.Host.
func (h *Host) Start(process string) error {
	if b := h.external[process]; b != nil {
		h.startExternal(b)
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	c := h.children[process]
	h.volumes[process].Idle(false)
	program, err := h.spawner.start(c, h.bridge, h.layout.Secrets)
	if err != nil {
		return err
	}
	h.living.Add(1)
	go h.await(c, c.incarnations, program)
	if _, err := c.clocks.Follow(c.commandPid); err != nil {
		return err
	}
	if _, broker := h.volumes[process]; !broker && !c.companion && !h.synced {
		h.synced = true
		h.living.Go(h.syncVolumes)
	}
	return nil
}

// syncVolumes syncs the data that the brokers wrote before the first client started,
// because power loss during the first boot is not under test.
func (h *Host) syncVolumes() {
	for _, v := range h.volumes {
		_ = v.EndSetup() // disk errors are left for the broker to detect
	}
}

// await waits for a child process to exit, cleans up and reports the exit.
func (h *Host) await(c *child, incarnation int, program *processgroup.Program) {
	err := program.Wait()
	var status *exec.ExitError
	if errors.As(err, &status) {
		err = nil // State has the exit status
	}
	killedLater := h.endTree(c, program.State())
	h.mu.Lock()
	c.gone()
	diedOfStop := c.stopping && program.State() != nil && !program.State().Success()
	c.swallowed = c.swallowed || c.wrapped && diedOfStop
	closing, crashedBy, stopping := h.closing, c.crashedBy, c.stopping
	c.crashedBy = nil
	logStart := c.logStart
	c.output.Sync()
	h.mu.Unlock()
	h.reportDiskEffects(c.name)
	e := exitOf(c.name, incarnation, program.State(), err)
	if e.Err == nil {
		e.Err = logtail.TracerError(h.logOf(c.name), logStart, e.Code)
	}
	if killedLater {
		e.Code, e.Signal, e.How = -1, syscall.SIGKILL, "signal: killed"
	} else if stopping && e.Signal != 0 && e.Signal == c.StopSignal {
		e.Signal = syscall.SIGTERM // the driver knows a graceful stop by this signal
	}
	if crashedBy != nil && !closing {
		if changes, err := h.changeFiles(*crashedBy); err != nil {
			e.Err = fmt.Errorf("apply the %s fault to the broker's disk: %w", crashedBy.Kind, err)
		} else if changes != "" {
			e.How += "; " + changes
		}
	}
	h.living.Done()
	switch {
	case c.companion && closing:
		return
	case c.companion && e.Err == nil: // no fault targets an auxiliary process, and the system cannot work without it
		e.Err = fmt.Errorf("the auxiliary process %s exited unexpectedly: %s; see %s", c.name, e.How, c.log)
	}
	h.exits <- e
}

// endTree ends the descendants of a child that has exited, as a supervisor would. Leftover
// processes would keep the broker's ports and disk busy.
//
// A script that does not exec its broker dies from SIGTERM at once, so the broker is first
// given time for its graceful shutdown. endTree reports whether a kill cut that short.
func (h *Host) endTree(c *child, leader *os.ProcessState) (killedLater bool) {
	const pollEvery = 20 * time.Millisecond
	signals := func() (stopping, killed bool) {
		h.mu.Lock()
		defer h.mu.Unlock()
		return c.stopping, c.killed
	}
	if stopping, _ := signals(); stopping && (leader == nil || !leader.Success()) {
		c.tree.ForwardStop()
		for alive := true; alive && !killedLater; {
			if alive = c.tree.Alive(); alive {
				time.Sleep(pollEvery)
			}
			_, killedLater = signals()
		}
	}
	h.volumes[c.name].Idle(true)
	c.tree.Close()
	return killedLater
}

// exitOf converts a process's final state to a driver.Exit.
func exitOf(process string, incarnation int, state *os.ProcessState, err error) driver.Exit {
	e := driver.Exit{Process: process, Life: incarnation, Err: err}
	if state == nil {
		return e
	}
	e.Code, e.How = state.ExitCode(), state.String()
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		e.Signal = status.Signal()
	}
	return e
}

// Signal implements driver.Host.
func (h *Host) Signal(process string, s syscall.Signal) error {
	if b := h.external[process]; b != nil {
		return h.signalExternal(b, s)
	}
	h.mu.Lock()
	c := h.children[process]
	err := c.signal(s)
	tree := c.tree
	h.mu.Unlock()
	if s == syscall.SIGKILL {
		h.volumes[process].Idle(true)
	}
	if err != nil || s != syscall.SIGSTOP {
		return err
	}
	return tree.AwaitStopped()
}

// Tell implements driver.Host.
func (h *Host) Tell(process, line string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.children[process].sendCommand(line)
}

// Exits implements driver.Host.
func (h *Host) Exits() <-chan driver.Exit { return h.exits }

// LastWords implements driver.Host.
func (h *Host) LastWords(process string) (words string, crash bool) {
	var start int64
	h.mu.Lock()
	if c := h.children[process]; c != nil {
		start = c.logStart
	}
	h.mu.Unlock()
	return logtail.Since(h.logOf(process), start)
}

// LoseData implements driver.Host.
func (h *Host) LoseData(broker string) error {
	if v := h.volumes[broker]; v != nil {
		return h.spawner.run("find", v.Dir, "-mindepth", "1", "-delete")
	}
	return rundir.EmptyData(h.dataDir(broker))
}

// Can implements driver.Host. Besides signals, this host supports clock, disk, power-loss
// and network faults. For external brokers, network faults go through a proxy.
func (h *Host) Can(f faults.Fault) (why string) {
	switch spec, _ := faults.Find(f.Kind); {
	case len(h.external) > 0 && spec.ByProxy:
		return ""
	case spec.Class == faults.OfNetwork && h.networkErr != nil:
		return "network faults need a network namespace for each process, which requires root: " + h.networkErr.Error()
	case spec.Class == faults.OfNetwork && len(h.external) == 0:
		return h.network.Can(f)
	case spec.Class == faults.OfClock:
		if err := vdso.Can(); err != nil {
			return err.Error()
		}
	case inject.NeedsFUSE(f) && !f.Kind.Spec().CutsPower && h.diskFaultErr != nil:
		return "disk faults need a FUSE mount for each broker, which requires root and /dev/fuse (modprobe fuse): " + h.diskFaultErr.Error()
	case f.Kind.Spec().CutsPower && h.powerLossErr != nil:
		return "power-loss faults need a disk for each broker, which requires root and loop devices: " + h.powerLossErr.Error()
	case !f.Kind.Spec().CutsPower && f.Kind != faults.FileDamage && !disk.Does(f.Kind):
		return fmt.Sprintf("--world process does not support %s faults", f.Kind)
	}
	return ""
}

// Impose implements driver.Host.
func (h *Host) Impose(f faults.Fault) {
	if f.Kind.Spec().CutsPower || f.Kind == faults.FileDamage {
		h.crash(f)
		return
	}
	h.background.Go(func() { h.dispatcher.Inject(h.injector(f), f, h.layout.Plan.SeedOf(f)) })
}

// UndoesDirectories implements driver.DirectoryUndoer.
func (h *Host) UndoesDirectories(f faults.Fault) bool { return f.Model != "" && h.diskFaultErr == nil }

// Lift implements driver.Host.
func (h *Host) Lift(f faults.Fault) { h.background.Go(func() { h.dispatcher.Heal(h.injector(f), f) }) }

// Actuations implements driver.Host.
func (h *Host) Actuations() <-chan driver.Actuation { return h.dispatcher.Actuations() }

// Close implements driver.Host.
func (h *Host) Close() error {
	h.mu.Lock()
	h.closing = true
	h.mu.Unlock()
	h.cancel()
	h.background.Wait()
	h.proxy.Close()
	errs := []error{h.restoreExternal()}
	if h.spawner == nil {
		return errors.Join(errs...)
	}
	h.mu.Lock()
	for _, c := range h.children {
		if err := c.signal(syscall.SIGKILL); !errors.Is(err, os.ErrProcessDone) {
			errs = append(errs, err)
		}
		h.volumes[c.name].Idle(true)
	}
	h.mu.Unlock()
	gone := make(chan struct{})
	go func() {
		h.living.Wait()
		close(gone)
	}()
	select {
	case <-gone:
	case <-time.After(goneWithin):
		errs = append(errs, fmt.Errorf("some processes are still running %v after they were killed", goneWithin))
	}
	for _, v := range h.volumes {
		errs = append(errs, v.Release())
	}
	errs = append(errs, h.bridge.close(), h.releasePlaces())
	h.cell.close()
	h.spawner.close()
	h.spawner = nil
	return errors.Join(errs...)
}
