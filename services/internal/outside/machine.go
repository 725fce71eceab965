package outside

import (
	"io"
	"net"
	"net/netip"
	"slices"

	"pestle/services"
)

// This file plays the engine's machine, through whose published ports some services reach each other.

// IsPublished reports whether an address is a port of the engine's machine that a service publishes.
func (s *StandIn) IsPublished(address netip.AddrPort) bool {
	return s != nil && s.isPublished(route{host: s.HostAt(address.Addr()), port: address.Port()})
}

func (s *StandIn) isPublished(r route) bool {
	return slices.Contains(s.options.MachineNames, r.host) && slices.Contains(s.options.Published, r.port) && !s.mustAnswer(r)
}

// mustAnswer reports whether the scenario has an effect or a response that the calls of a route may have.
func (s *StandIn) mustAnswer(r route) bool {
	patterns := slices.Clone(s.options.Effects)
	for _, response := range s.options.Responses {
		patterns = append(patterns, response.To)
	}
	return slices.ContainsFunc(patterns, func(p services.CallPattern) bool {
		if p.IsMail() {
			return slices.Contains(mailPorts, r.port) || slices.Contains(secureMailPorts, r.port)
		}
		return p.MatchesHost(r.host)
	})
}

// relay connects a client to the service that publishes a port. As with the engine's own proxy, the
// client's connection is closed if the service does not answer.
func (s *StandIn) relay(client net.Conn, port uint16) {
	defer client.Close()
	server, err := s.options.DialPublished(port)
	if err != nil {
		return
	}
	defer server.Close()
	sent := make(chan struct{})
	go func() {
		defer close(sent)
		pass(client, server)
	}()
	pass(server, client)
	<-sent
}

// pass copies one direction of a connection, and passes its end on. It hides the connections' types,
// because the run's clock follows reads and writes, but no splice.
func pass(from, to net.Conn) {
	_, err := io.Copy(struct{ io.Writer }{to}, struct{ io.Reader }{from})
	if half, canHalve := to.(*net.TCPConn); canHalve && err == nil {
		_ = half.CloseWrite() // the other direction then fails too
		return
	}
	_ = to.Close() // nothing waits to be written
}
