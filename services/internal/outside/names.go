package outside

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"
)

// This file gives each outside host an address of its own, by which the tracers tell the hosts apart.
// The addresses are in the copy's subnets, because an engine drops any other packet of an internal
// network. They come from the top of each subnet, and the engine's from the bottom.

const (
	// maxHosts limits the addresses in one subnet. Further hosts share the last of them.
	maxHosts = 200
	// answerLifetime is the time for which a client may keep an answer, in seconds.
	answerLifetime = 3600
)

// subnet is one network of the copy.
type subnet struct {
	own   netip.Prefix           // the address of the harness
	claim func(netip.Addr) error // makes a further address the harness's own
	next  netip.Addr             // the highest address that has not been tried
	last  netip.Addr             // the address of the latest host
	hosts map[string]netip.Addr
}

func newSubnet(own netip.Prefix, claim func(netip.Addr) error) *subnet {
	top := own.Addr().As4()
	for i, mask := range net.CIDRMask(own.Bits(), 8*len(top)) {
		top[i] |= ^mask
	}
	// The highest address is for broadcasts, and the next one is often a gateway's.
	return &subnet{own: own, claim: claim, next: netip.AddrFrom4(top).Prev().Prev(), hosts: map[string]netip.Addr{}}
}

type hosts struct {
	mu      sync.Mutex
	subnets []*subnet
	taken   []netip.Addr // the addresses of the containers
	names   map[netip.Addr]string
}

// subnetOf returns the subnet of an address, or nil.
func (h *hosts) subnetOf(address netip.Addr) *subnet {
	for _, n := range h.subnets {
		if n.own.Contains(address) {
			return n
		}
	}
	return nil
}

// addressOf returns the address at which a client reaches a host. It is invalid if there is none.
func (h *hosts) addressOf(host string, client netip.Addr) netip.Addr {
	h.mu.Lock()
	defer h.mu.Unlock()
	n := h.subnetOf(client)
	if n == nil {
		return netip.Addr{}
	}
	if known, ok := n.hosts[host]; ok {
		return known
	}
	for slices.Contains(h.taken, n.next) || n.next == n.own.Addr() {
		n.next = n.next.Prev()
	}
	// The lowest two addresses are those of the network and its gateway.
	isFull := len(n.hosts) == maxHosts || !n.own.Contains(n.next.Prev().Prev())
	if isFull || n.claim(n.next) != nil {
		return n.last
	}
	if h.names == nil {
		h.names = map[netip.Addr]string{}
	}
	n.last = n.next
	n.next = n.next.Prev()
	n.hosts[host] = n.last
	h.names[n.last] = host
	return n.last
}

// HostAt returns the outside host that has an address, or "".
func (s *StandIn) HostAt(address netip.Addr) string {
	if s == nil {
		return ""
	}
	s.hosts.mu.Lock()
	defer s.hosts.mu.Unlock()
	return s.hosts.names[address.Unmap()]
}

// NameServerFor returns where a container with some addresses can look up outside hosts. It reports
// false if the container shares no network with the stand-in.
func (s *StandIn) NameServerFor(addresses []netip.Addr) (netip.AddrPort, bool) {
	for _, address := range addresses {
		if n := s.hosts.subnetOf(address); n != nil {
			return netip.AddrPortFrom(n.own.Addr(), s.namePort), true
		}
	}
	return netip.AddrPort{}, false
}

// serveNames answers the queries at a socket until Close.
func (s *StandIn) serveNames(socket *net.UDPConn) {
	const largestQuery = 4096
	s.namePort = addressOf(socket.LocalAddr()).Port()
	s.closers = append(s.closers, socket)
	s.serving.Go(func() {
		query := make([]byte, largestQuery)
		for {
			size, client, err := socket.ReadFromUDPAddrPort(query)
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if answer := s.hosts.answer(query[:size], client.Addr()); answer != nil {
				_, _ = socket.WriteToUDPAddrPort(answer, client) // the client repeats its query
			}
		}
	})
}

// answer returns the answer to a DNS query, or nil if the query is malformed. Every host has an IPv4
// address and no other record, so it is also its own mail server.
func (h *hosts) answer(query []byte, client netip.Addr) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil || m.Response || len(m.Questions) != 1 {
		return nil
	}
	question := m.Questions[0]
	reply := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: m.ID, Response: true, Authoritative: true, RecursionDesired: m.RecursionDesired, RecursionAvailable: true},
		Questions: m.Questions,
	}
	if question.Type == dnsmessage.TypeA {
		address := h.addressOf(strings.ToLower(strings.TrimSuffix(question.Name.String(), ".")), client)
		if address.IsValid() {
			header := dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET, TTL: answerLifetime}
			reply.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: address.As4()}}}
		} else {
			reply.RCode = dnsmessage.RCodeServerFailure
		}
	}
	answer, _ := reply.Pack() // nil if the name cannot be encoded
	return answer
}
