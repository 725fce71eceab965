package systems

import "syscall"

// StopSignaler is a System whose nodes may have their own signal for a graceful stop.
type StopSignaler interface {
	// StopSignal returns the signal that the fault "stop" sends to a node that is ready. A
	// node that is still starting gets SIGTERM, and so do all nodes at the end of a run.
	StopSignal() syscall.Signal
}
