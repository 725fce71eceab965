package kafka

import (
	"net"
	"testing"

	"github.com/segmentio/kafka-go"

	"pestle/workload"
)

func TestABrokerWithAHostNameIsKnownByItsConnection(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	r := route{brokers: []workload.Broker{{Name: "broker-1", Address: "localhost:" + port, Known: "kafka:9092"}}}
	conn, err := r.dial(t.Context(), "tcp", "kafka:9092")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got := r.nameOf(kafka.NewConn(conn, "orders", 0).Broker()); got != "broker-1" {
		t.Errorf("the connection leads to %s, which the route cannot dial again", got)
	}
}
