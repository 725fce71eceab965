package kafka

import (
	"fmt"
	"testing"
	"time"

	"pestle/history/stream"
	"pestle/systems"
	"pestle/systems/target"
	"pestle/workload"
)

// client is a connected workload client, together with the events that it reports.
type client struct {
	workload.Client
	t      *testing.T
	events chan workload.Event
}

func connect(t *testing.T, s systems.System, nodes []systems.Node, name, channel string) client {
	t.Helper()
	return connectWith(t, s, nodes, workload.ClientConfig{Name: name, Topic: "orders", Channel: channel, InFlight: 10})
}

func connectWith(t *testing.T, s systems.System, nodes []systems.Node, config workload.ClientConfig) client {
	t.Helper()
	c := client{t: t, events: make(chan workload.Event, 1000)}
	for _, n := range nodes {
		config.Brokers = append(config.Brokers, workload.Broker{Name: n.Name, Address: n.TCP})
	}
	var err error
	if c.Client, err = s.Connect("", config, func(e workload.Event) { c.events <- e }); err != nil {
		t.Fatal(err)
	}
	return c
}

// next waits for the next event of the given kind, or if kind is 0, for any that is not a step
// of a transaction.
func (c client) next(kind workload.EventKind) workload.Event {
	c.t.Helper()
	for timer := time.After(patience); ; {
		select {
		case e := <-c.events:
			if e.Kind == kind || kind == 0 && e.At == 0 {
				return e
			}
			c.t.Logf("%+v", e)
		case <-timer:
			c.t.Fatalf("waited in vain for event %d", kind)
		}
	}
}

func (c client) send(counter uint64) {
	m := workload.Message{ID: workload.ID{Producer: 1, Counter: counter}, Topic: "orders", Payload: fmt.Appendf(nil, "message %d", counter)}
	body, _ := m.Encode()
	c.Carry(workload.Effect{Kind: workload.FxSend, Topic: "orders", Deadline: stream.Now() + int64(patience), Sends: []workload.Send{{ID: m.ID, Try: 1, Body: body}}})
}

// publish retries a message until it is acknowledged, because a client takes time to
// discover a new topic.
func (c client) publish(counter uint64) workload.Event {
	c.t.Helper()
	for {
		c.send(counter)
		if e := c.next(0); e.Kind == workload.EvAck {
			return e
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// A real Kafka broker delivers messages intact and in order, and reports no backlog once
// they are finished.
func TestOneNode(t *testing.T) {
	s, nodes := start(t, 1, nil)
	if err := s.Create(t.Context(), nodes[0], "orders", "shared"); err != nil {
		t.Fatal(err)
	}
	for topic, exists := range map[string]bool{"orders": true, "other": false} {
		if evidence, err := s.Missing(t.Context(), nodes[0], topic, ""); err != nil || (evidence == "") != exists {
			t.Errorf("topic %s: evidence of absence %q, error %v; it exists: %t", topic, evidence, err, exists)
		}
	}
	p, c := connect(t, s, nodes, "producer-1", ""), connect(t, s, nodes, "consumer-shared-1", "shared")
	const messages = 20
	for i := range messages {
		if e := p.publish(uint64(i + 1)); e.Position != fmt.Sprintf("0/%d", i) {
			t.Errorf("message %d was acked at %q", i+1, e.Position)
		}
	}
	for i := range messages {
		d := c.next(workload.EvDelivery).Delivery
		m, _, err := workload.Decode("orders", "", d.Body)
		if err != nil || m.ID.Counter != uint64(i+1) || d.Position != fmt.Sprintf("0/%d", i) || d.Target != "broker-1" {
			t.Errorf("delivery %d is %s at %s from %s, error %v", i+1, m.ID, d.Position, d.Target, err)
		}
		c.Carry(workload.Effect{Kind: workload.FxFinish, Token: d.Token})
	}
	until(t, "nothing is left", func() error { return holds(t, s, nodes, 0) })
	var kept []string
	if err := s.Kept(t.Context(), nodes, "orders", func(id, position string) { kept = append(kept, id+" "+position) }); err != nil {
		t.Fatal(err)
	}
	if len(kept) != messages || kept[0] != "producer-1-1 0/0" || kept[messages-1] != "producer-1-20 0/19" {
		t.Errorf("read back: %q", kept)
	}
	p.publish(messages + 1)
	last := c.next(workload.EvDelivery).Delivery
	c.Stop()
	c.Carry(workload.Effect{Kind: workload.FxFinish, Token: last.Token})
	c.next(workload.EvStop)
	until(t, "what was finished after the end began is committed", func() error { return holds(t, s, nodes, 0) })
	p.Stop()
	p.next(workload.EvStop)
}

// holds returns an error unless broker-1 is the leader and the group has exactly want
// unfinished messages.
func holds(t *testing.T, s *System, nodes []systems.Node, want int64) error {
	survey := s.Survey(t.Context(), nodes, "orders")
	if left, told := survey.Left["shared"]; survey.Leader != "broker-1" || survey.Metadata != "broker-1" || !told || left != want {
		return fmt.Errorf("%+v", survey)
	}
	return nil
}

// In at-most-once mode, a delivered message is not redelivered even if it was never
// finished.
func TestAtMostOnce(t *testing.T) {
	s, nodes := start(t, 1, nil)
	p := connect(t, s, nodes, "producer-1", "")
	for i := range 3 {
		p.publish(uint64(i + 1))
	}
	for want := range 3 {
		c := connectWith(t, s, nodes, workload.ClientConfig{Name: "consumer-once-1", Topic: "orders", Channel: "once", InFlight: 1, Once: true})
		if d := c.next(workload.EvDelivery).Delivery; d.Position != position(0, int64(want)) {
			t.Errorf("life %d begins at %s", want+1, d.Position)
		}
		c.Stop()
		c.next(workload.EvStop)
	}
}

// A consumer that tracks its own offsets resumes from them and ignores the group's
// committed offsets.
func TestOwnPositions(t *testing.T) {
	s, nodes := start(t, 1, map[string]string{"positions": "reader"})
	p := connect(t, s, nodes, "producer-1", "")
	for i := range 3 {
		p.publish(uint64(i + 1))
	}
	c := connectWith(t, s, nodes, workload.ClientConfig{Name: "consumer-own-1", Topic: "orders", Channel: "own", InFlight: 1, Consumed: []string{"0/0", "0/1"}})
	if d := c.next(workload.EvDelivery).Delivery; d.Position != "0/2" {
		t.Errorf("it begins at %s", d.Position)
	}
}

// The adapter works with Kafka's defaults, as on external brokers: topic auto-creation and
// a longer minimum session timeout.
func TestBrokersWithTheirDefaults(t *testing.T) {
	s, nodes := start(t, 1, map[string]string{"partitions": "2"}, "--override=auto.create.topics.enable=true", "--override=group.min.session.timeout.ms=6000")
	if _, partitions, err := readMetadata(t.Context(), route{}, nodes[0], "orders"); err != nil || len(partitions) != 2 {
		t.Errorf("the topic has the partitions %+v: %v", partitions, err)
	}
	s.Running = []target.Node{{Address: nodes[0].TCP}}
	connect(t, s, nodes, "producer-1", "").publish(1)
	connect(t, s, nodes, "consumer-shared-1", "shared").next(workload.EvDelivery)
}
