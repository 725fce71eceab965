package compose

import (
	"context"
	"fmt"
	"os"
	"strings"

	"pestle/faults"
	"pestle/faults/clock/vdso"
	"pestle/run/inject"
)

// clockInjector injects clock faults into a third-party broker from outside its container.
// The Docker engine must run on this machine.
type clockInjector struct {
	inject.Clock
	group *podGroup
}

// unavailable returns why clock faults cannot be injected, or "". It inspects a container
// to check that the Docker engine runs on this machine.
func (c clockInjector) unavailable(faults.Fault) string {
	ctx, cancel := context.WithTimeout(c.group.ctx, callWithin)
	defer cancel()
	agent := c.group.pods[0].owner
	seen, err := c.group.engine.api.ContainerInspect(ctx, agent)
	if err != nil {
		return "the Docker engine does not report a container's pid: " + err.Error()
	}
	switch err := vdso.Can(); {
	case err != nil:
		return err.Error()
	case os.Geteuid() != 0 || !runsHere(seen.State.Pid, agent):
		return "clock faults in a container require running pestle as root on the Docker engine's machine"
	}
	return ""
}

// clocksOf returns a process's clock state and its pid on the engine's machine. The pid is 0
// if the process is not running.
func (g *podGroup) clocksOf(ctx context.Context, process string) (*vdso.Clocks, int, error) {
	p, pid, err := g.pidOf(ctx, process)
	if err != nil {
		return nil, 0, err
	}
	return &p.clocks, pid, nil
}

// pidOf returns a process's pod and its pid on the engine's machine. The pid is 0 if the
// process is not running.
func (g *podGroup) pidOf(ctx context.Context, process string) (*pod, int, error) {
	p, err := g.pod(process)
	if err != nil {
		return nil, 0, err
	}
	seen, err := g.engine.api.ContainerInspect(ctx, p.process.id)
	if err != nil {
		return nil, 0, fmt.Errorf("look up the pid of %s: %w", process, err)
	}
	return p, seen.State.Pid, nil
}

// runsHere reports whether the local process pid belongs to the given container.
func runsHere(pid int, container string) bool {
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	return strings.Contains(string(groups), container)
}
