package process

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"time"

	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

const (
	// effectTimeout is how long a broker may keep running after its kill or pause command
	// has finished. A graceful stop gets commandWithin instead.
	effectTimeout = 10 * time.Second

	// askWithin is the timeout of the probe that checks that a paused broker has stopped
	// responding.
	askWithin = 500 * time.Millisecond
)

// externalBroker is a broker that runs before and after this run. User-supplied commands
// take the place of signals for it.
type externalBroker struct {
	target.Node
	number       int
	incarnations int // number of Start calls; the first starts nothing, because the broker is already running
}

func (b *externalBroker) name() string { return scenarios.BrokerName(b.number) }

// commandFor builds a user-supplied command that controls the external broker b. It takes
// the command's scenario key, such as "start", and its command line.
func (h *Host) commandFor(b *externalBroker, command string, args []string) brokerCommand {
	d := brokerCommand{Broker: b.name(), Key: fmt.Sprintf("target.running.%d.%s", b.number-1, command), Args: args, Dir: h.layout.Dir}
	d.secrets, d.ended = h.layout.Secrets, h.ctx.Done()
	if command == "start" {
		d.Address = b.Address
	}
	return d
}

// proxyExternal puts the proxy between the clients and the brokers in target.running. It
// returns a function that gives the address at which a client reaches a broker. As with
// brokers that Pestle starts, the HTTP port is the next port up.
func (h *Host) proxyExternal() (func(client string, broker int) string, error) {
	for i, n := range h.layout.Plan.Target.Running {
		b := &externalBroker{Node: n, number: i + 1}
		h.external[b.name()] = b
		for _, args := range [][]string{n.Start, n.Kill, n.Stop, n.Pause, n.Resume} {
			if len(args) == 0 {
				continue
			}
			if _, err := exec.LookPath(args[0]); err != nil {
				return nil, fmt.Errorf("command %q of target.running.%d: %w", args, i, err)
			}
		}
	}
	at := map[string]string{}
	for _, p := range h.layout.Processes {
		for i := range h.layout.Plan.Target.Running {
			broker := h.external[scenarios.BrokerName(i+1)]
			if p.Role == faults.Broker {
				continue
			}
			proxied := func(port int) string { return fmt.Sprintf("%s:%d", loopback(os.Getpid()), port+2*len(at)) }
			err := h.proxy.Open(p.Name, broker.name(), proxied(tcpPort), broker.Address)
			if err == nil && p.Role == faults.Producer && h.layout.Plan.Workload.Client == target.OverHTTP {
				err = h.proxy.Open(p.Name, broker.name(), proxied(httpPort), broker.HTTP)
			}
			if err != nil {
				return nil, err
			}
			at[p.Name+" "+broker.name()] = proxied(tcpPort)
		}
	}
	return func(client string, broker int) string { return at[client+" "+scenarios.BrokerName(broker)] }, nil
}

// startExternal restarts an external broker. The first call does nothing, because the
// broker is already running.
func (h *Host) startExternal(b *externalBroker) {
	if b.incarnations++; b.incarnations == 1 {
		return
	}
	h.background.Go(func() {
		if err := h.restore(h.commandFor(b, "start", b.Start)); err != nil {
			h.reportExit(driver.Exit{Process: b.name(), Err: err})
		}
	})
}

// reportExit delivers an exit to the driver unless the host is closing.
func (h *Host) reportExit(e driver.Exit) {
	select {
	case h.exits <- e:
	case <-h.ctx.Done():
	}
}

// restore runs an external broker's start or resume command, and records that the command
// no longer needs to run when the harness exits.
func (h *Host) restore(d brokerCommand) error {
	if err := d.run(h.ctx); err != nil {
		return err
	}
	d.Args = nil
	return h.setPendingRestore(d)
}

// signalExternal emulates a signal with the broker's user-supplied commands and verifies
// the result. Close waits for calls in progress before it restores the brokers.
func (h *Host) signalExternal(b *externalBroker, s syscall.Signal) error {
	h.mu.Lock()
	if h.closing {
		h.mu.Unlock()
		return os.ErrProcessDone
	}
	h.background.Add(1)
	h.mu.Unlock()
	defer h.background.Done()
	switch s {
	case syscall.SIGKILL:
		return h.terminate(b, s, h.commandFor(b, "kill", b.Kill), effectTimeout)
	case syscall.SIGTERM:
		return h.terminate(b, s, h.commandFor(b, "stop", b.Stop), commandWithin)
	case syscall.SIGSTOP:
		return h.pause(b)
	}
	return h.restore(h.commandFor(b, "resume", b.Resume))
}

