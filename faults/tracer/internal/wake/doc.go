// Package wake lets the tracing thread wait for its tracees, its sockets and a timer at once.
// The thread sleeps in wait4, and the sockets and the timer interrupt that call with a signal.
//
// No call on a socket blocks. The other end may belong to a tracee, which cannot read or write
// while it waits for the tracing thread.
//
//	loop, err := wake.NewLoop()
//	socket, err := loop.Add(fd, func(input []byte) (used int) { … })
//	socket.Write(message)
//	for {
//		loop.Exchange()
//		tid, status, err := loop.Wait(time.Millisecond)
//	}
package wake
