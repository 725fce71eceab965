package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"pestle/faults"
	"pestle/faults/agent"
	"pestle/internal/platform"
	"pestle/run/driver"
)

// answerWithin is the timeout for a network agent, the helper process that injects network
// faults, to start or to respond.
const answerWithin = time.Minute

func ofNetwork(f faults.Fault) bool {
	spec, _ := faults.Find(f.Kind)
	return spec.Class == faults.OfNetwork
}

// makeNetwork gives each process its own network namespace, with a helper process that
// injects faults there, if the plan has network faults. Confined brokers always get one. If
// namespaces cannot be created, all processes stay on the loopback device and Host.Can returns the reason.
func (h *Host) makeNetwork(ctx context.Context) error {
	hasFaults := slices.ContainsFunc(h.layout.Plan.Faults, ofNetwork)
	if len(h.external) > 0 || !hasFaults && !h.confines() {
		return nil
	}
	if h.bridge, h.networkErr = h.spawner.makeBridge(); h.networkErr != nil {
		return nil //nolint:nilerr // the run goes on without these faults, and is inconclusive
	}
	for n, p := range h.layout.Processes {
		if !hasFaults && p.Role != faults.Broker {
			continue
		}
		address, err := h.bridge.subnet.Pod(n)
		if err != nil {
			return err
		}
		if err := h.bridge.plug(p.Name, address); err != nil {
			return fmt.Errorf("create the network namespace of %s: %w", p.Name, err)
		}
		client, err := h.startAgent(p.Name)
		if err != nil {
			return fmt.Errorf("start the network agent of %s: %w", p.Name, err)
		}
		h.network = append(h.network, &agent.Pod{Name: p.Name, Address: address, Agent: client})
	}
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	for _, pod := range h.network {
		report, err := pod.Agent.Report(ctx)
		if err != nil {
			return fmt.Errorf("start the network agent of %s: %w; see %s", pod.Name, err, h.agentLog(pod.Name))
		}
		pod.Abilities = report.Abilities
	}
	return nil
}

func (h *Host) agentLog(process string) string {
	return filepath.Join(h.layout.Dir, "logs", process+".agent.log")
}

// startAgent starts the agent that injects faults into a process's network namespace. The
// agent runs until the host is closed. If it exits earlier the run fails, because its
// faults could not be healed.
func (h *Host) startAgent(process string) (*agent.Client, error) {
	log, err := os.Create(h.agentLog(process))
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(h.ctx, h.program, h.bridge.subnet.Command()...)
	cmd.Stderr = log
	cmd.Env = append(cmd.Environ(), "GOGC=400") // the agent then starts without a garbage collection
	cmd.SysProcAttr = platform.KillWithParent(&syscall.SysProcAttr{Setsid: true})
	in, noIn := cmd.StdinPipe()
	out, noOut := cmd.StdoutPipe()
	if err = errors.Join(noIn, noOut); err == nil {
		err = h.spawner.do(func() error { return h.bridge.within(process, cmd.Start) })
	}
	if err != nil {
		return nil, errors.Join(err, log.Close())
	}
	client := agent.NewClient(struct {
		io.Reader
		io.Writer
	}{out, in}, func(a agent.Answer) { fmt.Fprintf(log, "%s: %s\n", a.Op, a.Err) })
	h.background.Go(func() {
		defer log.Close()
		<-client.Done()
		_ = cmd.Wait() // ProcessState has the exit status
		if h.ctx.Err() != nil {
			return
		}
		words, _ := driver.LastWords(log.Name())
		select {
		case h.exits <- driver.Exit{Process: process, Err: fmt.Errorf("the process's network agent exited unexpectedly (%s); its log ends: %s", cmd.ProcessState, words)}:
		case <-h.ctx.Done():
		}
	})
	return client, nil
}
