package process

import (
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"pestle/history/stream"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems/catalog"
	"pestle/systems/target"
	"pestle/workload"
)

// If the workload publishes over HTTP, each producer reaches the HTTP address of each
// external broker.
func TestHTTPClientReachesRunningBrokers(t *testing.T) {
	plan := scenarios.Plan{Target: target.Target{Kind: "nsq", Nodes: 2}}
	plan.Workload.Client = target.OverHTTP
	plan.Workload.Producers = []scenarios.Producer{{Name: "producer-1"}, {Name: "producer-2"}}
	reached := make(chan int, 1)
	for broker := 1; broker <= 2; broker++ {
		api := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { reached <- broker }))
		defer api.Close()
		tcp := httptest.NewServer(http.NotFoundHandler())
		defer tcp.Close()
		plan.Target.Running = append(plan.Target.Running, target.Node{Address: tcp.Listener.Addr().String(), HTTP: api.Listener.Addr().String()})
	}
	h := NewHost(os.Args[0])
	defer func() {
		if err := h.Close(); err != nil {
			t.Error(err)
		}
	}()
	h.layout = driver.Layout{Plan: plan, Processes: scenarios.Cast(plan)}
	reach, err := h.proxyExternal()
	if err != nil {
		t.Fatal(err)
	}
	system, err := catalog.Open(plan.Target)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range plan.Workload.Producers {
		for broker := 1; broker <= 2; broker++ {
			events := make(chan workload.Event, 10)
			config := workload.ClientConfig{Name: p.Name, Brokers: []workload.Broker{{Name: scenarios.BrokerName(broker), Address: reach(p.Name, broker)}}}
			client, err := system.Connect(target.OverHTTP, config, func(e workload.Event) { events <- e })
			if err != nil {
				t.Fatal(err)
			}
			client.Carry(workload.Effect{Kind: workload.FxSend, Topic: "orders", Deadline: stream.Now() + 60e9, Sends: []workload.Send{{Try: 1, Body: []byte("a")}}})
			if e := <-events; e.Kind != workload.EvConnected {
				t.Fatalf("%s cannot publish at broker %d: %s", p.Name, broker, e.Text)
			}
			if got := <-reached; got != broker {
				t.Errorf("%s reached broker %d, want %d", p.Name, got, broker)
			}
			client.Stop()
		}
	}
}
