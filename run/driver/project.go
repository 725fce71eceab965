package driver

import (
	"cmp"
	"context"
	"io"
	"net/netip"
	"time"

	"pestle/faults"
	"pestle/run"
	"pestle/systems"
)

// Project is a Host whose brokers and application are the services of a Compose project. Its
// Prepare starts the brokers. These methods may block, and must be safe for concurrent use.
type Project interface {
	Placer

	// Exec runs a command to its end in the container of a process. With a name from
	// scenarios.ServiceProcess, that is any running container of the service.
	Exec(ctx context.Context, process string, c systems.Command, stdout, stderr io.Writer) error

	// Healthy returns nil if a process has started and passes the project's own health check.
	Healthy(ctx context.Context, process string) error

	// Failure returns the reason why the project will not come up, or nil.
	Failure() error

	// ProcessAt returns the process that has an address, and its service.
	ProcessAt(netip.Addr) (process, service string)

	// Redact removes the project's secrets from a text.
	Redact(string) string
}

// Metering is a Host that measures its processes itself, because they have no Pid here.
type Metering interface {
	// Meter returns how long a process ran and how long it waited for a CPU since the last call.
	Meter(ctx context.Context, process string) (ran, waited time.Duration)
}

// projectReadyWithin is the time in which a service must pass its health check at its first start.
const projectReadyWithin = 110 * time.Second

// project returns the run's Project, or nil.
func (l *runner) project() Project {
	p, _ := l.Host.(Project)
	return p
}

// redact removes the secrets of the run's project, if it has one.
func (l *runner) redact(text string) string {
	if p := l.project(); p != nil {
		return p.Redact(text)
	}
	return text
}

func isService(process string) bool {
	role, _ := faults.RoleOf(process)
	return role == faults.Service
}

// startService starts or restarts a service that is neither a broker nor part of the application.
// The run does not wait for it, but judges what depends on it.
func (l *runner) startService(name string) {
	l.check(l.Host.Start(name))
	l.enqueue(run.Event{Kind: run.Ready, Process: name})
}

// awaitProject waits for the brokers of a project, which have only just been started. The checks
// of an existing cluster follow, and report a broker that is still not ready.
func (l *runner) awaitProject(ctx context.Context) error {
	if l.project() == nil {
		return nil
	}
	for _, n := range l.nodes {
		for began := time.Now(); time.Since(began) < 2*projectReadyWithin; time.Sleep(maxProbePause) {
			if err := cmp.Or(ctx.Err(), l.project().Failure()); err != nil {
				return err
			}
			if err := CheckConnection(ctx, l.Plan.Target, n); Rejected(err) {
				break
			} else if err != nil {
				continue
			}
			if ready, _ := l.system.Ready(ctx, n); ready {
				break
			}
		}
	}
	return nil
}
