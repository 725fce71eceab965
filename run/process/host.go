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
	"pestle/run/driver"
	"pestle/run/quiet"
	"pestle/scenarios"
	"pestle/systems"
)

// goneWithin is how long a killed process may take to be gone.
const goneWithin = 5 * time.Second

// Host is this machine as the place where the processes of a run live. It
// implements driver.Host.
type Host struct {
	program string // Pestle's own binary
	layout  driver.Layout
	nursery *nursery // nil before Prepare and after Close
	exits   chan driver.Exit

	lent  map[string]*lent // brokers that ran before this run, by name
	proxy *proxy.Proxy     // between these and the clients
	deeds sync.WaitGroup   // what is being done in the background
	owing sync.Mutex
	payer *payer // nil: nothing was owed yet

	watches driver.Watches // of faults that last
	ctx     context.Context
	cancel  context.CancelFunc

	bridge    *bridge       // nil: all processes are on the loopback device
	network   agent.Network // their namespaces at the bridge
	noNetwork error         // why there is none here

	volumes    map[string]*volume // of brokers that have one of their own
	noPower    error              // why no power can be lost here
	noFailure  error              // why no disk can fail here
	actuations chan driver.Actuation

	mu       sync.Mutex
	children map[string]*child
	closing  bool
	settled  bool           // the disks keep what was there before the clients
	living   sync.WaitGroup // their incarnations
}

// NewHost returns the host of one run. program is Pestle's own binary, which is
// the broker and the workload.
func NewHost(program string) *Host {
	h := &Host{
		program: program, exits: make(chan driver.Exit, 64), actuations: make(chan driver.Actuation, faults.MaxFaults), children: map[string]*child{},
		lent: map[string]*lent{}, proxy: proxy.New(),
	}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	return h
}

