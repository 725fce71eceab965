package client

import (
	"context"

	"pestle/faults/tracer"
)

// Trace runs a command as an instance of a service, and reports its reads and writes to the
// harness that listens in dir. It ends this process as the command ends, and returns only if the
// command could not be started.
func Trace(ctx context.Context, dir, instance, service string, args []string) error {
	return Launch(ctx, Launcher{Dir: dir, Instance: instance, Service: service, Args: args})
}

// Launcher describes a command that runs under Pestle's tracer.
type Launcher = tracer.Options

// Launch is Trace with all options, such as those of the run's clock.
func Launch(ctx context.Context, l Launcher) error { return tracer.Run(ctx, l) }
