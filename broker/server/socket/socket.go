// Package socket provides what package net lacks: non-blocking writes, which are cheaper
// than waking a goroutine, the detection of dead connections, and a bound on short-lived
// connections.
package socket

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// Writer writes to one connection without blocking. The zero value writes nothing.
type Writer struct{ raw syscall.RawConn }

// NewWriter returns a Writer for sock. If sock is not an operating system socket, the
// Writer writes nothing.
func NewWriter(sock net.Conn) Writer {
	has, ok := sock.(syscall.Conn)
	if !ok {
		return Writer{}
	}
	raw, err := has.SyscallConn()
	if err != nil {
		return Writer{}
	}
	return Writer{raw}
}

// Write writes as much of data as fits in the socket's send buffer, and returns the number
// of bytes written. It must not run concurrently with other writes to the connection. It
// ignores errors and the write deadline, which the next blocking write reports.
func (w Writer) Write(data []byte) (n int) {
	if w.raw == nil {
		return 0
	}
	// If the connection is closed, Control skips the callback and n stays 0.
	_ = w.raw.Control(func(fd uintptr) {
		n, _ = unix.SendmsgN(int(fd), data, nil, nil, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
	})
	return max(0, n)
}
