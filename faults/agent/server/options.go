package server

import "net/netip"

// Options configures an agent.
type Options struct {
	Subnet  netip.Prefix // the test's IPv4 subnet; the agent's network namespace must have an address in it
	Gateway netip.Addr   // the address that the harness uses; never treated as a peer
}
