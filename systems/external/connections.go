package external

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"pestle/faults/proctree"
	"pestle/systems/adapter"
	"pestle/workload"
)

// This file shows the history which brokers a producer's program is connected to. The protocol
// does not say that, but a partition tests a leader only if publishes can reach it.

// connectionsEvery is the interval at which a program's connections are listed.
const connectionsEvery = 500 * time.Millisecond

// endpoints holds the addresses of each broker, by its name.
type endpoints map[string][]netip.AddrPort

// watchConnections reports the program's connections to the brokers until the program is closed.
func (c *Client) watchConnections(brokers []workload.Broker, links *adapter.Links) {
	known := endpoints{}
	ticker := time.NewTicker(connectionsEvery)
	defer ticker.Stop()
	for {
		known.resolve(brokers)
		peers := proctree.Peers(c.process.Process.Pid)
		for _, b := range brokers {
			if slices.ContainsFunc(peers, func(peer netip.AddrPort) bool { return known.isOf(b.Name, peer) }) {
				links.Up(b.Name)
			} else {
				links.Down(b.Name, "the client program has no connection to it")
			}
		}
		select {
		case <-ticker.C:
		case <-c.closed:
			return
		}
	}
}

// resolve adds the brokers that have no address yet. The name of a container resolves only while it runs.
func (e endpoints) resolve(brokers []workload.Broker) {
	for _, b := range brokers {
		if len(e[b.Name]) == 0 {
			e[b.Name] = append(lookUp(b.Address), lookUp(b.Known)...)
		}
	}
}

// lookUp returns the addresses of host:port, or nil if it has none now.
func lookUp(address string) (list []netip.AddrPort) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil
	}
	number, _ := strconv.ParseUint(port, 10, 16) // the harness has checked the address
	ctx, cancel := context.WithTimeout(context.Background(), connectionsEvery)
	defer cancel()
	hosts, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for _, ip := range hosts {
		list = append(list, netip.AddrPortFrom(ip.Unmap(), uint16(number)))
	}
	return list
}

// isOf reports whether peer is an address of the named broker. If the broker has a host of its own,
// any port of that host is, because a program may use another protocol than Pestle's client.
func (e endpoints) isOf(broker string, peer netip.AddrPort) bool {
	onSameHost := func(a netip.AddrPort) bool { return a.Addr() == peer.Addr() }
	for other, addresses := range e {
		if other != broker && slices.ContainsFunc(addresses, onSameHost) {
			return slices.Contains(e[broker], peer)
		}
	}
	return slices.ContainsFunc(e[broker], onSameHost)
}
