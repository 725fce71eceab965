package agent

import (
	"errors"
	"fmt"
	"iter"
	"net"
	"net/netip"

	"pestle/internal/subnet"
)

// Range is the private address range from which each run takes one of 256 /24 subnets. It
// is rarely used otherwise and avoids Docker's pools, 172.16/12 and 192.168/16.
const Range = "10.213.0.0/16"

// Subnet is the network of one run.
type Subnet struct{ netip.Prefix }

// Host numbers (last address byte) within a subnet.
const (
	firstHost = 10 // first address for a process; lower ones are reserved for the gateway and the container engine
	lastHost  = 250
)

// ErrTooMany means that a run has more processes than a subnet has addresses.
var ErrTooMany = errors.New("too many processes for one network")

// Subnets yields the subnets of Range in which this machine has no address, starting at the
// given index. Callers choose the index at random, so that concurrent runs rarely collide.
func Subnets(from byte) iter.Seq[Subnet] {
	return func(yield func(Subnet) bool) {
		a := netip.MustParsePrefix(Range).Addr().As4()
		for i := range 256 {
			a[2] = from + byte(i)
			if s := SubnetOf(netip.AddrFrom4(a)); !s.takenHere() && !yield(s) {
				return
			}
		}
	}
}

// SubnetOf returns the subnet of an IPv4 address.
func SubnetOf(a netip.Addr) Subnet { return Subnet{subnet.Of(a)} }

// Gateway returns the address that the harness uses. Faults never treat it as a peer.
func (s Subnet) Gateway() netip.Addr { return subnet.Gateway(s.Addr()) }

// Pod returns the address of the n-th process of a run, from 0, or ErrTooMany.
func (s Subnet) Pod(n int) (netip.Addr, error) {
	if n < 0 || n > lastHost-firstHost {
		return netip.Addr{}, fmt.Errorf("%w: the subnet has %d addresses", ErrTooMany, lastHost-firstHost+1)
	}
	return s.at(byte(firstHost + n)), nil
}

// Command returns the pestle arguments that start an agent in this subnet.
func (s Subnet) Command() []string {
	return []string{"agent", "--subnet=" + s.String(), "--gateway=" + s.Gateway().String()}
}

func (s Subnet) at(n byte) netip.Addr {
	a := s.Addr().As4()
	a[3] = n
	return netip.AddrFrom4(a)
}

func (s Subnet) takenHere() bool {
	addresses, _ := net.InterfaceAddrs() // on error assume that the subnet is free; a conflict shows when it is used
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Overlaps(s.Prefix) {
			return true
		}
	}
	return false
}