// Prepare implements driver.Host.
func (h *Host) Prepare(ctx context.Context, l driver.Layout) error {
	h.layout = l
	site := driver.Site{Program: h.program, Dir: l.Dir, Address: h.Address, Flags: []string{"--die-with-stdin"},
		Quiet: filepath.Join(l.Dir, quiet.Dir, quiet.LinkName)}
	reach, err := h.borrow()
	if err != nil {
		return err
	}
	h.nursery = newNursery()
	if err := h.makeNetwork(ctx); err != nil {
		return err
	}
	for _, p := range l.Processes {
		if h.lent[p.Name] != nil {
			continue
		}
		if len(h.lent) > 0 {
			site.Address = func(broker int) systems.Endpoints { return systems.Endpoints{TCP: reach(p.Name, broker)} }
		}
		command, err := l.Command(p, site)
		if err != nil {
			return err
		}
		h.add(p.Name, command)
	}
	var companions []systems.Companion
	if len(h.lent) == 0 {
		if companions, err = l.Prepare(ctx, site); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(l.Processes, func(p scenarios.Process) bool { return p.Role != faults.Broker }) {
		if err := os.Symlink(h.program, site.Quiet); err != nil {
			return fmt.Errorf("make the stop-faults command: %w", err)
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

// makeVolumes gives each broker whose disk can lose its power or fail one of its own.
func (h *Host) makeVolumes() {
	loses := slices.ContainsFunc(h.layout.Plan.Faults, func(f faults.Fault) bool { return f.Kind == faults.PowerLoss })
	h.volumes = map[string]*volume{}
	for _, p := range h.layout.Processes {
		fails := slices.ContainsFunc(h.layout.Plan.Faults, func(f faults.Fault) bool {
			return disk.Does(f.Kind) && (f.Target == p.Name || faults.IsSelector(f.Target))
		})
		if p.Role != faults.Broker || h.lent[p.Name] != nil || !loses && !fails {
			continue
		}
		if len(h.volumes) == 0 {
			if err := h.nursery.private(); err != nil {
				h.noPower, h.noFailure = err, err
				return
			}
		}
		v := &volume{dir: h.dataDir(p.Name)}
		h.volumes[p.Name] = v
		if loses && h.noPower == nil {
			h.noPower = h.nursery.makeImage(v)
		}
		if fails && h.noFailure == nil {
			v.disk = disk.NewLoose()
			if h.noFailure = h.nursery.cover(v); h.noFailure != nil {
				v.disk = nil
			}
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
	if b := h.lent[scenarios.BrokerName(broker)]; b != nil {
		return systems.Endpoints{Call: b.HTTP, TCP: b.Address, HTTP: b.HTTP}
	}
	for _, pod := range h.network {
		if pod.Name == scenarios.BrokerName(broker) {
			return endpointsOf(pod.Address.String(), broker)
		}
	}
	return endpointsOf(loopback(os.Getpid()), broker)
}

func (h *Host) dataDir(broker string) string { return filepath.Join(h.layout.Dir, "data", broker) }

// Start implements driver.Host.
func (h *Host) Start(process string) error {
	if b := h.lent[process]; b != nil {
		h.startLent(b)
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	c := h.children[process]
	h.volumes[process].idle(false)
	cmd, err := h.nursery.start(c, h.bridge)
	if err != nil {
		return err
	}
	h.living.Add(1)
	go h.await(c, c.lives, cmd)
	if _, err := c.clocks.Follow(cmd.Process.Pid); err != nil {
		return err
	}
	if _, broker := h.volumes[process]; !broker && !c.companion && !h.settled {
		h.settled = true
		h.living.Go(h.settle)
	}
	return nil
}

// settle has the disks keep what the brokers wrote before there were clients: a
// machine that loses its power during the first boot is another story.
func (h *Host) settle() {
	for _, v := range h.volumes {
		if v.image != "" {
			_ = h.nursery.settle(v) // a disk that fails is the broker's to notice
		}
	}
}

// await reports the end of an incarnation.
func (h *Host) await(c *child, life int, cmd *exec.Cmd) {
	err := cmd.Wait()
	var status *exec.ExitError
	if errors.As(err, &status) {
		err = nil // the state says it
	}
	// As with any supervisor, what it had started ends with it, if there is something: it
	// would keep the broker's disk in use, and outlive the run.
	_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	h.mu.Lock()
	c.gone()
	closing, dark := h.closing, c.dark && !h.closing
	c.dark = false
	h.mu.Unlock()
	h.volumes[c.name].idle(true)
	h.feltBy(c.name)
	e := exitOf(c.name, life, cmd.ProcessState, err)
	if dark {
		if err := h.nursery.cut(h.volumes[c.name]); err != nil {
			e.Err = fmt.Errorf("cut the power of its disk: %w", err)
		}
	}
	h.living.Done()
	switch {
	case c.companion && closing:
		return
	case c.companion && e.Err == nil: // the system cannot do without it, and no fault has ended it
		e.Err = fmt.Errorf("%s, which the system under test needs beside its nodes, has ended: %s; see %s", c.name, e.How, c.log)
	}
	h.exits <- e
}

// exitOf tells how an incarnation ended.
func exitOf(process string, life int, state *os.ProcessState, err error) driver.Exit {
	e := driver.Exit{Process: process, Life: life, Err: err}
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
	if b := h.lent[process]; b != nil {
		return h.strikeLent(b, s)
	}
	h.mu.Lock()
	c := h.children[process]
	err := c.signal(s)
	pid := 0
	if err == nil {
		pid = c.process.Pid
	}
	h.mu.Unlock()
	if s == syscall.SIGKILL {
		h.volumes[process].idle(true)
	}
	if err != nil || s != syscall.SIGSTOP {
		return err
	}
	return standsStill(pid)
}

// Pid implements driver.Host. It does not know that of a broker that ran already.
func (h *Host) Pid(_ context.Context, process string) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	if c := h.children[process]; c != nil && c.process != nil {
		return c.process.Pid
	}
	return 0
}

// Tell implements driver.Host.
func (h *Host) Tell(process, line string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.children[process].tell(line)
}

// Exits implements driver.Host.
func (h *Host) Exits() <-chan driver.Exit { return h.exits }

// LastWords implements driver.Host.
func (h *Host) LastWords(process string) (words string, crash bool) {
	return driver.LastWords(h.logOf(process))
}

// LoseData implements driver.Host.
func (h *Host) LoseData(broker string) error {
	if v := h.volumes[broker]; v != nil {
		return h.nursery.run("find", v.dir, "-mindepth", "1", "-delete")
	}
	if err := os.RemoveAll(h.dataDir(broker)); err != nil {
		return fmt.Errorf("empty the data directory of %s: %w", broker, err)
	}
	if err := os.MkdirAll(h.dataDir(broker), 0o755); err != nil {
		return fmt.Errorf("make the data directory of %s: %w", broker, err)
	}
	return nil
}

// Can implements driver.Host. Beside signals this world has a broker's clock, its disk
// and its power, and the network or, before brokers that run already, a proxy.
func (h *Host) Can(f faults.Fault) (why string) {
	switch spec, _ := faults.Find(f.Kind); {
	case len(h.lent) > 0 && spec.ByProxy():
		return ""
	case spec.Class == faults.OfNetwork && h.noNetwork != nil:
		return "a process has no network of its own that could fail, which takes root: " + h.noNetwork.Error()
	case spec.Class == faults.OfNetwork && len(h.lent) == 0:
		return h.network.Can(f)
	case spec.Class == faults.OfClock:
		if err := vdso.Can(); err != nil {
			return err.Error()
		}
	case disk.Does(f.Kind) && h.noFailure != nil:
		return "a broker has no disk of its own that could fail, which takes root and /dev/fuse (modprobe fuse): " + h.noFailure.Error()
	case f.Kind == faults.PowerLoss && h.noPower != nil:
		return "a broker has no disk of its own whose power could be lost, which takes root and loop devices: " + h.noPower.Error()
	case f.Kind != faults.PowerLoss && !disk.Does(f.Kind):
		return fmt.Sprintf("the world of processes has no %s", f.Kind)
	}
	return ""
}

// Impose implements driver.Host. After a loss of power a broker's disk is as that left
// it before the exit is told.
func (h *Host) Impose(f faults.Fault) {
	if f.Kind != faults.PowerLoss {
		h.deeds.Go(func() { h.disturb(f) })
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	c := h.children[f.Target]
	err := c.signal(syscall.SIGKILL)
	c.dark = err == nil
	h.volumes[f.Target].idle(true)
	h.actuations <- driver.Actuation{Ref: f.Ref, Edge: driver.Imposed, Err: err}
}

// Lift implements driver.Host.
func (h *Host) Lift(f faults.Fault) { h.deeds.Go(func() { h.calm(f) }) }

// Actuations implements driver.Host.
func (h *Host) Actuations() <-chan driver.Actuation { return h.actuations }

// Close implements driver.Host.
func (h *Host) Close() error {
	h.mu.Lock()
	h.closing = true
	h.mu.Unlock()
	h.cancel()
	h.deeds.Wait()
	h.proxy.Close()
	errs := []error{h.giveBack()}
	if h.nursery == nil {
		return errors.Join(errs...)
	}
	h.mu.Lock()
	for _, c := range h.children {
		if err := c.signal(syscall.SIGKILL); !errors.Is(err, os.ErrProcessDone) {
			errs = append(errs, err)
		}
		h.volumes[c.name].idle(true)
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
		errs = append(errs, fmt.Errorf("killed processes are not gone after %v", goneWithin))
	}
	for _, v := range h.volumes {
		errs = append(errs, h.nursery.uncover(v))
	}
	errs = append(errs, h.bridge.close())
	h.nursery.close()
	h.nursery = nil
	return errors.Join(errs...)
}
