package compose

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/docker/docker/api/types/container"

	"pestle/faults"
	"pestle/history/stream"
	"pestle/run/driver"
	"pestle/run/inject"
)

const oneCPU = int64(1e9) // one CPU, in Docker's NanoCPUs unit

// cpuInjector injects cpu-slow faults through a container's CPU quota.
type cpuInjector struct{ group *podGroup }

// Inject limits the process's container to 1/f.Factor of one CPU, or of its own lower limit.
func (c cpuInjector) Inject(ctx context.Context, f faults.Fault, _ uint64) (inject.Effect, error) {
	pod, err := c.group.pod(f.Target)
	if err != nil {
		return inject.Effect{}, err
	}
	stats, err := c.group.engine.usage(ctx, pod.process.id)
	if err != nil {
		return inject.Effect{}, err
	}
	pod.throttled = stats.CPUStats.ThrottlingData.ThrottledPeriods
	share := min(oneCPU, c.group.cpuLimit(pod)) / f.Factor
	if err := c.group.update(ctx, f.Target, pod.withCPU(share)); err != nil {
		return inject.Effect{}, err
	}
	return inject.Effect{Evidence: fmt.Sprintf("docker: update NanoCPUs=%d", share)}, nil
}

// The default period and the smallest quota of the kernel's CPU limit, in microseconds.
const cpuPeriod, leastQuota = 100_000, 1000

// cpuLimit returns a container's limit without faults. By default that is all CPUs, because the
// engine does not accept 0 as "no limit" in an update.
func (g *podGroup) cpuLimit(p *pod) int64 {
	return cmp.Or(p.limits.NanoCPUs, max(p.limits.CPUQuota, 0)*oneCPU/cmp.Or(p.limits.CPUPeriod, cpuPeriod), oneCPU*int64(g.engine.info.NCPU))
}

// withCPU returns a CPU limit in the unit that the container has, because the engine mixes no two.
func (p *pod) withCPU(share int64) container.Resources {
	if p.limits.CPUQuota > 0 || p.limits.CPUPeriod > 0 {
		return container.Resources{CPUQuota: max(share*cmp.Or(p.limits.CPUPeriod, cpuPeriod)/oneCPU, leastQuota)}
	}
	return container.Resources{NanoCPUs: max(share, oneCPU*leastQuota/cpuPeriod)}
}

// Heal restores the container's own limit.
func (c cpuInjector) Heal(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	pod, err := c.group.pod(f.Target)
	if err != nil {
		return inject.Effect{}, err
	}
	all := c.group.cpuLimit(pod)
	if err := c.group.update(ctx, f.Target, pod.withCPU(all)); err != nil {
		return inject.Effect{}, err
	}
	return inject.Effect{Evidence: fmt.Sprintf("docker: update NanoCPUs=%d", all)}, nil
}

// Sample checks whether the kernel has throttled the container's CPU since the fault was
// injected.
func (c cpuInjector) Sample(ctx context.Context, f faults.Fault) (inject.Effect, error) {
	pod, err := c.group.pod(f.Target)
	if err != nil {
		return inject.Effect{}, err
	}
	stats, err := c.group.engine.usage(ctx, pod.process.id)
	if err != nil || stats.CPUStats.ThrottlingData.ThrottledPeriods <= pod.throttled {
		return inject.Effect{}, err
	}
	return inject.Effect{On: inject.OnTarget(f, true)}, nil
}

func (c cpuInjector) unavailable(faults.Fault) string {
	if !c.group.engine.info.CPUCfsQuota {
		return "the Docker engine cannot limit a container's CPU time"
	}
	return ""
}

// Parameters of the out-of-memory fault.
const (
	// headroom is the bytes allowed above the current usage. It exceeds the size of Pestle's program,
	// or the kernel would kill the process that uses it up in place of a small first process.
	headroom   = 96 << 20
	limitTries = 20 // attempts to set the limit, since usage may grow past it meanwhile
	pollEvery  = 5 * time.Millisecond
)

// hogCommand is the Pestle subcommand that uses up a container's memory until the kernel
// kills the container's main process.
const hogCommand = "hog"

// memoryInjector injects out-of-memory faults through a container's memory limit.
type memoryInjector struct {
	inject.OneShot
	group *podGroup
}

// Inject limits the process's container to slightly more than its
// current usage, starts a second process that consumes the rest, and waits until the kernel
// kills the main process. It then restores its own limit for the restart. If the process had
// already exited, it returns os.ErrProcessDone.
func (m memoryInjector) Inject(ctx context.Context, f faults.Fault, _ uint64) (out inject.Effect, err error) {
	pod, err := m.group.pod(f.Target)
	if err != nil {
		return inject.Effect{}, err
	}
	if !pod.process.expectOOM() {
		return inject.Effect{}, os.ErrProcessDone
	}
	defer func() {
		own := container.Resources{Memory: cmp.Or(pod.limits.Memory, m.group.engine.info.MemTotal), MemorySwap: cmp.Or(pod.limits.MemorySwap, -1)}
		ctx, cancel := uncancelable(ctx) // remove the limit even after a failure: the restarted process needs memory
		defer cancel()
		err = errors.Join(err, m.group.update(ctx, f.Target, own))
	}()
	limit, err := m.group.squeeze(ctx, pod)
	if err != nil {
		return inject.Effect{}, err
	}
	if err := m.starve(ctx, f, pod); err != nil {
		return inject.Effect{}, fmt.Errorf("start the process that exhausts the container's memory: %w", err)
	}
	died, err := m.group.awaitDeath(ctx, pod)
	if err != nil {
		return inject.Effect{}, err
	}
	return inject.Effect{Evidence: fmt.Sprintf("docker: update Memory=%d; %s", limit, died)}, nil
}

