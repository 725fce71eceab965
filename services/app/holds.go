package app

import (
	"slices"
	"strconv"
	"strings"

	"pestle/internal/appnote"
	"pestle/internal/processgroup"
	"pestle/services/internal/steps"
)

// This file looks for evidence that a held thread blocks its whole instance, and that its lease is over.

// inspectHold notes an appnote.Blocked if there is such evidence.
func (a *App) inspectHold() {
	others, isHeld := a.tracing.watcher.Bystanders(a.Plan.Target.Title)
	switch {
	case !isHeld || others.Worked:
	case others.Reread && !a.spec.OwnInputs(): // a job library also reads a held job to see whether its lease is over
		a.note(appnote.Blocked{Instance: others.Instance})
	case !others.Wrote && a.isCutOff(others):
		a.note(appnote.Blocked{Instance: others.Instance, CutOff: true})
	}
}

// isCutOff reports whether the brokers have closed all connections of an instance. A socket that was reset
// leaves the kernel's table, so its absence counts only if that table has shown the instance's sockets before.
func (a *App) isCutOff(in steps.Bystanders) bool {
	const looks = 2 // a table that changes while it is read can lack a socket
	if len(in.Connections) == 0 {
		return false
	}
	for range looks {
		open, ok := a.openSockets(in.Instance)
		if !ok {
			return false
		}
		if slices.ContainsFunc(in.Connections, func(inode uint64) bool { return open[inode] }) {
			a.tracing.seenConnected = in.Connections
			return false
		}
	}
	return slices.Equal(a.tracing.seenConnected, in.Connections)
}

// openSockets returns the inodes of the established TCP sockets that an instance can see. It blocks the run,
// which is harmless because that instance stands still.
func (a *App) openSockets(instance string) (open map[uint64]bool, ok bool) {
	open = map[uint64]bool{}
	a.Loop.Block(func() {
		for _, path := range []string{"/proc/net/tcp", "/proc/net/tcp6"} { // a machine without IPv6 lacks the second
			table, err := outputOf(a.background, a.Runtime, instance, processgroup.Invocation{Args: []string{"cat", path}}, surveyWithin)
			ok = ok || err == nil
			addEstablished(open, string(table))
		}
	})
	return open, ok
}

// addEstablished adds the inodes of the established sockets in a table of /proc/net.
func addEstablished(open map[uint64]bool, table string) {
	const stateColumn, inodeColumn, established = 3, 9, "01"
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) <= inodeColumn || fields[stateColumn] != established {
			continue
		}
		inode, err := strconv.ParseUint(fields[inodeColumn], 10, 64)
		if err == nil {
			open[inode] = true
		}
	}
}
