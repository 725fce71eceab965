package rabbitmq

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"pestle/systems"
	"pestle/systems/target"
	"pestle/workload"
)

// method is the class and the number of an AMQP 0-9-1 method.
type method [2]uint16

var (
	queueDeclare = method{50, 10}
	basicConsume = method{60, 20}
)

// reply is a method that the mock node sends, with its encoded arguments.
type reply struct {
	method
	arguments string
}

var (
	consumeOK   = reply{method{60, 21}, "\x0aconsumer-1"}
	basicCancel = reply{method{60, 30}, "\x0aconsumer-1\x01"}
)

// mockNode serves enough of AMQP 0-9-1 for a consumer to subscribe. override can replace
// the replies to a request.
func mockNode(t *testing.T, override func(request method, usual []reply) []reply) (address string) {
	usual := map[method][]reply{
		{10, 11}:     {{method{10, 30}, "\x00\x00\x00\x02\x00\x00\x00\x00"}}, // connection.tune
		{10, 40}:     {{method{10, 41}, "\x00"}},                             // connection.open
		{10, 50}:     {{method{10, 51}, ""}},                                 // connection.close
		{20, 10}:     {{method{20, 11}, "\x00\x00\x00\x00"}},                 // channel.open
		{40, 10}:     {{method{40, 11}, ""}},                                 // exchange.declare
		queueDeclare: {{method{50, 11}, "\x01q\x00\x00\x00\x00\x00\x00\x00\x00"}},
		{50, 20}:     {{method{50, 21}, ""}}, // queue.bind
		{60, 10}:     {{method{60, 11}, ""}}, // basic.qos
		basicConsume: {consumeOK},
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go serveAMQP(conn, func(request method) []reply { return override(request, usual[request]) })
		}
	}()
	return listener.Addr().String()
}

func serveAMQP(conn net.Conn, replies func(request method) []reply) {
	const methodFrame, heartbeatFrame = 1, 8
	defer conn.Close()
	wire := binary.BigEndian
	send := func(channel []byte, r reply) {
		payload := append(wire.AppendUint16(wire.AppendUint16(nil, r.method[0]), r.method[1]), r.arguments...)
		_, _ = conn.Write(slices.Concat([]byte{methodFrame}, channel, wire.AppendUint32(nil, uint32(len(payload))), payload, []byte{0xce}))
	}
	if _, err := io.ReadFull(conn, make([]byte, len("AMQP0091"))); err != nil {
		return
	}
	send([]byte{0, 0}, reply{method{10, 10}, "\x00\x09\x00\x00\x00\x00\x00\x00\x00\x05PLAIN\x00\x00\x00\x05en_US"})
	for header := make([]byte, 7); ; {
		if _, err := io.ReadFull(conn, header); err != nil {
			return
		}
		payload := make([]byte, wire.Uint32(header[3:])+1)
		if _, err := io.ReadFull(conn, payload); err != nil {
			return
		}
		switch header[0] {
		case heartbeatFrame:
			_, _ = conn.Write(slices.Concat(header, payload))
		case methodFrame:
			for _, r := range replies(method{wire.Uint16(payload), wire.Uint16(payload[2:])}) {
				send(header[1:3], r)
			}
		}
	}
}

// startConsumer returns a consumer of a node, and a function that waits for its next event
// of a kind.
func startConsumer(t *testing.T, address string) (workload.Client, func(workload.EventKind) workload.Event) {
	events := make(chan workload.Event, 100)
	client := New(target.Target{Kind: "rabbitmq"}.Complete()).open(workload.ClientConfig{
		Name: "consumer-1", Topic: "orders", Channel: "shared", InFlight: 1, Brokers: []workload.Broker{{Name: "broker-1", Address: address}},
	}, func(e workload.Event) { events <- e })
	t.Cleanup(client.Stop)
	return client, func(kind workload.EventKind) workload.Event {
		t.Helper()
		for hung := time.After(patience); ; {
			select {
			case e := <-events:
				if e.Kind == kind {
					return e
				}
			case <-hung:
				t.Fatalf("the consumer hangs: no event of kind %d", kind)
			}
		}
	}
}

// patience is the timeout for expected events. It expires only in a failing test.
const patience = 2 * time.Minute

// RabbitMQ cancels a subscription, and keeps the connection, when the queue's node goes down.
func TestConsumerResubscribesAfterCancel(t *testing.T) {
	client, await := startConsumer(t, mockNode(t, func(request method, usual []reply) []reply {
		if request == queueDeclare {
			t.Error("the consumer declares a queue that exists, which would repair its binding")
		}
		if request == basicConsume {
			return []reply{consumeOK, basicCancel}
		}
		return usual
	}))
	await(workload.EvConnected)
	if e := await(workload.EvDisconnected); !strings.Contains(e.Text, "subscription") {
		t.Errorf("the reason is %q, want the cancelled subscription", e.Text)
	}
	await(workload.EvConnected)
	client.Stop()
	await(workload.EvStop)
}

// stalledNode starts a mock node that never answers queue.declare or basic.consume, as if it
// waited for a quorum. It runs the callback for each such request.
func stalledNode(t *testing.T, asked func()) (address string) {
	return mockNode(t, func(request method, usual []reply) []reply {
		if request == queueDeclare || request == basicConsume {
			asked()
			return nil
		}
		return usual
	})
}

func TestConsumerStopsWhileNodeStalls(t *testing.T) {
	asked, done := context.WithCancel(t.Context())
	client, await := startConsumer(t, stalledNode(t, done))
	<-asked.Done()
	client.Stop()
	await(workload.EvStop)
}

func TestCreateEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	node := systems.Node{Endpoints: systems.Endpoints{TCP: stalledNode(t, cancel)}}
	result := make(chan error, 1)
	go func() {
		result <- New(target.Target{Kind: "rabbitmq"}.Complete()).Create(ctx, node, "orders", "shared")
	}()
	select {
	case err := <-result:
		if err == nil {
			t.Error("Create succeeded without an answer")
		}
	case <-time.After(patience):
		t.Error("Create outlives its context")
	}
}

func TestQueuesOfAUsersProgramKeepTheirArguments(t *testing.T) {
	for _, redeclared := range []bool{false, true} {
		s := New(target.Target{Kind: "rabbitmq", Redeclared: redeclared}.Complete())
		if _, raised := s.queueArguments(nil)["x-delivery-limit"]; raised == redeclared {
			t.Errorf("with Redeclared %v, the delivery limit is raised: %v", redeclared, raised)
		}
	}
}
