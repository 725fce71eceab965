package tracer

import (
	"fmt"
	"net"
	"os"
	"path/filepath"

	"pestle/run/internal/tracer/internal/seccomp"
	"pestle/run/internal/tracer/internal/timekeeper"
	"pestle/run/internal/tracer/internal/wake"
)

func clockRules() []seccomp.Rule    { return timekeeper.Rules() }
func fileTimeRules() []seccomp.Rule { return timekeeper.FileRules() }

// openClock leads or follows a run's clock.
func openClock(o Options, loop *wake.Loop) (clock, error) {
	if o.Clock == FollowClock {
		return followClock(o, loop)
	}
	if o.Dir == "" {
		return timekeeper.Lead(loop, -1)
	}
	listener, err := atSocket(o.Dir, clockSocketName, net.ListenUnix)
	if err != nil {
		return nil, fmt.Errorf("create the socket of the clock: %w", err)
	}
	listener.SetUnlinkOnClose(false)
	if err := os.Chmod(filepath.Join(o.Dir, clockSocketName), 0o666); err != nil { // followers run as any user
		return nil, err
	}
	fd, err := takeDescriptor(listener)
	if err != nil {
		return nil, err
	}
	return timekeeper.Lead(loop, fd)
}

func followClock(o Options, loop *wake.Loop) (clock, error) {
	leader, err := dial(o.Dir, clockSocketName)
	if err != nil {
		return nil, err
	}
	fd, err := takeDescriptor(leader)
	if err != nil {
		return nil, err
	}
	return timekeeper.Follow(loop, fd, o.Instance)
}
