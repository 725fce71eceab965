//go:build linux

package server

import (
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"pestle/faults/agent"
	"pestle/faults/internal/rules"
)

// nameServer returns each query with its own name appended.
func nameServer(t *testing.T, name string) netip.AddrPort {
	t.Helper()
	socket, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 11)})
	must(err)
	t.Cleanup(func() { _ = socket.Close() })
	go handleMessages(socket, func(query []byte, from netip.AddrPort) {
		_, _ = socket.WriteToUDPAddrPort(append(query, name...), from)
	})
	return socket.LocalAddr().(*net.UDPAddr).AddrPort()
}

func TestOnlyOutsideNamesGoToTheHarness(t *testing.T) {
	up("lo")
	engine := []netip.AddrPort{nameServer(t, "engine")}
	l, err := openLookups(agent.Names{Server: nameServer(t, "harness")}, engine)
	must(err)
	defer func() { _ = l.close() }()
	table, err := rules.Open(rules.Network{Subnet: subnet, Gateway: gateway, Own: pod}, rules.NoQueue)
	must(err)
	defer func() { _ = table.Close() }()
	must(table.RedirectLookups(engine, portOf(l.clients), portOf(l.servers)))

	client, err := net.DialUDP("udp4", nil, net.UDPAddrFromAddrPort(engine[0]))
	must(err)
	defer func() { _ = client.Close() }()
	must(client.SetDeadline(time.Now().Add(time.Minute)))
	for name, want := range map[string]string{"db.": "engine", "api.stripe.com.": "harness"} {
		m := dnsmessage.Message{Header: dnsmessage.Header{ID: 4711}, Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName(name)}}}
		query, err := m.Pack()
		must(err)
		_, err = client.Write(query)
		must(err)
		answer := make([]byte, largestDatagram)
		size, err := client.Read(answer)
		must(err)
		if got := string(answer[:size]); got != string(query)+want {
			t.Errorf("the answer for %s is %q, want that of the %s", name, got, want)
		}
	}
}

const podmanResolvConf = "# nameserver 1.1.1.1\nsearch dns.podman corp.example\nnameserver fd00::1\nnameserver 10.89.0.1\noptions ndots:0\n"

func TestResolvConfIsRead(t *testing.T) {
	servers, search := parseResolvConf(podmanResolvConf)
	if !slices.Equal(servers, []netip.AddrPort{netip.MustParseAddrPort("10.89.0.1:53")}) {
		t.Errorf("the servers are %v", servers)
	}
	if !slices.Equal(search, []string{"dns.podman", "corp.example"}) {
		t.Errorf("the search domains are %v", search)
	}
}

func FuzzResolvConf(f *testing.F) {
	f.Add(podmanResolvConf)
	f.Fuzz(func(t *testing.T, text string) {
		servers, _ := parseResolvConf(text)
		if slices.ContainsFunc(servers, func(s netip.AddrPort) bool { return !s.Addr().Is4() }) {
			t.Errorf("the servers are %v", servers)
		}
	})
}
