//go:build amd64 || arm64

package timekeeper

import (
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// This file judges a thread that is blocked in a call which may or may not be a wait, such as an open.
// The kernel shows the difference: a wait for another process can be interrupted, and one for a disk
// or a lock of the kernel cannot. The exception is a file system that a program serves.

// stall is a period in which a thread has not run.
type stall struct {
	blocks uint64 // see threadStatus.blocks
	since  int64  // the machine's time at which it was first seen
	asleep bool   // it counts as sleep
}

// A stall must last this long in real time, and longer if the kernel does not say where the thread waits.
const shortestStall, shortestUnexplainedStall = 100 * millisecond, 5 * second

// forkCalls lists the calls in which a parent can wait, without interruption, until its child executes
// a program. The child is judged by itself.
var forkCalls = []int64{unix.SYS_CLONE, unix.SYS_CLONE3}

// fileServerWaits has parts of the names of the kernel's functions that wait for a file server.
var fileServerWaits = []string{"request_wait_answer", "fuse", "p9_", "rpc_", "nfs", "ceph", "cifs", "wait_for_response", "autofs"}

// isBlockedForGood reports whether only another process can end the call in which a thread is blocked.
func (th *thread) isBlockedForGood(number int64) bool {
	status := th.readStatus()
	if !status.isInterruptible() && !slices.Contains(forkCalls, number) {
		return false
	}
	now := realNow()
	if blocks := status.blocks(); blocks != th.stall.blocks {
		th.stall = stall{blocks: blocks, since: now}
	}
	if length := now - th.stall.since; !th.stall.asleep && length >= shortestStall {
		th.stall.asleep = isSleep(th.readProcFile("wchan"), length)
	}
	return th.stall.asleep
}

// isSleep reports whether a stall in a function of the kernel counts as sleep.
func isSleep(function string, length int64) bool {
	if function == "" || function == "0" {
		return length >= shortestUnexplainedStall
	}
	return !slices.ContainsFunc(fileServerWaits, func(part string) bool { return strings.Contains(function, part) })
}
