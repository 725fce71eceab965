package processgroup

import "syscall"

// Invocation is a command line, plus the variables ("NAME=value") to add to the host's
// environment.
type Invocation struct {
	Args, Env []string
	Dir       string // working directory with real processes; "" is the harness's

	// These fields apply only with real processes.
	User       *syscall.Credential // the user that runs the command; nil is the harness's
	StopSignal syscall.Signal      // replaces SIGTERM in every graceful stop, unless it is 0
}
