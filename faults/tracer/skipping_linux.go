//go:build amd64 || arm64

package tracer

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"pestle/faults/tracer/internal/seccomp"
	"pestle/faults/tracer/internal/timekeeper"
	"pestle/faults/tracer/internal/wake"
)

func clockRules() []seccomp.Rule    { return timekeeper.Rules() }
func fileTimeRules() []seccomp.Rule { return timekeeper.FileRules() }

func (o Options) clockDir() string { return cmp.Or(o.ClockDir, o.Dir) }

// openClock leads or follows a run's clock.
func openClock(o Options, loop *wake.Loop) (clock, error) {
	if o.Clock == FollowClock {
		return followClock(o, loop)
	}
	if o.clockDir() == "" {
		return timekeeper.Lead(loop, -1)
	}
	listener, err := atSocket(o.clockDir(), clockSocketName, net.ListenUnix)
	if err != nil {
		return nil, fmt.Errorf("create the socket of the clock: %w", err)
	}
	listener.SetUnlinkOnClose(false)
	if err := os.Chmod(filepath.Join(o.clockDir(), clockSocketName), 0o666); err != nil { // followers run as any user
		return nil, err
	}
	fd, err := takeDescriptor(listener)
	if err != nil {
		return nil, err
	}
	return timekeeper.Lead(loop, fd)
}

func followClock(o Options, loop *wake.Loop) (clock, error) {
	leader, err := dial(o.clockDir(), clockSocketName)
	if err != nil {
		return nil, err
	}
	fd, err := takeDescriptor(leader)
	if err != nil {
		return nil, err
	}
	return timekeeper.Follow(loop, fd, o.Instance)
}

// declineClock tells a follower's leader, if there is one, why the program runs in real time.
func declineClock(o Options, why error) {
	if o.Clock != FollowClock {
		return
	}
	if leader, err := dial(o.clockDir(), clockSocketName); err == nil {
		timekeeper.Decline(leader, fmt.Sprintf("%s cannot be traced (%v)", o.Instance, why))
		_ = leader.Close() // the program starts either way
	}
}
