//go:build linux

package sockets

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// live is the set of TCP states (linux/tcp_states.h) in which a connection can be reset: it
// belongs to a process or has data in flight.
var live = map[uint8]bool{
	1:  true, // ESTABLISHED
	2:  true, // SYN_SENT
	4:  true, // FIN_WAIT1
	5:  true, // FIN_WAIT2
	8:  true, // CLOSE_WAIT
	9:  true, // LAST_ACK
	11: true, // CLOSING
}

// listAttempts is how many times to request the socket list if concurrent changes interrupt
// the kernel's dump.
const listAttempts = 5

// With returns the live TCP connections whose peer address satisfies the predicate.
func With(covers func(peer netip.Addr) bool) ([]Connection, error) {
	var connections []Connection
	for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		all, err := list(family)
		if err != nil {
			return nil, fmt.Errorf("list TCP connections: %w", err)
		}
		for _, s := range all {
			c := Connection{endpoint(s.ID.Source, s.ID.SourcePort), endpoint(s.ID.Destination, s.ID.DestinationPort), s.ID.Cookie}
			if live[s.State] && c.Local.Addr().Is4() && c.Peer.Addr().Is4() && covers(c.Peer.Addr()) {
				connections = append(connections, c)
			}
		}
	}
	return connections, nil
}

func list(family uint8) (all []*netlink.Socket, err error) {
	for range listAttempts {
		all, err = netlink.SocketDiagTCP(family)
		if !errors.Is(err, netlink.ErrDumpInterrupted) {
			return all, err
		}
	}
	return all, nil // use the partial list: connections opened meanwhile count as opened after the fault
}

func endpoint(ip net.IP, port uint16) netip.AddrPort {
	address, _ := netip.AddrFromSlice(ip)
	return netip.AddrPortFrom(address.Unmap(), port)
}

// Destroy aborts connections and returns how many of them were still open. It fails with
// EPERM without CAP_NET_ADMIN, and with EOPNOTSUPP if the kernel was built without
// INET_DIAG_DESTROY.
func Destroy(connections []Connection) (int, error) {
	torn := 0
	for _, c := range connections {
		err := destroy(c)
		switch {
		case err == nil:
			torn++
		case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ESTALE): // the connection is already closed
		default:
			return torn, fmt.Errorf("reset the connection between %s and %s: %w", c.Local, c.Peer, err)
		}
	}
	return torn, nil
}

// destroy aborts one connection. The request includes the socket cookie; without it, if the
// connection is already gone, the kernel would destroy the listener on the same port.
func destroy(c Connection) error {
	request := nl.NewNetlinkRequest(nl.SOCK_DESTROY, unix.NLM_F_ACK)
	request.AddData(diagRequest(c))
	_, err := request.Execute(unix.NETLINK_INET_DIAG, 0)
	return err
}

// diagRequest encodes a Connection as the kernel's struct inet_diag_req_v2.
type diagRequest Connection

// Len returns the request's size in bytes.
func (diagRequest) Len() int { return 56 }

// Serialize returns family, protocol and the connection's identity.
func (w diagRequest) Serialize() []byte {
	b := make([]byte, w.Len())
	b[0], b[1] = unix.AF_INET, unix.IPPROTO_TCP
	binary.BigEndian.PutUint16(b[8:], w.Local.Port())
	binary.BigEndian.PutUint16(b[10:], w.Peer.Port())
	copy(b[12:], w.Local.Addr().AsSlice())
	copy(b[28:], w.Peer.Addr().AsSlice())
	binary.NativeEndian.PutUint32(b[48:], w.cookie[0])
	binary.NativeEndian.PutUint32(b[52:], w.cookie[1])
	return b
}

// Probe returns an error if connections cannot be aborted in this namespace. It tests this
// on a loopback connection of its own.
func Probe() error {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer listener.Close()
	conn, err := net.Dial("tcp4", listener.Addr().String())
	if err != nil {
		return err
	}
	defer conn.Close()
	err = netlink.SocketDestroy(conn.LocalAddr(), conn.RemoteAddr())
	switch {
	case errors.Is(err, unix.EPERM):
		return fmt.Errorf("%w: this requires CAP_NET_ADMIN in this network namespace", err)
	case errors.Is(err, unix.EOPNOTSUPP):
		return fmt.Errorf("%w: the kernel was built without INET_DIAG_DESTROY", err)
	}
	return err
}
