package rules

import (
	"fmt"
	"net/netip"
	"slices"
)

// Network describes the subnet that the process under test shares with its peers.
type Network struct {
	Subnet  netip.Prefix // the test's IPv4 subnet
	Gateway netip.Addr   // the address that the harness uses; never treated as a peer
	Own     netip.Addr   // the address of this network namespace; never treated as a peer
}

// Validate checks that all addresses are IPv4 and that Own is in Subnet.
func (n Network) Validate() error {
	switch {
	case !n.Subnet.IsValid() || !n.Subnet.Addr().Is4():
		return fmt.Errorf("subnet %s is not an IPv4 subnet", n.Subnet)
	case !n.Gateway.Is4():
		return fmt.Errorf("gateway %s is not an IPv4 address", n.Gateway)
	case !n.Own.Is4() || !n.Subnet.Contains(n.Own):
		return fmt.Errorf("the pod's address %s is not in %s", n.Own, n.Subnet)
	}
	return nil
}

// Covers reports whether address is in peers. An empty peers list stands for the whole
// subnet except the gateway and this namespace's own address.
func (n Network) Covers(peers []netip.Addr, address netip.Addr) bool {
	if len(peers) > 0 {
		return slices.Contains(peers, address)
	}
	return n.Subnet.Contains(address) && address != n.Gateway && address != n.Own
}