// terminate runs an external broker's kill or stop command. The broker counts as exited
// once a connection opened beforehand is closed or new connections are refused. Checking
// only the port is not enough, because a supervisor may restart the broker at once.
func (h *Host) terminate(b *externalBroker, s syscall.Signal, command brokerCommand, within time.Duration) error {
	before, err := net.DialTimeout("tcp", b.Address, dialTimeout)
	if err != nil {
		return os.ErrProcessDone
	}
	if err := errors.Join(h.setPendingRestore(h.commandFor(b, "start", b.Start)), command.run(context.Background())); err != nil {
		before.Close()
		return err
	}
	h.background.Go(func() {
		defer before.Close()
		exit := driver.Exit{Process: b.name(), Signal: s, How: "by " + command.Key}
		for end := time.Now().Add(within); h.ctx.Err() == nil && !ended(before) && listens(b.Address); {
			if time.Now().After(end) {
				exit.Err = fmt.Errorf("%s %q finished, but %s still accepts connections on %s", command.Key, command.Args, b.name(), b.Address)
				break
			}
		}
		// The listening socket may be the last one to close, so wait for it too.
		for end := time.Now().Add(dialTimeout); time.Now().Before(end) && listens(b.Address); time.Sleep(pollEvery) {
		}
		h.reportExit(exit)
	})
	return nil
}

// ended reports whether the peer closes c within pollEvery.
func ended(c net.Conn) bool {
	if err := c.SetReadDeadline(time.Now().Add(pollEvery)); err != nil {
		return true
	}
	_, err := io.Copy(io.Discard, c)
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

// pause runs an external broker's pause command and waits until the broker stops
// responding.
func (h *Host) pause(b *externalBroker) error {
	command := h.commandFor(b, "pause", b.Pause)
	if err := errors.Join(h.setPendingRestore(h.commandFor(b, "resume", b.Resume)), command.run(context.Background())); err != nil {
		return err
	}
	system, err := catalog.Open(h.layout.Plan.Target)
	if err != nil {
		return err
	}
	node := systems.Node{Name: b.name(), Number: b.number, Endpoints: h.Address(b.number), Auth: h.layout.Plan.Target.Auth}
	if scripted, ok := system.(systems.Scripted); ok {
		if _, err := scripted.StartAdmin(h.ctx, []systems.Node{node}, h.layout.Plan.Workload.Topic, nil); err != nil {
			return err
		}
		defer func() { h.background.Go(scripted.StopAdmin) }() // it may still be waiting for the paused broker
	}
	for end := time.Now().Add(effectTimeout); time.Now().Before(end); time.Sleep(pollEvery) {
		ctx, cancel := context.WithTimeout(context.Background(), askWithin)
		answers, _ := system.Ready(ctx, node)
		cancel()
		if !answers {
			return nil
		}
	}
	return fmt.Errorf("%s %q finished, but %s still responds", command.Key, command.Args, b.name())
}

// restorer is a helper process that outlives the harness, even if the harness is killed. It
// restarts or resumes the external brokers that the run left stopped or paused.
type restorer struct {
	*exec.Cmd
	commands io.WriteCloser
	logPath  string // path of the helper's log file
}

// setPendingRestore registers the command that restarts or resumes an external broker, in
// case the run ends first. It sends the command to a helper process that outlives the
// harness, starting that process if needed.
func (h *Host) setPendingRestore(d brokerCommand) error {
	h.restorerMu.Lock()
	defer h.restorerMu.Unlock()
	if h.restorer == nil {
		p := &restorer{Cmd: exec.Command(h.program, "pay-debts"), logPath: h.logOf("pay-debts")}
		p.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		log, err := os.Create(p.logPath)
		if err != nil {
			return err
		}
		defer log.Close()
		p.Stdout, p.Stderr = log, log
		if p.commands, err = p.StdinPipe(); err != nil {
			return err
		}
		if err := p.Start(); err != nil {
			return err
		}
		h.restorer = p
	}
	return json.NewEncoder(h.restorer.commands).Encode(d)
}

// restoreExternal makes the helper process restart or resume every external broker that is
// still stopped or paused, and waits for the helper to exit.
func (h *Host) restoreExternal() error {
	if h.restorer == nil {
		return nil
	}
	err := errors.Join(h.restorer.commands.Close(), h.restorer.Wait())
	if err != nil {
		words, _ := driver.LastWords(h.restorer.logPath)
		return errors.New(words)
	}
	return nil
}

func (h *Host) logOf(process string) string {
	return rundir.Log(h.layout.Dir, process)
}
