// Package socket provides what package net lacks: non-blocking writes, which are cheaper
// than waking a goroutine, the detection of dead connections, and a bound on short-lived
// connections.
package socket

import (
	"net"
	"syscall"
)

// Writer writes to one connection without blocking. The zero value writes nothing.
type Writer struct {
	raw   controller
	layer layer
}

// layer is a connection that encodes its output, and can send it without blocking.
type layer interface{ TryWrite([]byte) (whole bool) }

// NewWriter returns a Writer for sock. If sock is not an operating system socket, the
// Writer writes nothing.
func NewWriter(sock net.Conn) Writer {
	l, _ := sock.(layer)
	return Writer{controllerOf(sock), l}
}

// controller runs system calls on a socket, as a syscall.RawConn does.
type controller interface {
	Control(func(fd uintptr)) error
}

// controllerOf returns nil if sock is not an operating system socket.
func controllerOf(sock net.Conn) controller {
	switch sock := sock.(type) {
	case controller:
		return sock
	case syscall.Conn:
		if raw, err := sock.SyscallConn(); err == nil {
			return raw
		}
	}
	return nil
}

// Write writes as much of data as fits in the socket's send buffer, and returns the number
// of bytes written. It must not run concurrently with other writes to the connection. It
// ignores errors and the write deadline, which the next blocking write reports. That write must
// start with the rest of data.
func (w Writer) Write(data []byte) (n int) {
	if w.layer != nil && len(data) > 0 && w.layer.TryWrite(data) {
		return len(data)
	}
	if w.raw == nil || len(data) == 0 {
		return 0
	}
	// If the connection is closed, Control skips the callback and n stays 0.
	_ = w.raw.Control(func(fd uintptr) { n = sendNow(fd, data) })
	return n
}
