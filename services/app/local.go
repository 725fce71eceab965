package app

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"time"

	"pestle/faults"
	"pestle/internal/processgroup"
	"pestle/internal/secret"
	"pestle/internal/wait"
	"pestle/services"
)

// CommandStarter is a host that can run the user's programs on this machine. Faults of the kind
// "command" need it.
type CommandStarter interface {
	// StartCommand starts cmd so that it sees the brokers' files and can reach their
	// addresses. It must be safe for concurrent use.
	StartCommand(cmd *exec.Cmd) error
}

// local is the Runtime of processes on this machine.
type local struct {
	*secret.Hider
	plan    services.Plan
	placer  Placer         // nil if the host runs no service
	starter CommandStarter // nil if the host runs no command faults
}

func (local) Exec(ctx context.Context, _ string, c processgroup.Invocation) (stdout, complaint []byte, err error) {
	var output, errorOutput cappedBuffer
	program, err := processgroup.Start(ctx, processgroup.Command{
		Args: c.Args, Env: c.Env, Dir: c.Dir, User: c.User,
		Scope: processgroup.Detached, DiesWithThread: true,
		Stdout: &output, Stderr: &errorOutput,
	})
	if err == nil {
		err = program.Wait()
	}
	return output.data, errorOutput.data, err
}

func (r local) FaultRunner() FaultRunner {
	if r.starter == nil {
		return nil
	}
	return r.runFault
}

func (r local) runFault(ctx context.Context, f faults.Fault, c processgroup.Invocation, log *os.File) (kill func(), err error) {
	limit := time.Duration(f.CommandTimeout())
	ctx, cancel := wait.WithTimeoutCause(ctx, limit, fmt.Errorf("still running after its timeout of %v", limit))
	defer cancel()
	program, err := processgroup.Start(ctx, processgroup.Command{
		Args: c.Args, Env: c.Env, Scope: processgroup.OwnGroup, DiesWithThread: true,
		Stdout: log, Stderr: log, Via: r.starter.StartCommand,
	})
	if err != nil {
		return func() {}, err
	}
	return program.Kill, program.Wait()
}

func (local) Health(string) wait.Check { return nil }

// AwaitBroker does not wait, because the driver starts its brokers later, or they run already.
func (local) AwaitBroker(context.Context, wait.Check) error { return nil }

// PeerAt knows the instances of the service. The name of application.command is "the application".
func (r local) PeerAt(address string) (process, name string) {
	host, port, err := net.SplitHostPort(address)
	if r.placer == nil || err != nil {
		return "", ""
	}
	ip := net.ParseIP(host)
	for _, p := range r.plan.Instances() {
		ownHost, ownPort, _ := net.SplitHostPort(r.placer.Place(p.Name).Address) // an address is valid or empty
		sameHost := ip.IsLoopback() || ip.Equal(net.ParseIP(ownHost))
		if sameHost && port == ownPort {
			return p.Name, cmp.Or(p.Service, "the application")
		}
	}
	return "", ""
}

// OutsideEffects returns nil, because only a Compose project has a stand-in for outside hosts.
func (local) OutsideEffects(services.CallPattern) []byte { return nil }

// OutsideRefusals returns nil, for the same reason.
func (local) OutsideRefusals() []string { return nil }
