package app

import (
	"cmp"
	"context"
	"io"
	"net/netip"
	"os"
	"time"

	"pestle/faults"
	"pestle/internal/processgroup"
	"pestle/internal/secret"
	"pestle/internal/wait"
	"pestle/services"
)

// Project is a host whose brokers and application are the services of a Compose project. Its
// Prepare starts the brokers. These methods may block, and must be safe for concurrent use.
type Project interface {
	Placer

	// Exec runs a command to its end in the container of a process. With a name from
	// faults.ServiceProcess, that is any running container of the service.
	Exec(ctx context.Context, process string, c processgroup.Invocation, stdout, stderr io.Writer) error

	// Healthy returns nil if a process has started and passes the project's own health check.
	Healthy(ctx context.Context, process string) error

	// Failure returns the reason why the project will not come up, or nil.
	Failure() error

	// ProcessAt returns the process that has an address, and its service. For an outside host, it
	// returns no process and the host's name.
	ProcessAt(netip.Addr) (process, service string)
}

// standIn is a Project that answers the calls to outside hosts. Its methods are those of a Runtime.
type standIn interface {
	OutsideEffects(services.CallPattern) []byte
	OutsideRefusals() []string
}

// publisher is a Project whose services can also be reached through the ports that they publish.
type publisher interface {
	PublisherAt(netip.AddrPort) (process, service string)
}

// querier is a Project with a quicker form of Exec, which relies on a process in the container.
type querier interface {
	Query(ctx context.Context, process string, c processgroup.Invocation, stdout, stderr io.Writer) error
}

const (
	healthyWithin    = 110 * time.Second // for an instance to pass the project's health check at its first start
	brokerWithin     = 2 * healthyWithin // for a broker of the project to accept clients
	checkBrokerEvery = 500 * time.Millisecond
)

// containers is the Runtime of a Compose project.
type containers struct {
	*secret.Hider
	project   Project
	forFaults bool // its commands may kill or stop any process of their container
}

func (r containers) Exec(ctx context.Context, process string, c processgroup.Invocation) (stdout, complaint []byte, err error) {
	var output, errorOutput cappedBuffer
	execute := r.project.Exec
	if quick, ok := r.project.(querier); ok && !r.forFaults {
		execute = quick.Query
	}
	err = execute(ctx, process, c, &output, &errorOutput)
	if err == nil {
		return output.data, nil, nil
	}
	complaint = errorOutput.data
	if len(complaint) == 0 { // the engine says on standard output that there is no such program
		complaint = output.data
	}
	return nil, complaint, err
}

func (r containers) FaultRunner() FaultRunner {
	return containers{Hider: r.Hider, project: r.project, forFaults: true}.runFault
}

// runFault runs a program in the container of the fault's target. What it leaves running stays.
func (r containers) runFault(ctx context.Context, f faults.Fault, c processgroup.Invocation, log *os.File) (kill func(), err error) {
	output, err := outputOf(ctx, r, f.Target, c, time.Duration(f.CommandTimeout()))
	if err == nil {
		_, err = log.Write(output)
	}
	return func() {}, err
}

func (r containers) Health(process string) wait.Check {
	return func(ctx context.Context) error { return r.project.Healthy(ctx, process) }
}

func (r containers) AwaitBroker(ctx context.Context, check wait.Check) error {
	failure := func() error { return cmp.Or(ctx.Err(), r.project.Failure()) }
	limits := wait.Limits{Within: brokerWithin, MinPause: checkBrokerEvery, MaxPause: checkBrokerEvery}
	err := wait.Ready(ctx, limits, func(ctx context.Context) error {
		if err := failure(); err != nil {
			return wait.Final(err)
		}
		return check(ctx)
	})
	if err != nil {
		return failure()
	}
	return nil
}

func (r containers) PeerAt(address string) (process, name string) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return "", ""
	}
	if p, publishes := r.project.(publisher); publishes {
		process, name = p.PublisherAt(at)
	}
	if process != "" {
		return process, name
	}
	return r.project.ProcessAt(at.Addr())
}

func (r containers) OutsideEffects(calls services.CallPattern) []byte {
	if s, answers := r.project.(standIn); answers {
		return s.OutsideEffects(calls)
	}
	return nil
}

func (r containers) OutsideRefusals() []string {
	if s, answers := r.project.(standIn); answers {
		return s.OutsideRefusals()
	}
	return nil
}
