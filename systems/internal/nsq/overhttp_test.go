package nsq

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"pestle/history/stream"
	"pestle/systems/adapter"
	"pestle/systems/target"
	"pestle/workload"
)

// The HTTP producer sends the right request for each kind of publish, and maps each
// response to the right outcome.
func TestOverHTTP(t *testing.T) {
	two := func(bodies ...string) (list []workload.Send) {
		for i, body := range bodies {
			list = append(list, workload.Send{ID: workload.ID{Producer: 1, Counter: uint64(i) + 1}, Try: 1, Body: []byte(body)})
		}
		return list
	}
	for name, c := range map[string]struct {
		send   workload.Effect
		status int
		answer string
		call   string
		first  workload.EventKind
	}{
		"one":               {workload.Effect{Sends: two("a")}, 200, "OK", `/pub?topic=orders "a"`, workload.EvConnected},
		"later":             {workload.Effect{Sends: two("a"), Delay: 250e6}, 200, "OK", `/pub?defer=250&topic=orders "a"`, workload.EvConnected},
		"lines":             {workload.Effect{Sends: two("a", "b")}, 200, "OK", `/mpub?topic=orders "a\nb"`, workload.EvConnected},
		"with a line break": {workload.Effect{Sends: two("a\n", "b")}, 200, "OK", `/mpub?binary=true&topic=orders "\x00\x00\x00\x02\x00\x00\x00\x02a\n\x00\x00\x00\x01b"`, workload.EvConnected},
		"wrong":             {workload.Effect{Sends: two("a")}, 400, `{"message":"MSG_EMPTY"}`, `/pub?topic=orders "a"`, workload.EvFail},
		"no majority":       {workload.Effect{Sends: two("a")}, 503, `{"message":"READ_ONLY_DEGRADED"}`, `/pub?topic=orders "a"`, workload.EvFail},
		"a lost majority":   {workload.Effect{Sends: two("a")}, 503, `{"message":"QUORUM_LOST"}`, `/pub?topic=orders "a"`, workload.EvUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			calls := make(chan string, 1)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				calls <- fmt.Sprintf("%s %q", r.URL, body)
				w.WriteHeader(c.status)
				fmt.Fprint(w, c.answer)
			}))
			defer server.Close()
			port := server.Listener.Addr().(*net.TCPAddr).Port
			events := make(chan workload.Event, 10)
			client, err := System{}.Connect(target.OverHTTP, workload.ClientConfig{Name: "producer-1",
				Brokers: []workload.Broker{{Name: "broker-1", Address: "127.0.0.1:" + strconv.Itoa(port-1)}}}, func(e workload.Event) { events <- e })
			if err != nil {
				t.Fatal(err)
			}
			c.send.Kind, c.send.Topic, c.send.Deadline = workload.FxSend, "orders", stream.Now()+60e9
			client.Carry(c.send)
			if got := <-calls; got != c.call {
				t.Errorf("it calls %s, want %s", got, c.call)
			}
			if e := <-events; e.Kind != c.first {
				t.Errorf("it reports %+v, want an event of kind %d", e, c.first)
			}
		})
	}
}

// The HTTP producer periodically uploads one byte more than the broker's limit, without a
// Content-Length.
func TestAnUploadThatIsTooLarge(t *testing.T) {
	calls := make(chan string, 2*oversizedEvery)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		calls <- fmt.Sprintf("%d bytes, said %d", len(body), r.ContentLength)
	}))
	defer server.Close()
	address := "127.0.0.1:" + strconv.Itoa(server.Listener.Addr().(*net.TCPAddr).Port-1)
	p := &publisher{Links: adapter.NewLinks(func(workload.Event) {}), brokers: []workload.Broker{{Name: "broker-1", Address: address}}, largest: 100}
	for range oversizedEvery {
		if _, err := p.publish(t.Context(), workload.Effect{Topic: "orders", Sends: []workload.Send{{Body: []byte("a")}}}); err != nil {
			t.Fatal(err)
		}
	}
	got := map[string]int{}
	for len(calls) > 0 {
		got[<-calls]++
	}
	if want := map[string]int{"1 bytes, said 1": oversizedEvery, "101 bytes, said -1": 1}; !maps.Equal(got, want) {
		t.Errorf("it uploads %v, want %v", got, want)
	}
}
