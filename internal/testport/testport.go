// Package testport reserves loopback ports for servers that a test starts later, or restarts.
//
// Listening on port 0 and closing the listener reserves nothing: the kernel may give the port to
// any other listener or outgoing connection before the server binds it.
package testport

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"syscall"
	"testing"
)

// The ports are below the default ephemeral ranges of Linux and macOS, and above those that the
// RabbitMQ adapter gives to Erlang.
const firstPort, portCount = 30_000, 2_768

// Address returns an unused TCP address on 127.0.0.1. No other caller, in any process, gets it
// until the test ends.
func Address(t testing.TB) string {
	t.Helper()
	var err error
	for _, offset := range rand.Perm(portCount) {
		var lock io.Closer
		address := fmt.Sprint("127.0.0.1:", firstPort+offset)
		if lock, err = reserve(address); err == nil {
			t.Cleanup(func() { _ = lock.Close() })
			return address
		}
	}
	t.Fatalf("none of the %d ports from %d is free: %v", portCount, firstPort, err)
	return ""
}

// Addresses calls Address count times.
func Addresses(t testing.TB, count int) (addresses []string) {
	t.Helper()
	for range count {
		addresses = append(addresses, Address(t))
	}
	return addresses
}

// reserve checks that a TCP address is free. It binds the UDP port of the same number as a lock,
// which the kernel releases even if the process is killed.
func reserve(address string) (io.Closer, error) {
	lock, err := net.ListenPacket("udp", address)
	if err != nil {
		return nil, err
	}
	if err := tryBind(address); err != nil {
		_ = lock.Close()
		return nil, err
	}
	return lock, nil
}

// tryBind binds a TCP address and releases it. It does not listen, because a process that another
// test is starting inherits the socket for a moment, and an inherited listener would block the port.
func tryBind(address string) error {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		return err
	}
	defer func() { _ = syscall.Close(fd) }()
	syscall.CloseOnExec(fd)
	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return err
	}
	at := netip.MustParseAddrPort(address)
	return syscall.Bind(fd, &syscall.SockaddrInet4{Addr: at.Addr().As4(), Port: int(at.Port())})
}
