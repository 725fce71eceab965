package nsqclient

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"pestle/history/stream"
	"pestle/internal/testport"
	"pestle/systems/internal/nsqscript"
	"pestle/workload"
)

// patience is the timeout for events that a test expects. It does not slow down a passing
// test.
const patience = 2 * time.Minute

// inbox collects what a client reports.
type inbox struct {
	t      *testing.T
	events chan workload.Event
}

// open starts a client and stops it when the test ends.
func open(t *testing.T, cfg workload.ClientConfig, addresses ...string) (*Sockets, *inbox) {
	for i, address := range addresses {
		cfg.Brokers[i].Address = address
	}
	box := &inbox{t, make(chan workload.Event, 1000)}
	s := Open(cfg, func(e workload.Event) { box.events <- e })
	t.Cleanup(s.Stop)
	return s, box
}

// expect waits for the client's next event and compares its text form, such as "connected
// broker-1", with want.
func (b *inbox) expect(want string) workload.Event {
	b.t.Helper()
	e := await(b.t, b.events)
	if got := effectText(Effect{Kind: FxReport, Event: e}); !strings.HasPrefix(got, want) {
		b.t.Fatalf("got %q, want %q", got, want)
	}
	return e
}

func await[T any](t *testing.T, from <-chan T) (got T) {
	t.Helper()
	select {
	case got = <-from:
	case <-time.After(patience):
		t.Fatal("waited in vain")
	}
	return got
}

func publish(counter uint64, deadline int64) workload.Effect {
	return workload.Effect{Kind: workload.FxSend, Topic: "orders", Deadline: deadline,
		Sends: []workload.Send{{ID: workload.ID{Producer: 1, Counter: counter}, Try: 1, Body: []byte("hello")}}}
}

func far() int64 { return stream.Now() + int64(time.Hour) }

// identified reads the client's magic and IDENTIFY, and sends the response.
func identified(c *nsqscript.Conn) {
	c.Magic()
	c.Command()
	c.Respond(`{"max_rdy_count":2500}`)
}

func TestSocketsPublish(t *testing.T) {
	proceed := make(chan struct{})
	server := nsqscript.Listen(t, "127.0.0.1:0", func(c *nsqscript.Conn) {
		identified(c)
		c.Command()
		<-proceed
		c.Respond("OK")
		c.Command() // read one more command, then hang up
	})
	s, box := open(t, producer(1), server.Address)
	box.expect("connected broker-1")
	s.Carry(publish(1, stream.Now()))
	box.expect("unknown 1 no answer in time")
	close(proceed)
	box.expect("ack 1")
	s.Carry(publish(2, far()))
	box.expect("disconnected broker-1 EOF")
	box.expect("unknown 2 connection lost: EOF")
	box.expect("connected broker-1")
}

func TestSocketsRefused(t *testing.T) {
	address := testport.Address(t)
	s, box := open(t, producer(1), address)
	s.Carry(publish(1, far()))
	box.expect("fail 1 not sent: broker-1: connect: connection refused")
	nsqscript.Listen(t, address, identified)
	box.expect("connected broker-1")
}

// On a graceful stop, the client's last responses reach the broker even while the broker
// keeps sending. The client reports itself stopped only afterwards.
func TestSocketsStop(t *testing.T) {
	read := make(chan string, 100)
	server := nsqscript.Listen(t, "127.0.0.1:0", func(c *nsqscript.Conn) {
		identified(c)
		for command, _ := c.Command(); command != ""; command, _ = c.Command() {
			read <- command
			switch command {
			case "SUB orders shared":
				c.Respond("OK")
				c.Message("1", 1, []byte("a"))
			case "CLS":
				c.Respond("CLOSE_WAIT")
			}
			c.Respond("_heartbeat_")
		}
		close(read)
	})
	s, box := open(t, consumer(1), server.Address)
	box.expect("connected broker-1")
	e := box.expect("delivery 1 from broker-1")
	s.Stop()
	s.Carry(workload.Effect{Kind: workload.FxFinish, Token: e.Delivery.Token})
	box.expect("disconnected broker-1 the client stops")
	box.expect("stopped")
	var got []string
	for command := range read {
		got = append(got, command)
	}
	if want := fmt.Sprintf("FIN %16s", "1"); !strings.Contains(strings.Join(got, ", "), want) {
		t.Errorf("the broker read %q", got)
	}
}

// While reads are paused, incoming data waits in the socket.
func TestSocketsPause(t *testing.T) {
	server := nsqscript.Listen(t, "127.0.0.1:0", func(c *nsqscript.Conn) {
		identified(c)
		c.Command()
		c.Respond("OK")
		c.Command() // RDY
		c.Command() // second RDY, sent after the client paused its reads
		c.Message("1", 1, []byte("a"))
		c.Command()
	})
	s, box := open(t, consumer(1), server.Address)
	box.expect("connected broker-1")
	until := stream.Now() + int64(200*time.Millisecond)
	s.Carry(workload.Effect{Kind: workload.FxPause, Deadline: until})
	s.Carry(workload.Effect{Kind: workload.FxReady, Count: 5})
	box.expect("delivery 1 from broker-1")
	if now := stream.Now(); now < until {
		t.Errorf("something was read %v before the end of the pause", time.Duration(until-now))
	}
}

// The client can stop even if the broker accepts the connection and never responds.
func TestSocketsStopWithoutAnAnswer(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	s, box := open(t, consumer(2), testport.Address(t), silent.Addr().String())
	s.Stop()
	box.expect("stopped")
}
