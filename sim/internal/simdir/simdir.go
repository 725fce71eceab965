//det:ring0

// Package simdir runs the broker's real data directory code (broker/server/datadir) on a
// simulated disk, in virtual time. It owns no randomness and no clock.
//
// The real code blocks in system calls. Each of its three workers therefore runs as a
// coroutine, which is suspended for the latency of every call. Only one coroutine runs at
// a time, and only when the simulator resumes it, so runs stay deterministic.
//
// Each start of a broker draws its number of open files, its way of preallocating, and whether
// calls fail with EMFILE.
//
// The package also checks the system calls against the rules in rules.go, so that a missing
// sync or a leaked descriptor is reported without waiting for an unlucky power loss.
//
//	var mounts simdir.Mounts
//	defer mounts.Close()
//	dir := mounts.Mount(simdir.Config{Disk: d, Rand: stream, Wake: schedule})
//	err := dir.Load(recovery)
//	dir.Submit(effect)
//	dir.Start(now)
//	results := dir.Advance(at, worker) // when the event that Wake scheduled is due
package simdir

import (
	"pestle/broker/core"
	"pestle/broker/step"
	"pestle/history/random"
	"pestle/sim/internal/disk"
	"pestle/sim/invariant"
)

// Worker identifies one of the broker's disk workers. Each executes its effects in order.
type Worker uint8

// The disk workers.
const (
	Writer Worker = iota // writes and syncs
	Maker                // creates, recycles and removes files
	Reader
	workers
)

// Config configures the data directory of one broker process.
type Config struct {
	Disk     *disk.Disk
	Rand     *random.Stream // draws the thresholds of the process, and its shortages of descriptors
	FileSize int64          // size of a journal file in bytes

	// Wake asks for a call of Advance at a virtual time.
	Wake func(at int64, w Worker)
	// Loaded is called with the bytes that Load reads from each journal file. It may be nil.
	Loaded func(file uint64, content []byte)
}

// Result is the outcome of one effect.
type Result struct {
	Effect step.Effect
	Event  step.Event // the event for the core; its Kind is 0 if there is none
	Fatal  error      // a disk error that ends the broker
	Buffer []byte     // to be released once the core has taken this event and the earlier ones; may be nil
}

// Dir is the data directory of one broker process.
type Dir interface {
	// Load feeds the journal to a recovery. It takes no virtual time and sees no I/O errors.
	Load(r *core.Recovery) error
	// Submit queues a disk effect.
	Submit(e step.Effect)
	// Start lets the idle workers begin their queued effects.
	Start(now int64)
	// Advance resumes a worker if its system call is over. The results are valid until the
	// next call of Advance.
	Advance(now int64, w Worker) []Result
	// Release hands back the Buffer of a Result.
	Release(buffer []byte)
	// Retry resumes the workers that found the disk stuck.
	Retry(now int64)
	// SpeedUp divides the remaining time of the system calls in progress by factor.
	SpeedUp(now, factor int64)
	// Busy reports whether a worker is executing an effect.
	Busy(w Worker) bool
	// LastCall returns when a worker last completed a system call.
	LastCall(w Worker) int64
	// SyncHangs reports whether a sync is waiting for a stuck disk.
	SyncHangs() bool
	// Violation returns the first rule that the broker's code broke, or nil.
	Violation() *invariant.Breach
	// Close ends the process. No system call has any effect afterwards.
	Close()
}
