package tracer

import (
	"bufio"
	"encoding/gob"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"

	"pestle/internal/preload"
)

// This file starts a program that cannot be traced.

func dial(dir, name string) (*net.UnixConn, error) {
	return atSocket(dir, name, func(network string, address *net.UnixAddr) (*net.UnixConn, error) {
		return net.DialUnix(network, nil, address)
	})
}

// dialHarness connects an instance to the harness. It returns nil if the program is no instance, or
// if the harness does not answer.
func dialHarness(o Options) *net.UnixConn {
	if o.ClockOnly {
		return nil
	}
	conn, err := dial(o.Dir, SocketName)
	if err != nil {
		fmt.Fprintf(os.Stderr, "pestle: %s is not traced, because the harness does not answer in %s: %v\n", o.Instance, o.Dir, err)
	}
	return conn
}

// runUntraced says why tracing is impossible, and replaces this process with the program. harness
// is a connection on which nothing has been sent, or nil.
func runUntraced(o Options, harness *net.UnixConn, why error) error {
	if harness != nil {
		events := gob.NewEncoder(harness)
		_, err := bufio.NewReader(harness).ReadBytes('\n')                                                                 // the first order
		_ = errors.Join(err, events.Encode(Hello{Instance: o.Instance, Service: o.Service}), events.Encode(untraced(why))) // the service runs without a harness too
	}
	if o.Clock == LeadClock {
		_ = os.Setenv(UnskippedVariable, why.Error()) // the name is valid
	}
	return execute(o.Args)
}

// execute replaces this process with a command.
func execute(args []string) error {
	path, err := exec.LookPath(args[0])
	if err == nil {
		err = syscall.Exec(path, args, preload.For(path))
	}
	return fmt.Errorf("start %s: %w; check the service's command", args[0], err)
}
