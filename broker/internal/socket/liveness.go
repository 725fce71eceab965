package socket

import (
	"errors"
	"net"
	"time"
)

// tcpConn is a *net.TCPConn, or a type that stands for one.
type tcpConn interface {
	net.Conn
	SetKeepAliveConfig(net.KeepAliveConfig) error
}

// DetectDeadPeer makes a TCP connection fail once the other machine has acknowledged
// nothing for about the given time, whether or not there is data to send. By default the
// kernel retransmits for many minutes, at intervals that grow to two minutes. It does
// nothing for other kinds of connection.
func DetectDeadPeer(sock net.Conn, after time.Duration) error {
	tcp, ok := sock.(tcpConn)
	if !ok {
		return nil
	}
	// The kernel counts keepalive times in whole seconds.
	probes := net.KeepAliveConfig{Enable: true, Idle: max(after/2, time.Second), Interval: time.Second, Count: max(1, int(after/2/time.Second))}
	return errors.Join(
		tcp.SetKeepAliveConfig(probes),
		control(tcp, func(fd int) error { return setRetransmitTimeout(fd, after) }),
	)
}

// Retransmitting reports whether a TCP connection is waiting to resend data that the other
// machine has not acknowledged in time.
func Retransmitting(sock net.Conn) (waiting bool) {
	tcp, ok := sock.(tcpConn)
	return ok && control(tcp, func(fd int) (err error) {
		waiting, err = retransmitting(fd)
		return err
	}) == nil && waiting
}

// control runs a system call on the descriptor of sock.
func control(sock net.Conn, call func(fd int) error) error {
	raw := controllerOf(sock)
	if raw == nil {
		return errors.ErrUnsupported
	}
	var failed error
	err := raw.Control(func(fd uintptr) { failed = call(int(fd)) })
	return errors.Join(err, failed)
}
