package driver

import (
	"context"
	"errors"
	"syscall"

	"pestle/faults"
	"pestle/systems"
)

// Host runs the processes of a run, for example on this machine or in containers. It starts
// processes and injects faults, but knows nothing of phases, schedules or verdicts.
//
// All methods except Signal and Pid are called from the driver's goroutine only. They start
// their work without waiting for it, and report results on the Exits and Actuations
// channels. A call blocks the whole run, so it should take no more than tens of
// milliseconds. A returned error is a harness failure and ends the run.
type Host interface {
	// Prepare blocks until every process of the layout can be started, but starts none. It
	// fails with systems.ErrMissing if the system under test is not available. Close is
	// called even if Prepare fails.
	Prepare(ctx context.Context, l Layout) error

	// Address returns the endpoints of a broker, numbered from 1. They are known after
	// Prepare and do not change when the broker restarts.
	Address(broker int) systems.Endpoints

	// Start starts or restarts a stopped process. Its output is appended to
	// logs/<process>.log in the run directory. A failure to start is either returned or
	// reported as an Exit with Err set.
	Start(process string) error

	// Signal sends SIGTERM, SIGKILL, SIGSTOP or SIGCONT and returns once the signal is
	// sent, or for SIGSTOP once the process has stopped. It may block and must be safe for
	// concurrent use. If the process has just exited, Signal returns os.ErrProcessDone and
	// an Exit follows.
	Signal(process string, s syscall.Signal) error

	// Pid returns the process's id on this machine, or 0 if it currently has none. It may
	// block and must be safe for concurrent use.
	Pid(ctx context.Context, process string) int

	// Tell sends a control command to a workload process. line has no trailing newline.
	Tell(process, line string) error

	// Exits delivers one value each time a process exits, once all its output is in its
	// log.
	Exits() <-chan Exit

	// LastWords returns the tail of a process's log and reports whether the log shows a
	// crash.
	LastWords(process string) (words string, crash bool)

	// LoseData empties the data directory of a stopped broker.
	LoseData(broker string) error

	// Can returns "" if the host can inject f, and otherwise the reason, such as "the
	// kernel has no nfqueue: …". It is called once for each planned fault, after Prepare.
	// The fault's target may still be a role such as "leader". Every host must support
	// kill, stop, pause, wipe and replace, so Can is not called for them.
	Can(f faults.Fault) (why string)

	// Impose injects a fault other than kill, stop, pause, wipe or replace. The fault's
	// target, peer and side are process names. The host responds with one Actuation that
	// has the edge Imposed or an Err, and reports the fault's effects in further Actuations
	// as it observes them.
	//
	// Faults that end a process (power-loss, out-of-memory) use SIGKILL and produce an
	// Exit. Lift is not called for them: the process is restarted after Fault.For, and the
	// host removes the fault at that restart. A fault with Spec.NewContainer stops its target
	// gracefully, and Lift follows the Exit, to replace the container.
	Impose(f faults.Fault)

	// Lift heals a fault. The host reports the fault's effects so far on the Actuations
	// channel, and then that it was healed or an error. Lift is not called for
	// instantaneous faults. It is not an error if the target has exited.
	Lift(f faults.Fault)

	// Actuations delivers the host's reports on injecting (Impose) and healing (Lift)
	// faults.
	Actuations() <-chan Actuation

	// Close stops all remaining processes and removes everything the host created, except
	// the files in the run directory. It waits until the cleanup is complete.
	Close() error
}

// DirectoryUndoer is a Host whose power losses can undo unsynced changes of directories.
type DirectoryUndoer interface {
	// UndoesDirectories reports whether the power loss f can.
	UndoesDirectories(f faults.Fault) bool
}

// orderedHost is a Host that knows run.Config.StartsAfter.
type orderedHost interface {
	StartsAfter() map[string][]string
}

// slowHost is a Host that can say whether run.Config.SlowStarts applies to it.
type slowHost interface {
	StartsSlowly() bool
}

// Exit reports that a process has exited.
type Exit struct {
	Process string
	Life    int            // which start of the process this was, from 1; may be 0 if Err is set
	Code    int            // exit code; meaningless if Signal or Err is set
	Signal  syscall.Signal // the signal that ended the process, or 0 if it exited on its own
	How     string         // human-readable cause: "exit status 2", "signal: killed", "out of memory"
	Err     error          // set if the process could not be started or waited for, or its environment was lost
}

// Edge is the kind of report that an Actuation makes about a fault.
type Edge uint8

// The kinds of fault reports.
const (
	Looked  Edge = iota // the host checked what the fault has affected so far; see Actuation.On and Actuation.At
	Imposed             // the fault was injected and may take effect from now on
	Lifted              // the fault was healed, and all its effects have been reported
)

// Actuation is a host's report that a fault was injected, took effect, was healed or
// failed.
type Actuation struct {
	Ref      int
	Edge     Edge
	On       []Link // in a progress report (Looked): the processes and links that the fault has affected
	At       int64  // in a progress report: CLOCK_MONOTONIC ns just before the check; unlisted links were unaffected until then
	Evidence string // one human-readable line, such as a counter or an exit code
	Err      error  // names the fault and why injecting or healing it failed; ends the run

	MetMessages bool // with On: the fault has failed a call on a file that holds messages

	Received int64 // in a progress report: bytes that a network fault has met on their way to its target
}

// ErrNoEffect is the Err of an Actuation if the host did not inject a fault because it
// would affect nothing. The run continues, and records the fault as missed.
var ErrNoEffect = errors.New("the fault would have no effect")

// Link identifies the connection between two processes, or a single process if Peer is "".
type Link struct{ Process, Peer string }

// Links converts (process, peer) pairs to Links.
func Links(pairs [][2]string) (links []Link) {
	for _, p := range pairs {
		links = append(links, Link{p[0], p[1]})
	}
	return links
}
