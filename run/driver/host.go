package driver

import (
	"context"
	"syscall"

	"pestle/faults"
	"pestle/systems"
)

// Host is where the processes of a run live: this machine, containers, a test.
// It knows how a process is started and hurt, and nothing of phases, schedules
// or verdicts.
//
// One goroutine, the driver's, calls it, but for Signal and Pid. No call waits for what
// it begins: what became of it comes on the channels. A call may take some ten
// milliseconds; while it does, the whole run stands still. An error of a call
// is a failure of the harness and ends the run.
type Host interface {
	// Prepare makes everything but processes, and does wait: after it every
	// process of the layout can be started. It fails with systems.ErrMissing when
	// the system under test is not to be had here. Close is called whether it
	// failed or not.
	Prepare(ctx context.Context, l Layout) error

	// Address tells where a broker is reached, by its number from 1. It is known
	// once Prepare is over, and stays the same when the broker is started again.
	Address(broker int) systems.Endpoints

	// Start begins an incarnation of a process that does not run. Its output is
	// appended to logs/<process>.log of the run directory. That it could not be
	// started is the error, or an Exit with Err.
	Start(process string) error

	// Signal sends SIGTERM, SIGKILL, SIGSTOP or SIGCONT, and has sent it when it
	// returns; after SIGSTOP the process does stand still. It is called while other
	// calls, also of itself, are under way, and may take its time. Of a process that
	// has just ended by itself its error is os.ErrProcessDone: its Exit is on the
	// way.
	Signal(process string, s syscall.Signal) error

	// Pid returns the id that a process has on this machine, or 0 if it has none now.
	// It is called while other calls are under way, and may take its time.
	Pid(ctx context.Context, process string) int

	// Tell writes one control line, without its newline, to a workload process.
	Tell(process, line string) error

	// Exits has one value for each incarnation that was started, once it is gone
	// and its last output is in its log.
	Exits() <-chan Exit

	// LastWords are the last lines of a process's log, and whether they are those
	// of a crash.
	LastWords(process string) (words string, crash bool)

	// LoseData empties the data directory of a broker that does not run.
	LoseData(broker string) error

	// Can tells why it cannot carry a fault out, in a clause for the verdict
	// ("the kernel has no nfqueue: …"), or "". It is asked once for each fault of
	// the plan after Prepare. The fault's target may be a selector still. Kill,
	// stop, pause, wipe and replace are not asked for: every host has them.
	Can(f faults.Fault) (why string)

	// Impose begins a fault that is none of those five. Its target, peer and side
	// are processes. The host answers with one Actuation of Imposed, or one with
	// Err, and tells by others what the fault has changed, as it finds out.
	//
	// Faults that end a process (power-loss, out-of-memory) end it by SIGKILL; its
	// Exit shows it. They are not lifted: the process is started again after
	// Fault.For, and the host undoes then what kept it from working.
	Impose(f faults.Fault)

	// Lift ends a fault. The host tells what it has changed by then, and answers
	// with one Actuation of Lifted, or one with Err. Faults that are over at once
	// (Spec.MaxFor 0) are not lifted. That the target does not run any more is no
	// error.
	Lift(f faults.Fault)

	// Actuations tells of Impose and Lift.
	Actuations() <-chan Actuation

	// Close ends what still runs, removes what the host made, but for the files
	// of the run directory, and waits until it is gone.
	Close() error
}

// Exit is the end of an incarnation.
type Exit struct {
	Process string
	Life    int            // which incarnation, from 1: how often Start was called; 0 with Err: none in particular
	Code    int            // exit code; meaningless when Signal is set or Err is
	Signal  syscall.Signal // that ended it; 0: it ended itself
	How     string         // the same for people: "exit status 2", "signal: killed", "out of memory"
	Err     error          // the incarnation could not be started, its end not be seen, or what it lives in is lost
}

// Edge is what an Actuation tells of a fault.
type Edge uint8

// The edges.
const (
	Looked  Edge = iota // somebody has looked at what it has changed: On, until At
	Imposed             // it was carried out; what it changes from now on it is the cause of
	Lifted              // it is healed, and has changed nothing more than was told
)

// Actuation tells what became of a fault.
type Actuation struct {
	Ref      int
	Edge     Edge
	On       []Link // Looked: what it had changed something of when it was looked at
	At       int64  // Looked: CLOCK_MONOTONIC ns of before the look; a later one finds all that is not in On
	Evidence string // for people, one line: a counter, an exit code
	Err      error  // it could not be done, and says which fault and why: the run ends
}

// Link is a process, or two: what is between them.
type Link struct{ Process, Peer string }

// Links returns pairs of a process and its peer as links.
func Links(pairs [][2]string) (links []Link) {
	for _, p := range pairs {
		links = append(links, Link{p[0], p[1]})
	}
	return links
}
