package server

import (
	"fmt"
	"net"
	"net/netip"
)

// podAddress returns the address that this network namespace has in the subnet.
func podAddress(subnet netip.Prefix) (netip.Addr, error) {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return netip.Addr{}, fmt.Errorf("list the pod's addresses: %w", err)
	}
	for _, a := range addresses {
		prefix, err := netip.ParsePrefix(a.String())
		if err == nil && subnet.Contains(prefix.Addr().Unmap()) {
			return prefix.Addr().Unmap(), nil
		}
	}
	return netip.Addr{}, fmt.Errorf("none of the pod's addresses %v is in %s: start the agent in the test's network", addresses, subnet)
}
