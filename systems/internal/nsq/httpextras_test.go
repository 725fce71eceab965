package nsq

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"pestle/systems/target"
	"pestle/workload"
)

// The HTTP producer also sends the publishes that the history does not record: deliberately
// invalid ones, and ones to other topics.
func TestMistakesOverHTTP(t *testing.T) {
	calls := make(chan string)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		calls <- fmt.Sprintf("%s with %d bytes", r.URL, len(body))
	}))
	defer server.Close()
	address := "127.0.0.1:" + strconv.Itoa(server.Listener.Addr().(*net.TCPAddr).Port-1)
	config := workload.ClientConfig{Name: "producer-1", Largest: 100, Brokers: []workload.Broker{{Name: "broker-1", Address: address}}}
	client, err := System{}.Connect(target.OverHTTP, config, func(workload.Event) {})
	if err != nil {
		t.Fatal(err)
	}
	for want, e := range map[string]workload.Effect{
		"/pub?topic=other with 5 bytes":           {Kind: workload.FxAside, Topic: "other"},
		"/pub?topic=orders%3F with 5 bytes":       {Kind: workload.FxMistake, Topic: "orders", Count: 0},
		"/pub?topic=orders with 0 bytes":          {Kind: workload.FxMistake, Topic: "orders", Count: 1},
		"/pub?defer=-1&topic=orders with 5 bytes": {Kind: workload.FxMistake, Topic: "orders", Count: 2},
		"/pub?topic=orders with 101 bytes":        {Kind: workload.FxMistake, Topic: "orders", Count: 3},
	} {
		client.Carry(e)
		if got := <-calls; got != want {
			t.Errorf("it calls %s, want %s", got, want)
		}
	}
}
