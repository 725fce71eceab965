package server

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/broker/internal/peer"
	"pestle/broker/step"
	"pestle/internal/certs"
	"pestle/internal/certs/certtest"
)

// startModes runs a cluster in this process, with one node for each mode.
func startModes(t *testing.T, modes ...peer.Mode) (nodes []*broker) {
	t.Helper()
	ca := certtest.NewCA(t, "trial")
	var members []step.Member
	for i, mode := range modes {
		cfg := testConfig(openDir(t, t.TempDir()))
		cfg.Core.Node, cfg.Core.DataGroups, cfg.PeerAddress = uint64(i+1), 1, "127.0.0.1:0"
		id := ca.Node(cfg.Core.Node)
		var err error
		if cfg.PeerTLS, err = peer.OpenTLS(mode, cfg.Core.Node, certs.Files{Cert: id.CertFile, Key: id.KeyFile, CA: ca.File}, cfg.Log); err != nil {
			t.Fatal(err)
		}
		s, err := Open(cfg)
		if err != nil {
			t.Fatal(err)
		}
		nodes, members = append(nodes, &broker{Server: s, over: make(chan error, 1)}), append(members, step.Member{ID: cfg.Core.Node, Address: s.PeerAddr().String()})
	}
	for _, b := range nodes {
		ctx, cancel := context.WithCancel(context.Background())
		b.cfg.Core.Cluster, b.stop = members, cancel
		go func() { b.over <- b.Run(ctx) }()
		t.Cleanup(func() { _ = b.end(t) }) // how the node stops is not under test
	}
	return nodes
}

func TestStatusShowsWhichLinksAreProtected(t *testing.T) {
	t.Parallel()
	n := startModes(t, peer.Accept, peer.Dial, peer.Dial)[1]
	want := []LinkStatus{{Node: 1, Outgoing: "tls", Incoming: "plaintext"}, {Node: 3, Outgoing: "tls", Incoming: "tls"}}
	lines := []string{
		`pestle_peer_link_tls{direction="incoming",peer="1"} 0`, `pestle_peer_link_tls{direction="outgoing",peer="1"} 1`,
		`pestle_peer_tls_required 0`, `pestle_peer_connections_refused_total{reason="untrusted"} 0`,
		`pestle_tls_certificate_expiry_timestamp_seconds{kind="certificate",use="peer"}`,
	}
	for deadline := time.Now().Add(patience); ; time.Sleep(5 * time.Millisecond) {
		_, body := n.call(t, "GET", "/cluster", "")
		_, scrape := n.call(t, "GET", "/metrics", "")
		var status ClusterStatus
		if json.Unmarshal([]byte(body), &status) == nil && status.PeerTLS != nil && len(status.Troubles()) == 0 &&
			status.PeerTLS.Mode == "dial" && !status.PeerTLS.Expires.IsZero() && slices.Equal(status.PeerTLS.Links, want) &&
			!slices.ContainsFunc(lines, func(line string) bool { return !strings.Contains(scrape, line) }) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("want the links %v and the metrics %q, got\n%s\n%s", want, lines, body, scrape)
		}
	}
}
