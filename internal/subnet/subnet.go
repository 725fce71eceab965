// Package subnet defines the address layout of a run's private IPv4 network. The harness
// creates that network, and the systems under test need its gateway address for their
// configuration.
package subnet

import "net/netip"

// Of returns the run's network, given any address in it.
func Of(a netip.Addr) netip.Prefix { return netip.PrefixFrom(a, 24).Masked() }

// Gateway returns the harness's own address in the run's network, given any address in it.
func Gateway(a netip.Addr) netip.Addr { return Of(a).Addr().Next() }
