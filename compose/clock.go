package compose

import (
	"context"
	"fmt"
	"os"
	"strings"

	"pestle/faults"
	"pestle/faults/clock/vdso"
	"pestle/run/driver"
)

// skewClock injects a clock fault into a third-party broker from outside, by patching the
// vDSO in the memory of its processes. The engine must run on this machine.
func (h *Host) skewClock(ctx context.Context, f faults.Fault) (outcome, error) {
	pod, pid, err := h.pidOf(ctx, f.Target)
	if err != nil {
		return outcome{}, err
	}
	return outcome{evidence: "vDSO: changed"}, pod.clocks.Impose(f, pid)
}

func (h *Host) sampleClock(ctx context.Context, f faults.Fault) (outcome, error) {
	pod, pid, err := h.pidOf(ctx, f.Target)
	if err != nil {
		return outcome{}, err
	}
	felt, err := pod.clocks.Follow(pid)
	return outcome{on: readBy(f, felt)}, err
}

func (h *Host) healClock(ctx context.Context, f faults.Fault) (outcome, error) {
	pod, pid, err := h.pidOf(ctx, f.Target)
	if err != nil {
		return outcome{}, err
	}
	felt, err := pod.clocks.Lift(f.Ref, pid)
	return outcome{on: readBy(f, felt), evidence: vdso.Evidence(felt)}, err
}

func readBy(f faults.Fault, felt bool) []driver.Link {
	if !felt {
		return nil
	}
	return []driver.Link{{Process: f.Target}}
}

// pidOf returns a process's pod and its pid on the engine's machine. The pid is 0 if the
// process is not running.
func (h *Host) pidOf(ctx context.Context, process string) (*pod, int, error) {
	p, err := h.pod(process)
	if err != nil {
		return nil, 0, err
	}
	seen, err := h.engine.api.ContainerInspect(ctx, p.process.id)
	if err != nil {
		return nil, 0, fmt.Errorf("look for its process: %w", err)
	}
	return p, seen.State.Pid, nil
}

// Pid implements driver.Host. It returns 0 if the engine runs on another machine.
func (h *Host) Pid(ctx context.Context, process string) int {
	if p, pid, err := h.pidOf(ctx, process); err == nil && runsHere(pid, p.process.id) {
		return pid
	}
	return 0
}

// runsHere reports whether the local process pid belongs to the given container.
func runsHere(pid int, container string) bool {
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
	return strings.Contains(string(groups), container)
}

// canSkewClock returns the reason why clock faults cannot be injected from outside, or "".
// It uses an agent's container to check that the engine's pids are this machine's.
func (h *Host) canSkewClock(faults.Fault) string {
	ctx, cancel := context.WithTimeout(h.ctx, callWithin)
	defer cancel()
	agent := h.pods[0].owner
	seen, err := h.engine.api.ContainerInspect(ctx, agent)
	if err != nil {
		return "the engine does not tell the process of a container: " + err.Error()
	}
	switch err := vdso.Can(); {
	case err != nil:
		return err.Error()
	case os.Geteuid() != 0 || !runsHere(seen.State.Pid, agent):
		return "the clock of a container's process can be set wrong by root on the machine of the engine only"
	}
	return ""
}
