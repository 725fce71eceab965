package adapter

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pestle/history/stream"
	"pestle/workload"
)

// patience is the timeout for events that a test expects.
const patience = 2 * time.Minute

// reported collects the events that a client reports to the workload.
type reported struct {
	t      *testing.T
	events chan workload.Event
}

func listen(t *testing.T) reported { return reported{t, make(chan workload.Event, 100)} }

// put leaves out the events about slow finishes, which depend on the machine.
func (r reported) put(e workload.Event) {
	if e.Kind != workload.EvFinishPending && e.Kind != workload.EvFinishTaken {
		r.events <- e
	}
}

func (r reported) expect(want string) workload.Event {
	r.t.Helper()
	select {
	case e := <-r.events:
		if got := words(e); got != want {
			r.t.Fatalf("got %q, want %q", got, want)
		}
		return e
	case <-time.After(patience):
		r.t.Fatalf("waited in vain for %q", want)
		panic("unreachable")
	}
}

func words(e workload.Event) string {
	names := map[workload.EventKind]string{
		workload.EvAck: "ack", workload.EvFail: "fail", workload.EvUnknown: "unknown", workload.EvStop: "stopped",
		workload.EvConnected: "connected", workload.EvDisconnected: "disconnected", workload.EvDelivery: "delivery",
	}
	list := []string{names[e.Kind], e.Target, e.Text, e.Position, e.Delivery.Position}
	return strings.Join(slices.DeleteFunc(list, func(s string) bool { return s == "" }), " ")
}

func publish(deadline time.Duration) workload.Effect {
	return workload.Effect{Kind: workload.FxSend, Topic: "orders", Deadline: stream.Now() + int64(deadline),
		Sends: []workload.Send{{ID: workload.ID{Producer: 1, Counter: 1}, Try: 1, Body: []byte("hello")}}}
}

// The result of a Publish call determines the outcome reported to the workload.
func TestAnswers(t *testing.T) {
	full := errors.New("full")
	for want, err := range map[string]error{
		"ack 0/7":          nil,
		"fail full":        Refused(full),
		"fail store: full": fmt.Errorf("store: %w", Refused(full)),
		"unknown full":     full,
	} {
		r := listen(t)
		p := NewProducer(r.put, func(context.Context, workload.Effect) ([]string, error) {
			if err != nil {
				return nil, err
			}
			return []string{"0/7"}, nil
		})
		p.Carry(publish(time.Hour))
		r.expect(want)
		p.Stop()
		r.expect("stopped")
	}
}

// A send whose Publish call blocks still gets an outcome at its deadline.
func TestDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the deadline comes only once Publish blocks
		r := listen(t)
		answered := make(chan struct{})
		p := NewProducer(r.put, func(context.Context, workload.Effect) ([]string, error) {
			<-answered
			return nil, nil
		})
		defer close(p.(*producer).sends)
		p.Carry(publish(time.Minute))
		r.expect("unknown no answer in time")
		close(answered)
		r.expect("ack")
	})
}

