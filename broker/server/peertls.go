package server

import (
	"maps"
	"net"
	"slices"
	"strconv"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/peer"
)

var (
	peerTLSRequired = gauge("peer_tls_required", "1 if this node accepts only peers that present a certificate. Reported only by a node with a peer address.")
	peerLinkTLS     = gauge("peer_link_tls", "1 if the connection to or from the peer uses mutual TLS, and 0 if it uses plaintext. Absent while there is no connection.", "peer", "direction")
	peerRefusals    = counter("peer_connections_refused", "Connections to or from other nodes that failed authentication or the handshake.", "reason")
)

// newTransport returns the transport for the other nodes, and warns if it is open to anyone.
func (s *Server) newTransport() *peer.Transport {
	cfg := s.cfg
	if at, ok := s.PeerAddr().(*net.TCPAddr); ok && !at.IP.IsLoopback() && cfg.PeerTLS.Mode() != peer.Require {
		advice := "set --peer-tls-cert, --peer-tls-key and --peer-tls-ca-file, or restrict access to the port"
		if cfg.PeerTLS != nil {
			advice = "complete the rollout of TLS, which ends with --peer-tls-mode require"
		}
		cfg.Log.Warn("the peer address is not protected: anyone who can reach it can change the cluster's data", "address", at.String(), "advice", advice)
	}
	return peer.New(peer.Config{
		Node: cfg.Core.Node, Listener: s.peerListener, Deliver: s.deliverFrame, Reached: s.reachedPeer,
		Sender: cluster.SenderOf, Poller: s.poller, TLS: cfg.PeerTLS, Log: cfg.Log,
	})
}

// describePeerTLS returns the state of the links to the given members, or nil if this node
// has no peer address.
func (s *httpAPI) describePeerTLS(members []MemberStatus) *PeerTLSStatus {
	if s.listeners.peerListener == nil {
		return nil
	}
	out := &PeerTLSStatus{Mode: string(s.cfg.PeerTLS.Mode()), Links: []LinkStatus{}}
	if s.cfg.PeerTLS != nil {
		out.Expires = s.cfg.PeerTLS.Certificates.Current().Expires()
	}
	stats := s.engine.peers.Stats()
	for _, m := range members {
		if m.ID == s.cfg.Core.Node {
			continue
		}
		link := LinkStatus{Node: m.ID, Outgoing: string(peer.Down), Incoming: string(peer.Down)}
		if i := slices.IndexFunc(stats, func(p peer.Stats) bool { return p.Node == m.ID }); i >= 0 {
			link.Outgoing, link.Incoming = string(stats[i].Outgoing), string(stats[i].Incoming)
		}
		out.Links = append(out.Links, link)
	}
	return out
}

// peerTLS adds the metrics of peer authentication to a scrape.
func (c collector) peerTLS(m metrics) {
	s := c.api
	if s.listeners.peerListener == nil {
		return
	}
	m.flag(peerTLSRequired, s.cfg.PeerTLS.Mode() == peer.Require)
	refusals := s.engine.peers.Refusals()
	for _, reason := range slices.Sorted(maps.Keys(refusals)) {
		m.put(peerRefusals, float64(refusals[reason]), string(reason))
	}
	for _, p := range s.engine.peers.Stats() {
		node := strconv.FormatUint(p.Node, 10)
		if p.Incoming != peer.Down {
			m.flag(peerLinkTLS, p.Incoming == peer.Protected, node, "incoming")
		}
		if p.Outgoing != peer.Down {
			m.flag(peerLinkTLS, p.Outgoing == peer.Protected, node, "outgoing")
		}
	}
}
