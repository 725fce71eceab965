package agent

import (
	"errors"
	"fmt"
	"iter"
	"net"
	"net/netip"
)

// Range has the subnets of all runs, 256 with 256 addresses each. They are of private use
// and few others take them: Docker's own pools are 172.16/12 and 192.168/16.
const Range = "10.213.0.0/16"

// Subnet is the network of one run.
type Subnet struct{ netip.Prefix }

// Places in a subnet.
const (
	gateway   = 1
	firstHost = 10 // of the pods: the gateway and what an engine may add come before
	lastHost  = 250
)

// ErrTooMany means that a run has more processes than a subnet has addresses.
var ErrTooMany = errors.New("too many processes for one network")

// Subnets lists those of Range in which this machine has no address. They begin at a place
// that the caller draws, so that runs which begin together rarely want the same.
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
func SubnetOf(a netip.Addr) Subnet { return Subnet{netip.PrefixFrom(a, 24).Masked()} }

// Gateway is where the harness comes from: no fault touches that address.
func (s Subnet) Gateway() netip.Addr { return s.at(gateway) }

// Pod returns the address of the n-th process of a run, from 0, or ErrTooMany.
func (s Subnet) Pod(n int) (netip.Addr, error) {
	if n < 0 || n > lastHost-firstHost {
		return netip.Addr{}, fmt.Errorf("%w: it has room for %d", ErrTooMany, lastHost-firstHost+1)
	}
	return s.at(byte(firstHost + n)), nil
}

// Command returns the arguments with which Pestle's program is an agent in it.
func (s Subnet) Command() []string {
	return []string{"agent", "--subnet=" + s.String(), "--gateway=" + s.Gateway().String()}
}

func (s Subnet) at(n byte) netip.Addr {
	a := s.Addr().As4()
	a[3] = n
	return netip.AddrFrom4(a)
}

func (s Subnet) takenHere() bool {
	addresses, _ := net.InterfaceAddrs() // who cannot list them finds out when it takes one
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Overlaps(s.Prefix) {
			return true
		}
	}
	return false
}
