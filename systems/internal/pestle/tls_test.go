package pestle

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"testing"
	"time"

	wire "pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
	"pestle/broker/server"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
	"pestle/history/stream"
	"pestle/internal/certs"
	"pestle/internal/wait"
	"pestle/systems"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

// serveTLS runs a broker that refuses everyone without a certificate of the node's run.
func serveTLS(t *testing.T, n systems.Node) systems.Node {
	log := slog.New(slog.DiscardHandler)
	store, err := certs.Open("client", secure.NodeFiles(n.Certificates, n), log)
	if err != nil {
		t.Fatal(err)
	}
	fs, err := datadir.OpenDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	limits := wire.DefaultLimits()
	limits.TLS, limits.TLSRequired = true, true
	s, err := server.Open(server.Config{
		Core: step.Config{Limits: limits, FileSize: 8 << 20}, TCPAddress: n.TCP, HTTPAddress: n.HTTP, FS: fs, Clock: server.SystemClock(), Log: log,
		TLS: server.TLSConfig{Certificates: store, ClientAuth: tls.RequireAndVerifyClientCert, HTTPSAddress: n.HTTP, HTTPSOnly: true},
	})
	if err != nil {
		t.Fatal(err)
	}
	over := make(chan error, 1)
	go func() { over <- s.Run(t.Context()) }()
	t.Cleanup(func() { <-over })
	<-s.Ready()
	n.TCP, n.Call = s.TCPAddr().String(), s.HTTPSAddr().String()
	return n
}

func TestEveryClientReachesABrokerThatRequiresTLS(t *testing.T) {
	system, site := New(target.Target{Kind: "pestle", TLS: true}), systems.Site{Dir: t.TempDir()}
	site.Nodes = []systems.Node{{
		Name: "broker-1", Number: 1, Endpoints: systems.Endpoints{TCP: "127.0.0.1:0", HTTP: "127.0.0.1:0"},
		Certificates: systems.CertificateDir(system.Target, site.Dir),
	}}
	if err := system.Prepare(t.Context(), site); err != nil {
		t.Fatal(err)
	}
	n := serveTLS(t, site.Nodes[0])
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	// The clients have short timeouts of their own, so a busy machine needs several tries.
	eventually := func(what string, try func() bool) {
		for !try() {
			if !wait.Sleep(ctx, 10*time.Millisecond) {
				t.Fatalf("%s never succeeds", what)
			}
		}
	}
	eventually("creating a topic", func() bool { return system.Create(ctx, n, "orders", "") == nil })
	eventually("a background client", func() (subscribed bool) {
		withNSQConn(ctx, n, func(conn *nsqconn.Conn) {
			subscribed = succeeds(ctx, conn, func(c *wire.Client) { c.Subscribe("orders", "idle") })
		})
		return subscribed
	})

	https, err := net.ResolveTCPAddr("tcp", n.Call)
	if err != nil {
		t.Fatal(err)
	}
	// The HTTP client connects to the port after the one that it is given.
	for client, address := range map[string]string{"": n.TCP, "go-nsq": n.TCP, target.OverHTTP: fmt.Sprint("127.0.0.1:", https.Port-1)} {
		events := make(chan workload.Event, 1000)
		config := workload.ClientConfig{Name: "producer-1", Brokers: []workload.Broker{{Name: n.Name, Address: address}}, Certificates: n.Certificates}
		c, err := system.Connect(client, config, func(e workload.Event) { events <- e })
		if err != nil {
			t.Fatal(err)
		}
		send := workload.Send{ID: workload.ID{Producer: 1}, Try: 1, Body: make([]byte, 40000)}
		eventually(fmt.Sprintf("a publish of the client %q", client), func() bool {
			send.ID.Counter++
			c.Carry(workload.Effect{Kind: workload.FxSend, Topic: "orders", Sends: []workload.Send{send}, Deadline: stream.Now() + 10e9})
			for {
				select {
				case e := <-events:
					if e.Kind != workload.EvConnected && e.Kind != workload.EvDisconnected {
						return e.Kind == workload.EvAck
					}
				case <-ctx.Done():
					return false
				}
			}
		})
		c.Stop()
	}
}

func TestTLSLeavesNoLinkOfABrokerOpen(t *testing.T) {
	n := systems.Node{Name: "broker-2", Number: 2, Endpoints: systems.Endpoints{TCP: "h:1", HTTP: "h:2", Peer: "h:3"}}
	command, err := New(target.Target{Kind: "pestle", Nodes: 3, TLS: true}).Command(n, systems.Site{Dir: "/run", Nodes: []systems.Node{n}})
	if err != nil {
		t.Fatal(err)
	}
	for _, flag := range []string{"--https-address=h:2", "--tls-required=true", "--tls-client-auth-policy=require-verify", "--peer-tls-cert=" + filepath.Join("/run", "tls", "node-2.crt")} {
		if !slices.Contains(command.Args, flag) {
			t.Errorf("%v lacks %s", command.Args, flag)
		}
	}
}
