// Package tracer runs unmodified programs under ptrace, for two purposes. It reports a service's
// reads and writes to the harness, and holds a thread or makes a call fail when the harness says so. It
// never interprets the data; package steps does. Of a broker, it reports the file operations instead,
// to package fileops. It also puts programs on a clock that skips idle time;
// package timekeeper keeps that clock.
//
//	err := tracer.Run(ctx, tracer.Options{Dir: dir, Instance: "worker-1", Service: "worker", Args: args})
//	// Run returns only if the program could not be started.
//
// The process that calls Run is the launcher. It is the parent of the program, so it needs no
// privilege. A seccomp filter stops the program only at the calls of interest. The program has a
// process group of its own, to which the launcher forwards signals, so a signal arrives once
// whether it was sent to the launcher or to the launcher's group. If the launcher dies, the
// kernel kills the program, and skips the calls at which its threads were stopped.
//
// A thread has only one tracer. A launcher that is itself on a clock therefore asks its own
// tracer to report the service's calls, and then becomes the service.
//
// # Failed calls
//
// The tracer needs no proxy and no privilege. It copies the descriptor of the service's socket
// with pidfd_getfd, and disconnects it for a reset. For a silence or an answer of HTTP, it stops
// the service's threads and connects the same socket to one of its own, so the service sees no
// reset and its epoll sets stay valid. For a late reply, a full disk and a refused connection, it
// completes the system call in the kernel's place. TCP's timers run in real time, so the tracer
// reads the socket's options and ends a silence itself. Data that arrives within a second of a
// silenced request's first bytes counts as acknowledged. Later data starts TCP's retransmission
// limit, even if a stalled machine delayed it.
package tracer

// Options describes one start of a program.
type Options struct {
	Dir      string   // the directory of the harness's sockets
	Instance string   // the name of the process in the plan
	Service  string   // the name that all instances of the same program share
	Args     []string // the program's command, which must not be empty
	Files    string   // if set, only the file operations in this directory are reported

	OnlySyncs bool // of those operations, only sync and syncfs are reported

	Clock     ClockRole
	ClockOnly bool   // the program is no instance of the service under test, so its calls are not reported
	ClockDir  string // the directory of the clock's socket, if that is not Dir

	UnderInit bool // the launcher is the child of a container's init, which ends the container when that child exits

	DropPtrace bool     // the same as SYS_PTRACE in Borrowed
	Borrowed   []string // the capabilities that the launcher's container has only for the launcher, such as KILL
}

// ClockRole says how a launcher takes part in a run's clock.
type ClockRole string

// A run that skips idle time has one leader, whose program is the harness.
const (
	RealTime    ClockRole = ""
	LeadClock   ClockRole = "lead"   // followers may join in its directory, if it has one
	FollowClock ClockRole = "follow" // for a program that the harness does not start itself
)

// UnskippedVariable is set for the program of a leader that cannot keep a clock. It holds the
// reason as a clause.
const UnskippedVariable = "PESTLE_TRACE_UNSKIPPED"
