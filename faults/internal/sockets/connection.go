package sockets

import "net/netip"

// Connection identifies an IPv4 TCP connection in the current network namespace.
// Connections on dual-stack sockets appear with their IPv4 addresses.
type Connection struct {
	Local, Peer netip.AddrPort

	cookie [2]uint32 // the kernel's unique socket ID; distinguishes connections with the same addresses
}
