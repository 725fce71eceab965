package nats

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"

	"pestle/systems"
	"pestle/systems/target"
)

// answering starts a fake server that answers the API requests with the given subjects, and
// all others with an error that names the subject.
func answering(t *testing.T, responses map[string]string) systems.Node {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	serve := func(conn net.Conn) {
		defer conn.Close()
		fmt.Fprint(conn, "INFO {\"max_payload\":1024}\r\n")
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			switch words := strings.Fields(lines.Text()); {
			case len(words) == 1 && words[0] == "PING":
				fmt.Fprint(conn, "PONG\r\n")
			case len(words) == 4 && words[0] == "PUB":
				response, known := responses[strings.TrimPrefix(words[1], "$JS.API.")]
				if !known {
					response = `{"error":{"code":400,"description":"unexpected request"}}`
				}
				fmt.Fprintf(conn, "MSG %s 1 %d\r\n%s\r\n", words[2], len(response), response)
			}
		}
	}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go serve(conn)
		}
	}()
	return systems.Node{Name: "broker-1", Endpoints: systems.Endpoints{TCP: listener.Addr().String()}}
}

func TestReassign(t *testing.T) {
	const peers = `,"replicas":[{"name":"broker-2"},{"name":"broker-3"}]`
	for request, c := range map[string]struct {
		replicas int
		peers    string
	}{
		"ACCOUNT.STREAM.MOVE.$G.orders": {1, ""},
		"STREAM.LEADER.STEPDOWN.orders": {3, peers}, // no server is without a replica
	} {
		n := answering(t, map[string]string{
			"STREAM.INFO.orders": fmt.Sprintf(`{"config":{"name":"orders","num_replicas":%d},"cluster":{"leader":"broker-1"%s}}`, c.replicas, c.peers),
			request:              "{}",
		})
		action := systems.Action{Name: target.ActionReassign, Topic: "orders", Node: n, Members: make([]systems.Node, 3)}
		if err := (System{}).RequestAction(t.Context(), n, action); err != nil {
			t.Errorf("with %d replicas, want the request %s: %v", c.replicas, request, err)
		}
	}
}
