package kafka

import (
	"net"
	"testing"

	"github.com/segmentio/kafka-go"

	"pestle/systems"
	"pestle/systems/target"
)

type clusterOfOne struct {
	systems.Cluster
	node systems.Node
}

func (c clusterOfOne) Site() systems.Site { return systems.Site{Nodes: []systems.Node{c.node}} }

func TestTheHarnessReachesABrokerThatAdvertisesAPublishedPort(t *testing.T) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	n := systems.Node{Endpoints: systems.Endpoints{TCP: server.Addr().String(), Known: "localhost:0"}}
	s := New(target.Target{Running: []target.Node{{Service: "events", Address: n.Known}}})
	s.UseCluster(clusterOfOne{node: n})
	conn, err := s.direct().dial(t.Context(), "tcp", n.Known)
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
	if !has([]kafka.Broker{{Host: "localhost"}}, n) {
		t.Error("the node is not found among the advertised brokers")
	}
}