// A send that timed out is reported as unknown. It is reported again only if the library
// later learns that it definitely succeeded or failed.
func TestLateAnswers(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(*send)
		want string
	}{
		"in time":       {func(s *send) { s.begin(); s.end(nil, nil); s.expire() }, "ack"},
		"late":          {func(s *send) { s.begin(); s.expire(); s.end(nil, nil) }, "unknown no answer in time, ack"},
		"late, nothing": {func(s *send) { s.begin(); s.expire(); s.end(nil, errors.New("EOF")) }, "unknown no answer in time"},
		"never begun":   {func(s *send) { s.expire(); s.begin() }, "fail not sent: 64 other sends are still waiting for a response"},
	} {
		var got []string
		s := &send{Effect: publish(time.Hour), timer: time.NewTimer(time.Hour), report: func(e workload.Event) { got = append(got, words(e)) }}
		if c.do(s); strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// two is the configuration of a consumer with two brokers and at most two messages in
// flight.
var two = workload.ClientConfig{Brokers: []workload.Broker{{Name: "broker-1"}, {Name: "broker-2"}}, InFlight: 2}

// A consumer respects its in-flight limit, forwards each response to the system, and stops
// once no delivery is outstanding.
func TestConsumer(t *testing.T) {
	r := listen(t)
	rooms, answers, closed := make(chan int, 1), make(chan string, 1), make(chan bool, 1)
	c := NewConsumer(two, r.put, func(_ context.Context, c *Consumer, to workload.Broker) error {
		c.Up(to.Name)
		for n := 1; ; n++ {
			room := c.Room()
			rooms <- room
			if room == 0 {
				<-c.Settled()
				closed <- true
				return nil
			}
			position := fmt.Sprint(n)
			c.Deliver(workload.Delivery{Position: position}, func(_ context.Context, e workload.Effect) error {
				answers <- fmt.Sprint(e.Kind, " ", position)
				return nil
			})
		}
	})
	room := func(want int) {
		t.Helper()
		if got := <-rooms; got != want {
			t.Fatalf("there is room for %d, want %d", got, want)
		}
	}
	carry := func(kind workload.EffectKind, e workload.Event, answer string) {
		t.Helper()
		c.Carry(workload.Effect{Kind: kind, Token: e.Delivery.Token})
		if answer == "" {
			return
		}
		if got, want := <-answers, fmt.Sprint(kind, " ", answer); got != want {
			t.Fatalf("the system was told %s, want %s", got, want)
		}
	}
	r.expect("connected broker-1")
	room(2)
	first := r.expect("delivery 1")
	room(1)
	second := r.expect("delivery 2")
	carry(workload.FxTouch, first, "1")
	carry(workload.FxFinish, first, "1")
	room(1)
	third := r.expect("delivery 3")
	carry(workload.FxForget, second, "")
	room(1)
	fourth := r.expect("delivery 4")
	c.Stop()
	c.Stop()
	room(0)
	carry(workload.FxRequeue, third, "3")
	if len(closed) > 0 {
		t.Fatal("the connection was closed before all was answered")
	}
	carry(workload.FxFinish, fourth, "4")
	<-closed
	r.expect("disconnected broker-1 closed")
	r.expect("stopped")
}

// A delivery that the consumer never answers counts against its in-flight limit until the
// message timeout expires.
func TestLeases(t *testing.T) {
	r := listen(t)
	config := two
	config.InFlight, config.MsgTimeout = 3, int64(time.Hour)
	begun := make(chan *Consumer, 1)
	c := NewConsumer(config, r.put, func(ctx context.Context, c *Consumer, _ workload.Broker) error {
		begun <- c
		<-ctx.Done()
		return nil
	})
	<-begun
	told := make(chan bool)
	for _, position := range []string{"1", "2"} {
		c.Deliver(workload.Delivery{Position: position}, func(context.Context, workload.Effect) error {
			close(told)
			return errors.New("EOF")
		})
	}
	c.Carry(workload.Effect{Kind: workload.FxForget, Token: r.expect("delivery 1").Delivery.Token})
	c.Carry(workload.Effect{Kind: workload.FxFinish, Token: r.expect("delivery 2").Delivery.Token})
	<-told
	if room := c.Room(); room != 1 {
		t.Errorf("there is room for %d, want 1", room)
	}
	c.Stop()
	r.expect("stopped")
}

// A consumer that loses its connection reconnects to the next broker.
func TestConsumerReconnectsToNextBroker(t *testing.T) {
	r := listen(t)
	c := NewConsumer(two, r.put, func(_ context.Context, c *Consumer, to workload.Broker) error {
		c.Up(to.Name)
		return errors.New("EOF")
	})
	for _, broker := range []string{"broker-1", "broker-2", "broker-1"} {
		r.expect("connected " + broker)
		if e := r.expect("disconnected " + broker + " EOF"); !e.Answerable {
			t.Error("the workload would drop what it is working on")
		}
	}
	c.Stop()
}

type conn struct{ closed chan string }

func (c conn) Close() error { c.closed <- "closed"; return nil }

// A Line (a producer's managed connection) connects to the first reachable broker, and to
// the next broker after the connection is lost.
func TestLine(t *testing.T) {
	r := listen(t)
	down := map[string]bool{"broker-1": true}
	made := conn{make(chan string, 1)}
	l := &Line[conn]{Links: NewLinks(r.put), Brokers: two.Brokers, Dial: func(_ context.Context, to workload.Broker) (conn, error) {
		if down[to.Name] {
			return conn{}, errors.New(to.Name + " refuses")
		}
		return made, nil
	}}
	_, first, err := l.Get(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	r.expect("connected broker-2")
	if _, again, _ := l.Get(t.Context()); again != first {
		t.Errorf("another connection, %d after %d, though none was lost", again, first)
	}
	l.Lost(first, errors.New("EOF"))
	r.expect("disconnected broker-2 EOF")
	<-made.closed
	down["broker-2"] = true
	if _, _, err := l.Get(t.Context()); words(failed(err)) != "fail not sent: broker-2 refuses" {
		t.Errorf("error %v, want a refusal", err)
	}
	delete(down, "broker-1")
	if _, _, err := l.Get(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.expect("connected broker-1")
	l.Lost(first, errors.New("late"))
	if len(r.events) > 0 {
		t.Errorf("a connection that was lost before took the new one with it: %s", words(<-r.events))
	}
}

// failed returns the event that the workload receives for a send that fails with err.
func failed(err error) (told workload.Event) {
	s := &send{Effect: publish(time.Hour), timer: time.NewTimer(time.Hour), report: func(e workload.Event) { told = e }}
	s.end(nil, err)
	return told
}
