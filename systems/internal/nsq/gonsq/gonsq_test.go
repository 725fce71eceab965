package gonsq

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"pestle/history/stream"
	"pestle/systems/internal/nsqscript"
	"pestle/workload"
)

// patience is the timeout for events that a test expects.
const patience = 2 * time.Minute

// opened is a client, together with the events that it reports.
type opened struct {
	workload.Client
	t      *testing.T
	events chan workload.Event
}

func open(t *testing.T, channel, address string) opened {
	t.Helper()
	return openBy(t, channel, address, "")
}

func openBy(t *testing.T, channel, address, lookupd string) opened {
	t.Helper()
	events := make(chan workload.Event, 100)
	c, err := Open(workload.ClientConfig{
		Name: "client-1", Brokers: []workload.Broker{{Name: "broker-1", Address: address}},
		Topic: "orders", Channel: channel, InFlight: 2,
	}, lookupd, func(e workload.Event) { events <- e })
	if err != nil {
		t.Fatal(err)
	}
	return opened{c, t, events}
}

func (o opened) expect(want string) workload.Event {
	o.t.Helper()
	select {
	case e := <-o.events:
		names := map[workload.EventKind]string{
			workload.EvAck: "ack", workload.EvFail: "fail", workload.EvUnknown: "unknown", workload.EvStop: "stopped",
			workload.EvConnected: "connected", workload.EvDisconnected: "disconnected", workload.EvDelivery: "delivery",
		}
		if got := strings.TrimSpace(fmt.Sprintf("%s %s%s %s", names[e.Kind], e.Target, e.Delivery.Target, e.Text)); !strings.HasPrefix(got, want) {
			o.t.Fatalf("got %q, want %q", got, want)
		}
		return e
	case <-time.After(patience):
		o.t.Fatalf("waited in vain for %q", want)
	}
	return workload.Event{}
}

func publish(deadline time.Duration) workload.Effect {
	return workload.Effect{Kind: workload.FxSend, Topic: "orders", Deadline: stream.Now() + int64(deadline),
		Sends: []workload.Send{{ID: workload.ID{Producer: 1, Counter: 1}, Try: 1, Body: []byte("hello")}}}
}

func TestProducer(t *testing.T) {
	server := nsqscript.Listen(t, "127.0.0.1:0", func(c *nsqscript.Conn) {
		c.Handshake()
		c.Command()
		c.Respond("OK")
		c.Command()
		c.Error("E_PUB_FAILED READ_ONLY_DEGRADED no majority")
	})
	p := open(t, "", server.Address)
	p.Carry(publish(time.Hour))
	p.expect("connected broker-1")
	p.expect("ack")
	p.Carry(publish(time.Hour))
	for range 2 { // the disconnect and the failure may be reported in either order
		if e := p.expect(""); e.Kind != workload.EvDisconnected && (e.Kind != workload.EvFail || e.Text != "E_PUB_FAILED READ_ONLY_DEGRADED no majority") {
			t.Errorf("got %+v", e)
		}
	}
}

func TestPublishWithoutBrokerFails(t *testing.T) {
	p := open(t, "", "127.0.0.1:1")
	p.Carry(publish(time.Hour))
	p.expect("fail  dial tcp 127.0.0.1:1")
	p.Stop()
	p.expect("stopped")
}

func TestConsumer(t *testing.T) {
	read := make(chan string, 100)
	server := nsqscript.Listen(t, "127.0.0.1:0", func(c *nsqscript.Conn) {
		c.Handshake()
		for command, _ := c.Command(); command != ""; command, _ = c.Command() {
			switch verb, _, _ := strings.Cut(command, " "); verb {
			case "SUB":
				c.Respond("OK")
				c.Message("1", 1, []byte("a"))
				c.Message("2", 1, []byte("b"))
				c.Message("3", 6, []byte("c")) // attempt 6 exceeds go-nsq's default maximum
			case "CLS":
				c.Respond("CLOSE_WAIT")
			case "FIN", "REQ", "TOUCH":
				read <- command
			}
		}
	})
	c := open(t, "shared", server.Address)
	c.expect("connected broker-1")
	for _, step := range []struct {
		kinds []workload.EffectKind
		want  []string
	}{
		{[]workload.EffectKind{workload.FxTouch, workload.FxFinish}, []string{"TOUCH %16s", "FIN %16s"}},
		{[]workload.EffectKind{workload.FxRequeue}, []string{"REQ %16s 50"}},
		{[]workload.EffectKind{workload.FxFinish}, []string{"FIN %16s"}},
	} {
		e := c.expect("delivery broker-1")
		for i, kind := range step.kinds {
			c.Carry(workload.Effect{Kind: kind, Token: e.Delivery.Token, Delay: int64(50 * time.Millisecond)})
			if got, want := <-read, fmt.Sprintf(step.want[i], fmt.Sprint(e.Delivery.Token)); got != want {
				t.Errorf("the server read %q, want %q", got, want)
			}
		}
	}
	c.Stop()
	c.Stop()
	c.expect("stopped")
}

// A consumer that is given an nsqlookupd address discovers its brokers there.
func TestDiscovery(t *testing.T) {
	server := nsqscript.Listen(t, "127.0.0.1:0", func(c *nsqscript.Conn) {
		c.Handshake()
		c.Command()
		c.Respond("OK")
		c.Message("1", 1, []byte("a"))
		c.Command()
	})
	_, port, _ := strings.Cut(server.Address, ":")
	lookupd := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-NSQ-Content-Type", "nsq; version=1.0")
		fmt.Fprintf(w, `{"producers":[{"broadcast_address":"127.0.0.1","tcp_port":%s}]}`, port)
	}))
	defer lookupd.Close()
	c := openBy(t, "shared", "127.0.0.1:1", strings.TrimPrefix(lookupd.URL, "http://"))
	c.expect("connected " + server.Address)
}

// The client detects a lost connection from go-nsq's log output.
func TestLoss(t *testing.T) {
	server := nsqscript.Listen(t, "127.0.0.1:0", func(c *nsqscript.Conn) {
		c.Handshake()
		c.Command()
		c.Respond("OK")
		c.Message("1", 1, []byte("a"))
		c.Command() // RDY
		c.Command() // read FIN, then hang up
	})
	c := open(t, "shared", server.Address)
	c.expect("connected broker-1")
	c.Carry(workload.Effect{Kind: workload.FxFinish, Token: c.expect("delivery broker-1").Delivery.Token})
	c.expect("disconnected broker-1 EOF")
	c.Stop()
	c.expect("stopped")
}
