package compose

import (
	"context"
	"errors"
	"fmt"

	"pestle/compose/program"
	"pestle/run/driver"
)

// Options configures a Host.
type Options struct {
	Program  string       // path of the static binary for the containers; if "", it is found or built
	Progress func(string) // receives a line before each slow step and about leftovers of dead runs; may be nil
	Idle     bool         // for tests: inject nothing but still look for each fault's effects, to check that none is reported
}

// Host runs the processes of one run in Docker containers, with the harness on this machine. It
// implements driver.Host.
type Host struct {
	*podGroup
	connection connection
	setupEnded bool // a producer has been started
}

var _ driver.Host = (*Host)(nil)

// New returns a Host for one run.
func New(o Options) *Host {
	h := &Host{podGroup: newPodGroup(o)}
	h.beforeStart = h.endSetupBefore
	return h
}

// progress returns Progress, or a function that does nothing.
func (o Options) progress() func(string) {
	if o.Progress == nil {
		return func(string) {}
	}
	return o.Progress
}

// Prepare connects to the Docker engine and removes what killed runs left behind. It then
// creates this run's image, network, volumes and containers, and starts each process's
// sidecar agent.
func (h *Host) Prepare(ctx context.Context, l driver.Layout) error {
	if err := h.connect(ctx); err != nil {
		return err
	}
	if other := l.Plan.Target.Program; other != "" {
		if err := program.Unfit(other, h.engine.Facts().Architecture); err != nil {
			return fmt.Errorf("the binary named by target.program cannot run in the containers: %w", err)
		}
	}
	h.layout = l
	if err := h.createShared(ctx); err != nil {
		return err
	}
	return h.prepareWith(ctx, l, h.makePods)
}

// connect opens the connection to the engine. Close must follow even an error.
func (h *Host) connect(ctx context.Context) error {
	err := h.connection.open(ctx, h.options)
	h.engine = h.connection.engine
	return err
}

// Pid implements driver.Host. It returns 0 if the engine runs on another machine, or if the process runs
// under a supervisor.
func (h *Host) Pid(ctx context.Context, process string) int {
	p, err := h.pod(process)
	if err != nil || p.process.supervision != nil || p.process.isDown() {
		return 0
	}
	if known := int(p.pid.Load()); runsHere(known, p.process.id) {
		return known
	}
	_, pid, err := h.pidOf(ctx, process)
	if err != nil || !runsHere(pid, p.process.id) {
		return 0
	}
	p.pid.Store(int64(pid))
	return pid
}

// Close removes every Docker object of the run and waits until they are gone.
func (h *Host) Close() error {
	defer h.cancel()
	if h.engine == nil {
		return nil
	}
	return errors.Join(h.saveDisks(), h.connection.removeRun(h.objects), h.disconnect())
}
