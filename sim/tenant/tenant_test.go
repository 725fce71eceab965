package tenant

import (
	"strings"
	"testing"

	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/history/random"
)

// script is a fake cluster of one broker, whose responses the test supplies.
type script struct {
	conns Conn
	calls []step.Request
}

func (s *script) Brokers() []string             { return []string{"broker-1"} }
func (s *script) Dial(string) Conn              { s.conns++; return s.conns }
func (s *script) Send(Conn, []byte)             {}
func (s *script) Close(Conn)                    {}
func (s *script) Call(_ string, r step.Request) { s.calls = append(s.calls, r) }

// visit is a simulated user with one connection that has completed its handshake.
type visit struct {
	*Tenant
	*link
}

func newVisit(t *testing.T, h usageMode) visit {
	x := New("tenant-1", random.New(1), &script{})
	x.mode = h
	v := visit{x, x.dial("broker-1")}
	x.Connected(v.conn)
	if wrong := v.says(`{"max_rdy_count":1}`); wrong != "" {
		t.Fatal(wrong)
	}
	return v
}

func (v visit) says(response string) (wrong string) {
	return v.Received(v.conn, nsq.AppendFrame(nil, nsq.FrameResponse, []byte(response)))
}

func (v visit) delivers(body string) (wrong string) {
	return v.Received(v.conn, nsq.AppendMessage(nil, 1, 1, nsq.ID(1), []byte(body)))
}

func (v visit) subscribed() visit {
	v.subscribe(v.link)
	v.says(nsq.OK)
	return v
}

// acked publishes messages and acknowledges all of them.
func (v visit) acked() visit {
	v.publish(v.link)
	for range v.published {
		v.says(nsq.OK)
	}
	return v
}

func (v visit) sums() (list []uint32) {
	for _, body := range v.sent {
		list = append(list, journal.Sum([]byte(body)))
	}
	return list
}

func (v visit) sentAway(caused bool) (wrong string) {
	v.SentAway(v.broker, v.conn, caused)
	return v.Closed(v.conn)
}

func (v visit) outlived(replaced bool) (wrong string) {
	v.Rest()
	return v.Outlived([]step.ChannelStats{{Name: ephemeral}}, func(string) bool { return replaced })
}

func TestTenantChecks(t *testing.T) {
	for _, c := range []struct {
		name  string
		habit usageMode
		story func(visit) string
		want  string // expected part of the violation text; empty if there is none
	}{
		{"a message before the answer to SUB", unrestricted, func(v visit) string { v.subscribe(v.link); return v.delivers("x") }, "protocol"},
		{"a message that was never published", unrestricted, func(v visit) string { return v.acked().subscribed().delivers("x") }, "never published"},
		{"a message of its own", unrestricted, func(v visit) string { return v.acked().subscribed().delivers(v.sent[0]) }, ""},

		{"all is stored", retaining, func(v visit) string { return v.acked().Lacks(v.sums()) }, ""},
		{"one is not", retaining, func(v visit) string { return v.acked().Lacks(v.sums()[1:]) }, "tenant-1.1/0 was acknowledged and never finished or discarded, but is no longer stored"},
		{"… that had no answer", retaining, func(v visit) string { v.publish(v.link); return v.Lacks(nil) }, ""},
		{"… that may have been thrown away", unrestricted, func(v visit) string { return v.acked().Lacks(nil) }, ""},
		{"… that was finished", retaining, func(v visit) string {
			for v.acked().subscribed(); len(v.done) == 0; {
				v.delivers(v.sent[0])
			}
			return v.Lacks(v.sums()[1:])
		}, ""},

		{"a subscription ends", transient, func(v visit) string { return v.subscribed().sentAway(false) }, "for no reason"},
		{"… because leadership moved", transient, func(v visit) string { return v.subscribed().sentAway(true) }, ""},
		{"… with its broker", transient, func(v visit) string { return v.subscribed().Closed(v.conn) }, ""},
		{"… for a publish that may be refused", transient, func(v visit) string { return v.acked().subscribed().sentAway(false) }, ""},
		{"… of what may be deleted", unrestricted, func(v visit) string { return v.subscribed().sentAway(false) }, ""},

		{"an ephemeral channel stays", transient, func(v visit) string { return v.subscribed().outlived(false) }, "still exists"},
		{"… for a client whose SUB had no response", transient, func(v visit) string { v.subscribe(v.link); return v.outlived(false) }, ""},
		{"… for a client that the broker disconnected", transient, func(v visit) string { v.subscribed().sentAway(true); return v.outlived(false) }, ""},
		{"… by a broker that is replaced", transient, func(v visit) string { v.subscribed().sentAway(true); return v.outlived(true) }, "still exists"},
	} {
		if got := c.story(newVisit(t, c.habit)); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// A simulated user avoids the operations that would invalidate its own checks. For example,
// one that checks that its messages are stored never discards any.
func TestUsageModes(t *testing.T) {
	world := &script{}
	x := New("tenant-1", random.New(1), world)
	done := map[usageMode]map[step.RequestKind]bool{retaining: {}, transient: {}, unrestricted: {}}
	for range 10_000 {
		topic, h := x.topic, x.mode
		world.calls = nil
		x.Act()
		for _, r := range world.calls {
			done[h][r.Kind] = done[h][r.Kind] || x.topic == topic
		}
		if len(x.sent) > MostMessages {
			t.Fatalf("it has published %d messages to one topic", len(x.sent))
		}
	}
	if done[retaining][step.ReqEmpty] || done[retaining][step.ReqDelete] || done[transient][step.ReqDelete] || done[transient][step.ReqCreateChannel] ||
		!done[unrestricted][step.ReqEmpty] || !done[unrestricted][step.ReqDelete] {
		t.Errorf("calls by habit: %v", done)
	}
}
