// Package processgroup reports the state of a process group, which holds a broker or a client
// and all of its children. It sends no signals.
//
//	err := syscall.Kill(-group, syscall.SIGSTOP)
//	err = processgroup.AwaitStopped(group)
package processgroup
