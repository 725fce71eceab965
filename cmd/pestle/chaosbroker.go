package main

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pestle/broker/command"
	"pestle/broker/server"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
	"pestle/cmd/internal/controlport"
	"pestle/faults/clock"
	"pestle/faults/control"
	"pestle/faults/disk"
)

// chaosBrokerCommand returns the broker that the docker world starts for disk, clock and power
// faults. It is a command of its own, so that no flag, variable or file can make `pestle broker`
// damage its data.
func chaosBrokerCommand() *cobra.Command {
	commands := command.Commands(new(chaosMachine))
	cmd := commands[slices.Index(command.Names(), "broker")]
	cmd.ResetCommands()
	cmd.Use = control.BrokerCommand
	cmd.Short = "Run a broker that damages its data on request (started by --world docker)"
	cmd.Long = ""
	cmd.Example = ""
	cmd.Hidden = true
	return cmd
}

// chaosMachine holds the flags of a broker that injects faults into itself.
type chaosMachine struct{ address, disk string }

func (f *chaosMachine) Define(flags *pflag.FlagSet) {
	flags.StringVar(&f.address, "chaos-address", "", "loopback `host:port` of the control port that injects disk, clock and power-loss faults (default: no fault injection)")
	flags.StringVar(&f.disk, "chaos-disk", "honest", "sync `mode` of the disk: honest, slow (takes 20 ms) or lying (reports success without making data durable); requires --chaos-address")
}

// Open returns the broker's file system and clock. With --chaos-address both support
// fault injection, and Open starts the control port that accepts fault requests.
func (f *chaosMachine) Open(path string, log *slog.Logger) (datadir.FS, server.Clock, error) {
	if f.disk != "honest" && f.disk != "slow" && f.disk != "lying" {
		return nil, nil, fmt.Errorf("--chaos-disk is %q; it must be honest, slow or lying", f.disk)
	}
	dir, err := datadir.OpenDir(path)
	if err != nil || f.address == "" {
		if err == nil && f.disk != "honest" {
			err = fmt.Errorf("--chaos-disk %s requires --chaos-address, through which a power loss is injected", f.disk)
		}
		return dir, server.SystemClock(), err
	}
	if _, err := datadir.Check(dir); err != nil { // before the lock file is created
		return nil, nil, err
	}
	l, err := controlport.Listen(f.address)
	if err != nil {
		return nil, nil, err
	}
	// Lock the data directory first: no other process may use it while disk.Open runs.
	lock, err := dir.Lock()
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("data directory: %w", err), l.Close())
	}
	d, err := disk.Open(path, disk.Options{Slow: f.disk == "slow", Lying: f.disk == "lying", Felt: logFaultEffect, MetMessages: logMetMessages})
	if err != nil {
		return nil, nil, errors.Join(err, lock.Close(), l.Close())
	}
	c := clock.New(logFaultEffect)
	go func() { log.Error("the fault injection port stopped", "error", http.Serve(l, controlport.New(d, c))) }()
	log.Warn("fault injection is enabled", "chaos", l.Addr().String(), "disk", f.disk)
	return chaosDir{d, lock}, chaosClock{c}, nil
}

// logFaultEffect logs to standard error that the fault with this number has taken effect.
// Unlike an in-memory counter, the log line survives if the process dies.
func logFaultEffect(ref int) { fmt.Fprintf(os.Stderr, control.Felt, ref) }

func logMetMessages(ref int) { fmt.Fprintf(os.Stderr, control.MetMessages, ref) }

// chaosDir adapts a fault-injecting disk to the broker's datadir.FS interface.
type chaosDir struct {
	*disk.Dir
	lock io.Closer
}

func (d chaosDir) Lock() (io.Closer, error) { return d.lock, nil }

func (d chaosDir) Create(name string) (datadir.File, error) { return asFile(d.Dir.Create(name)) }

func (d chaosDir) Open(name string) (datadir.File, error) { return asFile(d.Dir.Open(name)) }

func asFile(f *disk.File, err error) (datadir.File, error) {
	if err != nil {
		return nil, err
	}
	return f, nil
}

// chaosClock adapts a fault-injecting clock to the broker's server.Clock interface.
type chaosClock struct{ *clock.Clock }

func (c chaosClock) Now() step.Time {
	mono, wall := c.Read()
	return step.Time{Mono: mono, Wall: wall}
}
