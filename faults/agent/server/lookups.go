//go:build linux

package server

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"

	"pestle/faults/agent"
)

// This file passes each lookup of a name either to the container engine or to the harness. An
// engine's own forwarding would not do, because some engines forward nothing from an internal network.

const (
	resolvConf      = "/etc/resolv.conf"
	dnsPort         = 53
	dnsIDSize       = 2 // a message begins with its id
	largestDatagram = 64 << 10
)

// lookups relays the DNS queries of a pod. A query that gets no answer is repeated by its sender.
type lookups struct {
	names   agent.Names
	engine  []netip.AddrPort // the name servers of the pod's resolv.conf
	clients *net.UDPConn
	servers *net.UDPConn // one socket for all queries, so that the rules know them by its port
	relays  sync.WaitGroup

	mu      sync.Mutex
	lastID  uint16
	pending map[uint16]query // by the id with which each was passed on
}

type query struct {
	client netip.AddrPort
	id     uint16
}

// parseResolvConf returns the IPv4 name servers and the search domains of a resolv.conf.
func parseResolvConf(text string) (servers []netip.AddrPort, search []string) {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) < 2 {
			continue
		}
		switch words[0] {
		case "nameserver":
			if address, err := netip.ParseAddr(words[1]); err == nil && address.Is4() {
				servers = append(servers, netip.AddrPortFrom(address, dnsPort))
			}
		case "search", "domain":
			search = append(search, words[1:]...)
		}
	}
	return servers, search
}

// openLookups begins to relay the queries that arrive at its socket clients.
func openLookups(names agent.Names, engine []netip.AddrPort) (*lookups, error) {
	clients, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, fmt.Errorf("listen for lookups: %w", err)
	}
	servers, err := net.ListenUDP("udp4", nil)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open a socket for lookups: %w", err), clients.Close())
	}
	l := &lookups{names: names, engine: engine, clients: clients, servers: servers, pending: map[uint16]query{}}
	l.relays.Go(func() { handleMessages(clients, l.passQuery) })
	l.relays.Go(func() { handleMessages(servers, l.passAnswer) })
	return l, nil
}

func portOf(socket *net.UDPConn) uint16 { return socket.LocalAddr().(*net.UDPAddr).AddrPort().Port() }

// handleMessages reads the messages of a socket until it is closed.
func handleMessages(socket *net.UDPConn, handle func(message []byte, from netip.AddrPort)) {
	buffer := make([]byte, largestDatagram)
	for {
		size, from, err := socket.ReadFromUDPAddrPort(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err == nil && size >= dnsIDSize {
			handle(buffer[:size], from)
		}
	}
}

func (l *lookups) passQuery(message []byte, client netip.AddrPort) {
	server := l.engine[0]
	if l.names.IsOutside(askedName(message)) {
		server = l.names.Server
	}
	l.mu.Lock()
	l.lastID++
	l.pending[l.lastID] = query{client, binary.BigEndian.Uint16(message)}
	binary.BigEndian.PutUint16(message, l.lastID)
	l.mu.Unlock()
	_, _ = l.servers.WriteToUDPAddrPort(message, server) // a fault may have cut the pod off
}

func (l *lookups) passAnswer(message []byte, server netip.AddrPort) {
	if server != l.names.Server && !slices.Contains(l.engine, server) {
		return
	}
	id := binary.BigEndian.Uint16(message)
	l.mu.Lock()
	q, asked := l.pending[id]
	delete(l.pending, id)
	l.mu.Unlock()
	if asked {
		binary.BigEndian.PutUint16(message, q.id)
		_, _ = l.clients.WriteToUDPAddrPort(message, q.client) // the client may be gone
	}
}

// askedName returns the name in a query, or "" if the query is malformed.
func askedName(message []byte) string {
	var parser dnsmessage.Parser
	if _, err := parser.Start(message); err != nil {
		return ""
	}
	question, err := parser.Question()
	if err != nil {
		return ""
	}
	return question.Name.String()
}

func (l *lookups) close() error {
	defer l.relays.Wait()
	return errors.Join(l.clients.Close(), l.servers.Close())
}

// resolve makes the pod look up the outside names at the harness.
func (s *server) resolve(names agent.Names) error {
	if s.lookups != nil {
		return errors.New("the lookups are already redirected")
	}
	settings, err := os.ReadFile(resolvConf)
	if err != nil {
		return fmt.Errorf("find the pod's name server: %w", err)
	}
	engine, search := parseResolvConf(string(settings))
	if len(engine) == 0 {
		return errors.New(resolvConf + " has no IPv4 name server")
	}
	// A resolver appends these to the name of a service that is down.
	names.Domains = append(names.Domains, search...)
	l, err := openLookups(names, engine)
	if err != nil {
		return err
	}
	if err := s.table.RedirectLookups(engine, portOf(l.clients), portOf(l.servers)); err != nil {
		return errors.Join(err, l.close())
	}
	s.lookups = l
	return nil
}
