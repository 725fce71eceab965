package tracer

import (
	"errors"
	"fmt"
	"net"
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file changes a TCP or Unix socket through a copy of its descriptor.

// disconnect aborts a TCP connection. The peer gets a reset, and the socket can connect again.
func disconnect(socket int) error {
	unspecified := unix.RawSockaddr{Family: unix.AF_UNSPEC}
	_, _, errno := unix.RawSyscall(unix.SYS_CONNECT, uintptr(socket), uintptr(unsafe.Pointer(&unspecified)), unsafe.Sizeof(unspecified))
	if errno != 0 {
		return os.NewSyscallError("connect", errno)
	}
	return nil
}

// reset ends a connection at both ends. A Unix socket, which cannot be reset, is shut down.
func reset(socket int) {
	_ = disconnect(socket)                    // the shutdown also ends the connection
	_ = unix.Shutdown(socket, unix.SHUT_RDWR) // it wakes the readers, even as it reports the missing connection
}

// divert connects a TCP socket to a new one of this process, and returns that. The former peer gets
// a reset. No thread may use the socket meanwhile, because it would see the reset too.
func divert(socket int) (standIn int, err error) {
	listener, address, err := listenBeside(socket)
	if err != nil {
		return -1, err
	}
	defer func() { _ = unix.Close(listener) }() // it has no data
	if err := disconnect(socket); err != nil {
		return -1, err
	}
	err = whilePending(func() error { return unix.Connect(socket, address) })
	if err != nil && !errors.Is(err, unix.EISCONN) {
		return -1, os.NewSyscallError("connect", err)
	}
	err = whilePending(func() (err error) {
		standIn, _, err = unix.Accept4(listener, unix.SOCK_CLOEXEC)
		return err
	})
	return standIn, os.NewSyscallError("accept", err)
}

// listenBeside returns a listener on the loopback interface that a TCP socket can connect to.
func listenBeside(socket int) (listener int, address unix.Sockaddr, err error) {
	own, err := unix.Getsockname(socket)
	family := unix.AF_INET
	address = &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}
	switch own := own.(type) {
	case *unix.SockaddrInet4:
	case *unix.SockaddrInet6:
		loopback := net.IPv6loopback
		if net.IP(own.Addr[:]).To4() != nil {
			loopback = net.IPv4(127, 0, 0, 1)
		}
		family = unix.AF_INET6
		address = &unix.SockaddrInet6{Addr: [16]byte(loopback)}
	default:
		return -1, nil, errors.Join(errors.New("the connection does not use TCP"), err)
	}
	listener, err = unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return -1, nil, os.NewSyscallError("socket", err)
	}
	err = errors.Join(unix.Bind(listener, address), unix.Listen(listener, 1))
	if err == nil {
		address, err = unix.Getsockname(listener)
	}
	if err != nil {
		_ = unix.Close(listener) // err says what went wrong
		return -1, nil, fmt.Errorf("listen on the loopback interface: %w", err)
	}
	return listener, address, nil
}

// whilePending repeats a call on a socket until the kernel has completed it, for about a second at most.
func whilePending(call func() error) (err error) {
	const tries, pause = 5000, 200 * time.Microsecond
	for range tries {
		err = call()
		pending := errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR) || errors.Is(err, unix.EINPROGRESS) || errors.Is(err, unix.EALREADY)
		if !pending {
			break
		}
		time.Sleep(pause)
	}
	return err
}

// sendAll writes data to a connection.
func sendAll(socket int, data []byte) (err error) {
	for len(data) > 0 && err == nil {
		err = whilePending(func() error {
			sent, err := unix.SendmsgN(socket, data, nil, nil, unix.MSG_NOSIGNAL|unix.MSG_DONTWAIT)
			data = data[max(sent, 0):]
			return err
		})
	}
	return err
}

// tcpLimits says after how long TCP gives up on a silent peer.
type tcpLimits struct {
	idle    time.Duration // if all data has been acknowledged; 0 without keepalive
	sending time.Duration // from the first write that is not acknowledged
}

func readTCPLimits(socket int) tcpLimits {
	const retransmissions = 925 * time.Second // with Linux's default for tcp_retries2
	option := func(level, name int) time.Duration {
		value, _ := unix.GetsockoptInt(socket, level, name) // an option that cannot be read is not set
		return time.Duration(value)
	}
	limits := tcpLimits{sending: retransmissions}
	userTimeout := option(unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT) * time.Millisecond
	if userTimeout > 0 {
		limits.sending = userTimeout
	}
	if option(unix.SOL_SOCKET, unix.SO_KEEPALIVE) == 0 {
		return limits
	}
	firstProbe := option(unix.IPPROTO_TCP, unix.TCP_KEEPIDLE) * time.Second
	interval := option(unix.IPPROTO_TCP, unix.TCP_KEEPINTVL) * time.Second
	limits.idle = firstProbe + interval*option(unix.IPPROTO_TCP, unix.TCP_KEEPCNT)
	if userTimeout > 0 {
		limits.idle = max(firstProbe+interval, userTimeout)
	}
	return limits
}