// starve runs the process that uses up a container's memory, until that process ends. The fault is
// dated to the last moment at which that process saw its victim unharmed.
func (m memoryInjector) starve(ctx context.Context, f faults.Fault, p *pod) error {
	known := stream.Now()
	_, streams, err := p.process.beginExec(ctx, container.ExecOptions{Cmd: []string{programPath, hogCommand}})
	if err != nil {
		seen, unseen := m.group.engine.api.ContainerInspect(ctx, p.process.id)
		if unseen == nil && !seen.State.Running { // the process may have hit the limit on its own
			return nil
		}
		return err
	}
	defer streams.Close()
	defer context.AfterFunc(ctx, streams.Close)()
	for lines := bufio.NewScanner(standardOutput(streams)); lines.Scan(); {
		unharmed, _ := strconv.ParseInt(lines.Text(), 10, 64) // a torn line gives an earlier time
		if unharmed > known {
			known = unharmed
			m.group.dispatcher.Report(driver.Actuation{Ref: f.Ref, Edge: driver.Looked, At: known})
		}
	}
	return nil
}

// squeeze sets a container's memory limit just above its current usage and returns the
// limit.
func (g *podGroup) squeeze(ctx context.Context, p *pod) (int64, error) {
	room := int64(headroom)
	for try := 1; ; try++ {
		stats, err := g.engine.usage(ctx, p.process.id)
		if err != nil {
			return 0, err
		}
		limit := max(int64(stats.MemoryStats.Usage), p.limits.MemoryReservation) + room
		err = g.update(ctx, p.Name, container.Resources{Memory: limit, MemorySwap: limit})
		if err == nil || try == limitTries {
			return limit, err
		}
		room += headroom // usage grew in the meantime
	}
}

// awaitDeath waits until the kernel's OOM killer has killed the container's process and
// returns the evidence.
//
// The evidence is the exit by SIGKILL, which has no other source during this fault. The
// engine's own out-of-memory flag is unreliable: with cgroup v1 the notification can be
// lost.
func (g *podGroup) awaitDeath(ctx context.Context, p *pod) (string, error) {
	for {
		seen, err := g.engine.api.ContainerInspect(ctx, p.process.id)
		switch {
		case ctx.Err() != nil:
			return "", fmt.Errorf("the process is still running although its memory was exhausted: %w", ctx.Err())
		case err != nil:
			return "", fmt.Errorf("check whether the process is still running: %w", err)
		case !seen.State.Running && exitOf(seen.State.ExitCode, false).Signal != syscall.SIGKILL:
			return "", fmt.Errorf("the process exited with status %d before it ran out of memory: %w", seen.State.ExitCode, os.ErrProcessDone)
		case !seen.State.Running:
			return fmt.Sprintf("killed, exitCode=%d", seen.State.ExitCode), nil
		}
		select {
		case <-ctx.Done():
		case <-time.After(pollEvery):
		}
	}
}

func (m memoryInjector) unavailable(faults.Fault) string {
	if !m.group.engine.info.MemoryLimit {
		return "the Docker engine cannot limit a container's memory"
	}
	return ""
}

// update changes the resource limits of a process's container.
func (g *podGroup) update(ctx context.Context, process string, r container.Resources) error {
	p, err := g.pod(process)
	if err != nil {
		return err
	}
	if _, err := g.engine.api.ContainerUpdate(ctx, p.process.id, container.UpdateConfig{Resources: r}); err != nil {
		return fmt.Errorf("set the resource limits of %s's container: %w", process, err)
	}
	return nil
}

// usage returns a container's CPU and memory statistics.
func (e *Engine) usage(ctx context.Context, id string) (stats container.StatsResponse, err error) {
	answer, err := e.api.ContainerStatsOneShot(ctx, id)
	if err != nil {
		return stats, fmt.Errorf("read the container's resource usage: %w", err)
	}
	defer answer.Body.Close()
	if err := decode(answer.Body, &stats); err != nil {
		return stats, fmt.Errorf("read the container's resource usage: %w", err)
	}
	return stats, nil
}

// isGone reports whether err means that the process had already exited.
func isGone(err error) bool { return errors.Is(err, os.ErrProcessDone) }

// kill sends SIGKILL to a pod's process. It is not an error if the process has already
// exited.
func (g *podGroup) kill(ctx context.Context, p *pod) error {
	if err := g.signal(ctx, p, syscall.SIGKILL); err != nil && !isGone(err) {
		return err
	}
	return nil
}
