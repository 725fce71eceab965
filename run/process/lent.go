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
	"path/filepath"
	"syscall"
	"time"

	"pestle/faults"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
	"pestle/systems/target"
)

const (
	// goesOn is how long a broker may go on after the command that was to kill or pause
	// it; one that is asked to stop may take as long as a command.
	goesOn = 10 * time.Second

	// askWithin is how long an answer of a broker is waited for that is to stand still.
	askWithin = 500 * time.Millisecond
)

// lent is a broker that ran before this run and goes on after it. Its owner's commands
// do to it what signals do to a child.
type lent struct {
	target.Node
	number int
	lives  int // from 1, which began before this run; for who starts it
}

func (b *lent) name() string { return scenarios.BrokerName(b.number) }

// debt is what is owed to the broker: one of its commands, or nothing.
func (h *Host) debt(b *lent, command string, args []string) debt {
	d := debt{Broker: b.name(), Key: fmt.Sprintf("target.running.%d.%s", b.number-1, command), Args: args, Log: h.logOf(b.name())}
	if command == "start" {
		d.Address = b.Address
	}
	return d
}

// borrow puts the proxy between the clients and the brokers of target.running, and returns
// the address at which a client reaches a broker. As with the brokers that Pestle starts, a
// client that publishes over HTTP finds that at the next port.
func (h *Host) borrow() (func(client string, broker int) string, error) {
	for i, n := range h.layout.Plan.Target.Running {
		b := &lent{Node: n, number: i + 1}
		h.lent[b.name()] = b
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
			broker := h.lent[scenarios.BrokerName(i+1)]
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

// startLent starts a broker that this run has ended.
func (h *Host) startLent(b *lent) {
	if b.lives++; b.lives == 1 {
		return
	}
	h.deeds.Go(func() {
		if err := h.pay(h.debt(b, "start", b.Start)); err != nil {
			h.tell(driver.Exit{Process: b.name(), Err: err})
		}
	})
}

// tell tells of an end, if anybody still listens.
func (h *Host) tell(e driver.Exit) {
	select {
	case h.exits <- e:
	case <-h.ctx.Done():
	}
}

// pay pays a debt, which is none any more then.
func (h *Host) pay(d debt) error {
	if err := d.pay(h.ctx); err != nil {
		return err
	}
	d.Args = nil
	return h.owe(d)
}

// strikeLent does to a broker what a signal does, and makes sure that it was done. What
// has begun is waited for before the brokers are given back.
func (h *Host) strikeLent(b *lent, s syscall.Signal) error {
	h.mu.Lock()
	if h.closing {
		h.mu.Unlock()
		return os.ErrProcessDone
	}
	h.deeds.Add(1)
	h.mu.Unlock()
	defer h.deeds.Done()
	switch s {
	case syscall.SIGKILL:
		return h.end(b, s, h.debt(b, "kill", b.Kill), goesOn)
	case syscall.SIGTERM:
		return h.end(b, s, h.debt(b, "stop", b.Stop), commandWithin)
	case syscall.SIGSTOP:
		return h.pause(b)
	}
	return h.pay(h.debt(b, "resume", b.Resume))
}

// end ends a broker. It has ended when a connection from before has, or nobody takes
// one any more: somebody else may start it again at once.
func (h *Host) end(b *lent, s syscall.Signal, command debt, within time.Duration) error {
	before, err := net.DialTimeout("tcp", b.Address, lookWithin)
	if err != nil {
		return os.ErrProcessDone
	}
	if err := errors.Join(h.owe(h.debt(b, "start", b.Start)), command.pay(context.Background())); err != nil {
		before.Close()
		return err
	}
	h.deeds.Go(func() {
		defer before.Close()
		exit := driver.Exit{Process: b.name(), Signal: s, How: "by " + command.Key}
		for end := time.Now().Add(within); h.ctx.Err() == nil && !ended(before) && listens(b.Address); {
			if time.Now().After(end) {
				exit.Err = fmt.Errorf("%s %q has ended, and %s still takes connections on %s", command.Key, command.Args, b.name(), b.Address)
				break
			}
		}
		// Its last socket may be the one that it listens on.
		for end := time.Now().Add(lookWithin); time.Now().Before(end) && listens(b.Address); time.Sleep(lookEvery) {
		}
		h.tell(exit)
	})
	return nil
}

// ended waits a moment for the end of a connection.
func ended(c net.Conn) bool {
	if err := c.SetReadDeadline(time.Now().Add(lookEvery)); err != nil {
		return true
	}
	_, err := io.Copy(io.Discard, c)
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

// pause lets a broker stand still.
func (h *Host) pause(b *lent) error {
	command := h.debt(b, "pause", b.Pause)
	if err := errors.Join(h.owe(h.debt(b, "resume", b.Resume)), command.pay(context.Background())); err != nil {
		return err
	}
	system, err := catalog.Open(h.layout.Plan.Target)
	if err != nil {
		return err
	}
	for end := time.Now().Add(goesOn); time.Now().Before(end); time.Sleep(lookEvery) {
		ctx, cancel := context.WithTimeout(context.Background(), askWithin)
		answers, _ := system.Ready(ctx, systems.Node{Name: b.name(), Number: b.number, Endpoints: h.Address(b.number)})
		cancel()
		if !answers {
			return nil
		}
	}
	return fmt.Errorf("%s %q has ended, and %s still answers", command.Key, command.Args, b.name())
}

// payer is a process that outlives this one, however that ends, and pays its debts.
type payer struct {
	*exec.Cmd
	debts io.WriteCloser
	said  string // file of what it says
}

// owe notes what a broker is owed.
func (h *Host) owe(d debt) error {
	h.owing.Lock()
	defer h.owing.Unlock()
	if h.payer == nil {
		p := &payer{Cmd: exec.Command(h.program, "pay-debts"), said: h.logOf("pay-debts")}
		p.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		log, err := os.Create(p.said)
		if err != nil {
			return err
		}
		defer log.Close()
		p.Stdout, p.Stderr = log, log
		if p.debts, err = p.StdinPipe(); err != nil {
			return err
		}
		if err := p.Start(); err != nil {
			return err
		}
		h.payer = p
	}
	return json.NewEncoder(h.payer.debts).Encode(d)
}

// giveBack waits until the brokers are as they were lent.
func (h *Host) giveBack() error {
	if h.payer == nil {
		return nil
	}
	err := errors.Join(h.payer.debts.Close(), h.payer.Wait())
	if err != nil {
		words, _ := driver.LastWords(h.payer.said)
		return errors.New(words)
	}
	return nil
}

func (h *Host) logOf(process string) string {
	return filepath.Join(h.layout.Dir, "logs", process+".log")
}
