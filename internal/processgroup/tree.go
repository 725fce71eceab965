package processgroup

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"pestle/internal/platform"
)

const (
	pollEvery     = 2 * time.Millisecond
	stoppedWithin = 5 * time.Second         // timeout for all processes to act on SIGSTOP
	goneWithin    = 2500 * time.Millisecond // timeout for killed processes to exit and be reaped
	maxScans      = 8                       // limits the search for processes that fork while they are being stopped
)

// Tree is a process, called the leader, and its descendants. Its methods are safe for
// concurrent use.
type Tree struct {
	leader int    // also the ID of the leader's session and process group
	born   uint64 // when the leader started, in clock ticks since boot
	marker string // NAME=value, which the descendants inherit in their environment

	mu       sync.Mutex
	known    map[int]uint64    // start time of each member at the latest scan, by PID
	tethers  map[int]io.Closer // by process group; each kills its group if this process dies
	stop     syscall.Signal    // the signal of a graceful stop in progress, or 0
	alone    bool              // only the leader has got that signal
	paused   bool
	adopting bool
	closed   bool
}

// newTree returns a Tree without a leader. The leader must have the marker in its environment.
func newTree() *Tree {
	return &Tree{marker: "PESTLE_PROCESS_TREE=" + rand.Text(), tethers: map[int]io.Closer{}}
}

// follow sets the leader, which has just been started in a new session.
func (t *Tree) follow(pid int) error {
	tether, err := platform.TetherGroup(pid)
	if err != nil {
		return err
	}
	t.leader = pid
	t.tethers[pid] = tether
	if leader, err := procfs.NewProc(pid); err == nil {
		stat, _ := leader.Stat() // without a start time, a scan only examines more processes
		t.born = stat.Starttime
	}
	return nil
}

// Signal sends SIGKILL, SIGSTOP and SIGCONT to every process. Any other signal asks for a
// graceful stop, and goes only to the leader's process group, because a server shuts down the
// processes that it has moved out of that group. The error is os.ErrProcessDone if no process
// is left.
func (t *Tree) Signal(sig syscall.Signal) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return os.ErrProcessDone
	}
	var members []Process
	switch sig {
	case syscall.SIGKILL:
		t.adopt()
		members = t.freeze() // no process may react to the death of another
		t.signalOtherGroups(members, sig)
	case syscall.SIGSTOP:
		t.paused, members = true, t.freeze()
	case syscall.SIGCONT:
		t.paused, members = false, t.scan()
		t.signalOtherGroups(members, sig)
	default:
		t.adopt()
		t.stop, members = sig, t.scan()
		t.alone = false
	}
	err := syscall.Kill(-t.leader, sig)
	switch {
	case !errors.Is(err, syscall.ESRCH):
		return err
	case len(members) == 0:
		return os.ErrProcessDone
	}
	return nil
}

// StopLeader is like Signal for a graceful stop, but only the leader gets the signal.
func (t *Tree) StopLeader(sig syscall.Signal) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return os.ErrProcessDone
	}
	t.adopt()
	t.stop = sig
	t.alone = true
	members := t.scan()
	if len(members) == 0 && errors.Is(syscall.Kill(-t.leader, 0), syscall.ESRCH) {
		return os.ErrProcessDone
	}
	if err := syscall.Kill(t.leader, sig); !errors.Is(err, syscall.ESRCH) {
		return err
	}
	return nil
}

// signalOtherGroups signals the members outside the leader's process group, children first.
func (t *Tree) signalOtherGroups(members []Process, sig syscall.Signal) {
	for _, p := range slices.Backward(members) {
		if p.PGRP != t.leader {
			_ = syscall.Kill(p.PID, sig) // fails if the process has just exited
		}
	}
}

// freeze sends SIGSTOP to every process, parents first, and returns them.
func (t *Tree) freeze() (members []Process) {
	_ = syscall.Kill(-t.leader, syscall.SIGSTOP) // fails if the group has exited
	sent := map[int]bool{}
	for range maxScans {
		before := len(sent)
		members = t.scan()
		for _, p := range members {
			if p.PGRP != t.leader && !sent[p.PID] {
				sent[p.PID] = true
				_ = syscall.Kill(p.PID, syscall.SIGSTOP)
			}
		}
		if len(sent) == before {
			break
		}
	}
	return members
}

// AwaitStopped waits, after SIGSTOP, until the kernel reports that every process is stopped.
func (t *Tree) AwaitStopped() error {
	// A shell that waits for a stopped child in vfork stays in state D. It cannot run either,
	// because its SIGSTOP is pending.
	running := func(p Process) bool { return p.State == "R" || p.State == "S" }
	stopped := func(p Process) bool { return p.State == "T" || p.State == "t" }
	for began := time.Now(); time.Since(began) < stoppedWithin; time.Sleep(pollEvery) {
		t.mu.Lock()
		members := t.scan()
		if t.paused && slices.ContainsFunc(members, running) {
			t.freeze() // a process may have been born just before its parent stopped
		}
		threadsRun := false
		for _, p := range members {
			threadsRun = t.paused && p.State == "t" && stopThreads(p.PID) || threadsRun
		}
		t.mu.Unlock()
		switch {
		case !slices.ContainsFunc(members, alive):
			return fmt.Errorf("check whether process %d is stopped: %w", t.leader, os.ErrProcessDone)
		case slices.ContainsFunc(members, stopped) && !slices.ContainsFunc(members, running) && !threadsRun:
			return nil
		}
	}
	return fmt.Errorf("process %d or one of its descendants is still running %v after SIGSTOP", t.leader, stoppedWithin)
}

// Alive reports whether some process has not exited.
func (t *Tree) Alive() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.scan(), alive)
}

// ForwardStop passes a graceful stop on to the process groups that the leader's exit has left
// without a parent. A script that started its server dies without doing so.
func (t *Tree) ForwardStop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stop == 0 {
		return
	}
	sent := map[int]bool{t.leader: !t.alone}
	for _, p := range t.scan() {
		if _, hasParent := t.known[p.PPID]; !hasParent && !sent[p.PGRP] {
			sent[p.PGRP] = true
			_ = syscall.Kill(-p.PGRP, t.stop) // fails if the group has just exited
		}
	}
}

// Close kills the remaining processes, and waits until they have been reaped. A server that
// finds the PID of an unreaped process in its lock file refuses to start. Close may be called
// again.
func (t *Tree) Close() {
	for began := time.Now(); time.Since(began) < goneWithin && t.killAndReap(); {
		time.Sleep(pollEvery)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, tether := range t.tethers {
		_ = tether.Close() // cannot fail
	}
	if t.adopting {
		adoptOrphans(false)
	}
	t.tethers, t.adopting, t.closed = nil, false, true
}

// killAndReap kills the members that are alive, reaps those that have exited, and reports
// whether there were any.
func (t *Tree) killAndReap() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	members := t.scan()
	for _, p := range slices.Backward(members) {
		if alive(p) {
			t.adopt()
			_ = syscall.Kill(p.PID, syscall.SIGKILL) // fails if the process has just exited
		}
	}
	return len(members) > 0
}

// adopt makes this process the parent of the members that lose theirs, until Close. Otherwise
// init would reap them, which may take seconds, or forever in a container.
func (t *Tree) adopt() {
	if !t.adopting {
		t.adopting = true
		adoptOrphans(true)
	}
}
